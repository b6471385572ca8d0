//go:build e2e

package image

import (
	"bytes"
	"crypto/sha512"
	"encoding/binary"
	"encoding/hex"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"synod/internal/image/launch"
	"synod/internal/image/pack"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// softwareTPM is a running swtpm.
type softwareTPM struct {
	socket string
	log    string // file with all commands
}

func startTPM(t *testing.T) softwareTPM {
	t.Helper()
	dir, err := os.MkdirTemp("", "tpm") //nolint:usetesting // the path of a socket must be short
	testkit.NoError(t, err)
	tpm := softwareTPM{filepath.Join(dir, "socket"), filepath.Join(dir, "log")}
	// The test listens, so that QEMU can connect before swtpm has started.
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: tpm.socket})
	testkit.NoError(t, err)
	socket, err := listener.File()
	testkit.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), "swtpm", "socket", "--tpm2", "--tpmstate", "dir="+dir,
		"--ctrl", "type=unixio,fd=3", "--log", "level=5,file="+tpm.log)
	cmd.ExtraFiles, cmd.Stderr = []*os.File{socket}, os.Stderr
	testkit.NoError(t, cmd.Start())
	t.Cleanup(func() { _, _, _, _ = cmd.Wait(), socket.Close(), listener.Close(), os.RemoveAll(dir) })
	return tpm
}

// bootUKI starts a machine from a boot disk, with Debian's OVMF and a TPM. more is further
// arguments of QEMU. The firmware also writes to the port for status lines, so use wait and console.
func bootUKI(t *testing.T, bootDisk, data string, more ...string) (*guest, softwareTPM) {
	t.Helper()
	tpm := startTPM(t)
	return tpm.boot(t, bootDisk, data, more...), tpm
}

// boot is bootUKI with this TPM.
func (tpm softwareTPM) boot(t *testing.T, bootDisk, data string, more ...string) *guest {
	t.Helper()
	option := strings.NewReplacer(",", ",,").Replace
	return bootGuest(t, append([]string{
		"-drive", "if=pflash,format=raw,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd",
		"-drive", "if=pflash,format=raw,snapshot=on,file=/usr/share/OVMF/OVMF_VARS_4M.fd",
		"-chardev", "socket,id=tpm,path=" + option(tpm.socket), "-tpmdev", "emulator,id=tpm,chardev=tpm", "-device", "tpm-crb,tpmdev=tpm",
		"-drive", "if=none,id=boot,format=raw,snapshot=on,file=" + option(bootDisk), "-device", "virtio-blk-pci,drive=boot,bootindex=0",
	}, more...), data)
}

// loggedPCRs returns the registers that the init has logged, in hex.
func loggedPCRs(t *testing.T, g *guest) map[int]string {
	t.Helper()
	pcrs := map[int]string{}
	for _, m := range regexp.MustCompile(`PCR (\d+) is ([0-9a-f]{64})`).FindAllStringSubmatch(g.console(t), -1) {
		pcr, err := strconv.Atoi(m[1])
		testkit.NoError(t, err)
		pcrs[pcr] = m[2]
	}
	return pcrs
}

// rtmr returns what a register of TDX would hold after the events that the TPM got for some PCRs.
// Firmware writes a separator into each of PCR 0 to 7, but only one into each RTMR.
func (tpm softwareTPM) rtmr(t *testing.T, pcrs ...uint32) string {
	t.Helper()
	log, err := os.ReadFile(tpm.log)
	testkit.NoError(t, err)
	be := binary.BigEndian
	const extend, algorithmSHA384 = 0x182, 0x0c // TPM2_PCR_Extend
	digestSize := map[uint16]int{0x04: 20, 0x0b: 32, algorithmSHA384: 48, 0x0d: 64}
	separator, separated := sha512.Sum384(make([]byte, 4)), false
	var register [48]byte
	for _, m := range regexp.MustCompile(`SWTPM_IO_Read: length \d+\n((?: (?:[0-9A-F]{2} )+\n)+)`).FindAllSubmatch(log, -1) {
		command, err := hex.DecodeString(string(bytes.Join(bytes.Fields(m[1]), nil)))
		testkit.NoError(t, err)
		if be.Uint32(command[6:]) != extend || !slices.Contains(pcrs, be.Uint32(command[10:])) {
			continue
		}
		// After the header and the handle come the authorization, and the number of digests.
		for rest := command[18+be.Uint32(command[14:])+4:]; len(rest) > 0; {
			algorithm := be.Uint16(rest)
			digest := rest[2:][:digestSize[algorithm]]
			rest = rest[2+len(digest):]
			isSeparator := bytes.Equal(digest, separator[:])
			if algorithm == algorithmSHA384 && (!isSeparator || !separated) {
				register, separated = sha512.Sum384(append(register[:], digest...)), separated || isSeparator
			}
		}
	}
	return hex.EncodeToString(register[:])
}

func TestUKIBootsWithTheComputedRegisters(t *testing.T) {
	tier.Search(t, "make image-test")
	image := loadImage(t)
	want, err := image.Measure(virtualDocument(), nil, nil)
	testkit.NoError(t, err)
	// Without values, the init binds the document, logs the registers and powers off.
	dir, files := t.TempDir(), t.TempDir()
	testkit.NoError(t, os.WriteFile(filepath.Join(files, launch.DocumentFile), virtualDocument(), 0o600))
	testkit.NoError(t, image.WriteBootDisk(filepath.Join(dir, "google.tar.gz"), pack.Google))
	outputOf(t, "tar", "-xSf", filepath.Join(dir, "google.tar.gz"), "-C", dir)
	for _, tt := range []struct{ name, disk, rtmr1 string }{
		{"raw", image.Path(pack.BootDiskFile), want.RTMR1},
		{"google", filepath.Join(dir, "disk.raw"), want.RTMR1Google},
	} {
		t.Run(tt.name, func(t *testing.T) {
			g, tpm := bootUKI(t, tt.disk, dataDisk(t, files))
			testkit.NoError(t, g.wait())
			got, zero := loggedPCRs(t, g), strings.Repeat("0", 64)
			for pcr, want := range map[int]string{4: want.PCR4, 9: want.PCR9, 11: want.PCR11, 12: zero, 13: zero, 14: want.PCR14} {
				if got[pcr] != want {
					t.Errorf("PCR %d is %q, want %s", pcr, got[pcr], want)
				}
			}
			if got := tpm.rtmr(t, 2, 3, 4, 5, 6); got != tt.rtmr1 {
				t.Errorf("the events of PCR 2 to 6 give %s, want RTMR1 %s", got, tt.rtmr1)
			}
			if got := tpm.rtmr(t, 8, 9, 10, 11, 12, 13, 15); got != want.RTMR2 { // PCR 14 is the init's
				t.Errorf("the events of PCR 8 to 15 give %s, want RTMR2 %s", got, want.RTMR2)
			}
		})
	}
}
