//go:build e2e

package image

import (
	"context"
	"crypto/sha256"
	"debug/pe"
	"encoding/binary"
	"encoding/hex"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod/internal/image/launch"
	"synod/internal/image/pack"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

const (
	// hashTableAddress is where the firmware reads the hashes. On SEV-SNP that page is measured.
	hashTableAddress = "0x810c00"
	// markerExit is QEMU's exit code after the marker has run.
	markerExit = 33
)

// littleEndian encodes values of a fixed size, and fills the result with zeros up to size.
func littleEndian(t *testing.T, size int, values ...any) (b []byte) {
	t.Helper()
	for _, v := range values {
		var err error
		b, err = binary.Append(b, binary.LittleEndian, v)
		testkit.NoError(t, err)
	}
	return append(b, make([]byte, max(size-len(b), 0))...)
}

// marker returns an EFI program that only ends QEMU.
func marker(t *testing.T, subsystem uint16) []byte {
	t.Helper()
	headers := littleEndian(t, 512, littleEndian(t, 0x3c, []byte("MZ")), uint32(0x40), []byte("PE\x00\x00"),
		pe.FileHeader{
			Machine: pe.IMAGE_FILE_MACHINE_AMD64, NumberOfSections: 1, SizeOfOptionalHeader: 240,
			Characteristics: pe.IMAGE_FILE_EXECUTABLE_IMAGE | pe.IMAGE_FILE_LARGE_ADDRESS_AWARE,
		},
		pe.OptionalHeader64{
			Magic: 0x20b, SizeOfCode: 512, AddressOfEntryPoint: 4096, BaseOfCode: 4096, SectionAlignment: 4096, FileAlignment: 512,
			SizeOfImage: 8192, SizeOfHeaders: 512, Subsystem: subsystem, DllCharacteristics: pe.IMAGE_DLLCHARACTERISTICS_NX_COMPAT, NumberOfRvaAndSizes: 16,
		},
		pe.SectionHeader32{
			Name: [8]byte{'.', 't', 'e', 'x', 't'}, VirtualSize: 512, VirtualAddress: 4096, SizeOfRawData: 512, PointerToRawData: 512,
			Characteristics: pe.IMAGE_SCN_CNT_CODE | pe.IMAGE_SCN_MEM_EXECUTE | pe.IMAGE_SCN_MEM_READ,
		})
	// mov dx, 0xf4; mov al, markerExit/2; out dx, al; ret
	return littleEndian(t, 1024, headers, []byte{0x66, 0xba, 0xf4, 0, 0xb0, markerExit / 2, 0xee, 0xc3})
}

// markerROM returns the marker as the option ROM of virtio-rng-pci (UEFI, "PCI Option ROMs").
func markerROM(t *testing.T) []byte {
	t.Helper()
	const driver, blocks = pe.IMAGE_SUBSYSTEM_EFI_BOOT_SERVICE_DRIVER, 3
	header := littleEndian(t, 512,
		[]uint16{0xaa55, blocks, 0x0ef1, 0, driver, pe.IMAGE_FILE_MACHINE_AMD64, 0, 0, 0, 0, 0, 512, 28, 0},
		[]byte("PCIR"), []uint16{0x1af4, 0x1005, 0, 24, 0, 0, blocks, 0}, []byte{3, 0x80})
	return littleEndian(t, 8192, header, marker(t, driver)) // OVMF ignores a ROM of 2 KiB
}

// optionFile writes a file, and returns its path as a value in QEMU's options.
func optionFile(t *testing.T, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	testkit.NoError(t, os.WriteFile(path, content, 0o600))
	return strings.ReplaceAll(path, ",", ",,")
}

func imageFile(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(builtImage, name)) //nolint:gosec // a file of the image
	testkit.NoError(t, err)
	return content
}

// firmwareBoot returns QEMU's arguments for the image's firmware, a table with the hash of one
// kernel, and the kernel that the host gives. Without SEV-SNP, -kernel would change its header.
func firmwareBoot(t *testing.T, hashed, given, initrd []byte) []string {
	t.Helper()
	entry := func(guid string, content []byte) []byte {
		id, err := hex.DecodeString(guid)
		testkit.NoError(t, err)
		return littleEndian(t, 0, id, uint16(len(content)+18), content) //nolint:gosec // at most three hashes
	}
	hash := func(guid string, content []byte) []byte {
		sum := sha256.Sum256(content)
		return entry(guid, sum[:])
	}
	commandLine := []byte(launch.CommandLine + "\x00")
	table := entry("06d63894224fc94cb479a793d411fd21", slices.Concat(
		hash("d82dd09720bd944caa78e7714d36ab2a", commandLine),
		hash("31f7ba442f3ad74b9af141e29169781d", initrd),
		hash("3794e74dd2ab7f42b835d5b172d2045b", hashed)))
	return []string{
		"-bios", filepath.Join(builtImage, pack.FirmwareFile), "-machine", "smm=off", "-device", "isa-debug-exit,iobase=0xf4,iosize=1",
		"-device", "loader,force-raw=on,addr=" + hashTableAddress + ",file=" + optionFile(t, table),
		"-fw_cfg", "name=etc/boot/kernel,file=" + optionFile(t, given),
		"-fw_cfg", "name=etc/boot/initrd,file=" + optionFile(t, initrd),
		"-fw_cfg", "name=etc/boot/cmdline,file=" + optionFile(t, commandLine),
	}
}

// offerMarker returns QEMU's arguments that offer the marker in the ways that
// tools/image/trim-firmware closes: as a shim, as a boot loader, and as an option ROM.
func offerMarker(t *testing.T) []string {
	t.Helper()
	program, disk := marker(t, pe.IMAGE_SUBSYSTEM_EFI_APPLICATION), t.TempDir()
	testkit.NoError(t, os.MkdirAll(filepath.Join(disk, "EFI/BOOT"), 0o700))
	testkit.NoError(t, os.WriteFile(filepath.Join(disk, "EFI/BOOT/BOOTX64.EFI"), program, 0o600))
	return append(drive("fat:"+disk, "if=virtio,readonly=on"),
		"-fw_cfg", "name=etc/boot/shim,file="+optionFile(t, program),
		"-fw_cfg", `name=etc/boot/EFI\BOOT\BOOTX64.EFI,file=`+optionFile(t, program),
		"-device", "virtio-rng-pci,romfile="+optionFile(t, markerROM(t)), "-fw_cfg", "name=opt/ovmf/X-PciMmio64Mb,string=0")
}

// runFirmware runs a machine until it ends, or has used cpuTime. It returns QEMU's exit code, which
// is -1 in the second case, and the CPU time that it took.
func runFirmware(t *testing.T, cpuTime time.Duration, boot ...string) (int, time.Duration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), bootWait)
	defer cancel()
	args := append([]string{
		"-c", `ulimit -t "$0" && exec "$@"`, strconv.Itoa(int(cpuTime.Seconds()) + 1),
		"qemu-system-x86_64", "-nodefaults", "-no-reboot", "-display", "none", "-machine", "q35", "-accel", "tcg", "-cpu", "max", "-m", "256",
	}, boot...)
	cmd := exec.CommandContext(ctx, "sh", args...) //nolint:gosec // the test's own arguments
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || ctx.Err() != nil || cmd.ProcessState.ExitCode() == 1 {
		t.Fatalf("QEMU: %v: %s", err, out)
	}
	return cmd.ProcessState.ExitCode(), cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

// On SEV-SNP, all that the firmware starts gets reports with the image's measurement.
func TestFirmwareStartsNothingButTheHashedKernel(t *testing.T) {
	tier.Search(t, "make image-test")
	program, other := marker(t, pe.IMAGE_SUBSYSTEM_EFI_APPLICATION), []byte("no program")
	exit, toStart := runFirmware(t, bootWait, firmwareBoot(t, program, program, other)...)
	if exit != markerExit {
		t.Fatalf("with the marker as the hashed kernel: got exit code %d, want %d", exit, markerExit)
	}
	// Firmware that has nothing to start spins, and says nothing. So it gets three times the CPU
	// time that a start takes, which does not depend on how busy this computer is.
	refuses := func(t *testing.T, boot []string) {
		t.Helper()
		if exit, took := runFirmware(t, 3*toStart, boot...); exit != -1 || took < toStart {
			t.Errorf("got exit code %d after %v, want firmware that starts nothing (%d is the marker's)", exit, took, markerExit)
		}
	}
	t.Run("hashed kernel fails", func(t *testing.T) {
		refuses(t, append(firmwareBoot(t, other, other, other), offerMarker(t)...))
	})
	t.Run("another kernel", func(t *testing.T) {
		refuses(t, firmwareBoot(t, other, program, other))
	})
	t.Run("the image", func(t *testing.T) {
		kernel := imageFile(t, pack.KernelFile)
		g := bootGuest(t, append(firmwareBoot(t, kernel, kernel, imageFile(t, pack.InitrdFile)), offerMarker(t)...), dataDisk(t, startFiles(t)))
		g.output(t, "service_cert.pem")
		g.pressPowerButton(t)
		if s := g.end(t); s.Exit == nil || *s.Exit != 0 {
			t.Errorf("the machine ended with %+v, want exit code 0", s)
		}
	})
}
