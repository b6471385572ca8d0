//go:build e2e

package image

import (
	"context"
	"crypto/rsa"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/image/launch"
	"synod/internal/image/pack"
	"synod/internal/lab/testkit"
	"synod/internal/trust/evidence"
)

// azureDocument requires hardware, and names no server: the chip's certificates are on the disk.
const azureDocument = `{"log_level": "Info", "node": {
  "attestation": {"require_hardware": true},
  "network": {
    "node_to_node_interface": {"bind_address": "0.0.0.0:8001"},
    "rpc_interfaces": {"main": {"bind_address": "0.0.0.0:8000"}}
  }
}}
`

// shortConstitution loads within its time limit even in emulation on a busy computer.
const shortConstitution = `export function validate() { return {valid: false, description: "no proposals"}; }
export function resolve() { return "Rejected"; }
export function apply() {}
`

// tpmStateFile is where swtpm keeps keys and NV indexes.
const tpmStateFile = "tpm2-00.permall"

// azure stands in for Azure's confidential VMs. Only the chip and its report are simulated: OVMF,
// stub, kernel, init and node work with a swtpm that has a key and a report where Azure has them.
type azure struct {
	dir      string // has the programs and the root
	image    pack.Image
	chip     *simulated.Chip
	firmware simulated.Guest
	tpmState []byte
}

// newAzure packs the built image's parts and init with a node that trusts a new simulated root.
func newAzure(t *testing.T) *azure {
	t.Helper()
	root, err := simulated.NewRoot()
	testkit.NoError(t, err)
	a := &azure{dir: t.TempDir(), firmware: simulated.Guest{Measurement: [48]byte{0xf1}}}
	a.chip, err = root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}})
	testkit.NoError(t, err)
	testkit.NoError(t, os.WriteFile(filepath.Join(a.dir, "root.pem"), root.PEM(), 0o600))
	t.Setenv("CGO_ENABLED", "0")
	outputOf(t, "go", "build", "-ldflags", "-s -X main.trusted="+root.Fingerprints(), "-o", a.dir, "../snpnode", "../snpnode/synod")
	a.image.Dir = filepath.Join(a.dir, "image")
	a.synod(t, 0, "image", "build", "--parts", builtImage, "--node", filepath.Join(a.dir, "snpnode"), "--out", a.image.Dir)
	a.tpmState = a.provision(t)
	return a
}

// synod runs the command that trusts the simulated root, and returns all its output.
func (a *azure) synod(t *testing.T, exit int, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(a.dir, "synod"), args...) //nolint:gosec // the test's own program
	cmd.Env = []string{"SYNOD_SIMULATED_ROOT=" + filepath.Join(a.dir, "root.pem"), "HOME=" + a.dir}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != exit {
		t.Fatalf("synod %s: got %v, want exit code %d:\n%s", strings.Join(args, " "), err, exit, out)
	}
	return string(out)
}

// policy returns the file that synod image measure writes, with the minimum TCB that users add.
func (a *azure) policy(t *testing.T, document string, firmware [48]byte) string {
	t.Helper()
	dir := t.TempDir()
	file, documentFile := filepath.Join(dir, "policy.json"), filepath.Join(dir, launch.DocumentFile)
	testkit.NoError(t, os.WriteFile(documentFile, []byte(document), 0o600))
	a.synod(t, 0, "image", "measure", a.image.Dir, "--launch", documentFile, "--azure-firmware", hex.EncodeToString(firmware[:]),
		"--cpu-type", "EPYC-Milan", "--cpus", "1", "--policy-out", file)
	policy, err := evidence.ParsePolicy(contentOf(t, file))
	testkit.NoError(t, err)
	policy.SNP.TCB = []evidence.TCB{{CPUID: "00a00f11", MinimumTCB: snp.MinimumTCB{
		BootLoader: new(uint32(4)), TEE: new(uint32(0)), SNP: new(uint32(0x18)), Microcode: new(uint32(0xdb)),
	}}}
	text, err := policy.Encode()
	testkit.NoError(t, err)
	testkit.NoError(t, os.WriteFile(file, text, 0o600))
	return file
}

func contentOf(t *testing.T, file string) []byte {
	t.Helper()
	content, err := os.ReadFile(file) //nolint:gosec // the test's own file
	testkit.NoError(t, err)
	return content
}

// provision returns the state of a swtpm with an attestation key, and the chip's report about it.
//
//nolint:gosec // G115: descriptors, and sizes of 2 KB. G204: the test's directory
func (a *azure) provision(t *testing.T) []byte {
	t.Helper()
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	testkit.NoError(t, err)
	ours, theirs := os.NewFile(uintptr(pair[0]), "ours"), os.NewFile(uintptr(pair[1]), "theirs")
	device, err := net.FileConn(ours)
	testkit.NoError(t, err)
	dir := t.TempDir()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	cmd := exec.CommandContext(ctx, "swtpm", "chardev", "--tpm2", "--fd", "3", "--tpmstate", "dir="+dir, "--flags", "not-need-init,startup-clear")
	cmd.ExtraFiles, cmd.Stderr = []*os.File{theirs}, os.Stderr
	testkit.NoError(t, errors.Join(cmd.Start(), ours.Close(), theirs.Close(), device.SetDeadline(time.Now().Add(bootWait))))
	defer func() { stop(); _, _ = cmd.Wait(), device.Close() }()

	be := binary.BigEndian
	unhex := func(text string) []byte {
		b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
		testkit.NoError(t, err)
		return b
	}
	sized := func(b []byte) []byte { return append(be.AppendUint16(nil, uint16(len(b))), b...) }
	send := func(parts ...[]byte) []byte {
		body, response := slices.Concat(parts...), make([]byte, 4096)
		_, err := device.Write(append(be.AppendUint32(unhex("8002"), uint32(6+len(body))), body...))
		testkit.NoError(t, err)
		n, err := io.ReadAtLeast(device, response, 10)
		testkit.NoError(t, err)
		if result := be.Uint32(response[6:]); result != 0 {
			t.Fatalf("command %x of the TPM: error %#x", body[:4], result)
		}
		return response[10:n]
	}
	const owner, password = "40000001", "00000009 40000009 0000 00 0000"
	index := fmt.Sprintf("%08x", azurecvm.ReportIndex)
	// TPM2_CreatePrimary: RSA of 2048 bits, restricted, that signs with RSASSA and SHA-256.
	public := unhex("0001 000b 00050472 0000 0010 0014 000b 0800 00000000")
	created := send(unhex("00000131"+owner+password+"0004 0000 0000"), sized(append(slices.Clone(public), 0, 0)), unhex("0000 00000000"))
	send(unhex("00000120"+owner), created[:4], unhex(password), be.AppendUint32(nil, azurecvm.KeyHandle)) // TPM2_EvictControl
	report, err := a.chip.HCLReport(a.firmware, &rsa.PublicKey{N: new(big.Int).SetBytes(created[4+4+2+len(public)+2:][:256]), E: 65537})
	testkit.NoError(t, err)
	// TPM2_NV_DefineSpace for the owner, and TPM2_NV_Write.
	send(unhex("0000012a"+owner+password+"0000 000e"+index+"000b 00020002 0000"), sized(report)[:2])
	const most = 512 // bytes in one command
	for at := 0; at < len(report); at += most {
		send(unhex("00000137"+owner+index+password), sized(report[at:min(at+most, len(report))]), be.AppendUint16(nil, uint16(at)))
	}
	return contentOf(t, filepath.Join(dir, tpmStateFile))
}

// boot starts the first node of a service. more is further arguments of QEMU.
func (a *azure) boot(t *testing.T, bootDisk, document string, more ...string) (*guest, softwareTPM) {
	t.Helper()
	files := startFiles(t)
	cache := filepath.Join(files, launch.EndorsementsDir)
	testkit.NoError(t, os.Mkdir(cache, 0o700))
	testkit.NoError(t, os.WriteFile(filepath.Join(cache, fmt.Sprintf("%x_%s.pem", a.chip.ID, a.chip.TCB)), a.chip.Endorsements(), 0o600))
	testkit.NoError(t, os.WriteFile(filepath.Join(files, launch.DocumentFile), []byte(document), 0o600))
	testkit.NoError(t, os.WriteFile(filepath.Join(files, "constitution.js"), []byte(shortConstitution), 0o600))
	tpm := startTPM(t) // it reads its state when QEMU starts
	testkit.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(tpm.socket), tpmStateFile), a.tpmState, 0o600))
	return tpm.boot(t, bootDisk, dataDisk(t, files), more...), tpm
}

// verify waits for the node, and returns the output of synod identity verify.
func (a *azure) verify(t *testing.T, g *guest, policy string, exit int) string {
	t.Helper()
	url := "https://" + g.address
	for end, tick := time.Now().Add(bootWait), time.Tick(time.Second); ; <-tick {
		_, err := client.FetchIdentity(t.Context(), url, 10*time.Second)
		if err == nil {
			break
		}
		if time.Now().After(end) || strings.Contains(g.console(t), "powering off") {
			t.Fatalf("the node does not respond: %v", err)
		}
	}
	out := a.synod(t, exit, "identity", "verify", url, "--policy", policy, "--consistency-only", "--timeout", "2m")
	t.Log(out)
	return out
}
