package tpm_test

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"math/big"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/tpm"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func unhex(text string) []byte {
	return testkit.Must(hex.DecodeString(strings.ReplaceAll(text, " ", "")))
}

// stored needs three reads.
var stored = bytes.Repeat([]byte("0123456789abc"), 80)

// startSWTPM returns a connection to a new swtpm.
func startSWTPM(t *testing.T) net.Conn {
	t.Helper()
	tier.Check(t) // which installs swtpm
	if _, err := exec.LookPath("swtpm"); err != nil {
		t.Skip("swtpm is not installed")
	}
	pair := testkit.Must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0))
	ours, theirs := os.NewFile(uintptr(pair[0]), "ours"), os.NewFile(uintptr(pair[1]), "theirs") //nolint:gosec // descriptors
	conn := testkit.Must(net.FileConn(ours))
	cmd := exec.CommandContext(t.Context(), "swtpm", "chardev", "--tpm2", "--fd", "3", "--tpmstate", "dir="+t.TempDir(), "--flags", "not-need-init,startup-clear") //nolint:gosec // the test's directory
	cmd.ExtraFiles, cmd.Stderr = []*os.File{theirs}, t.Output()
	if err := errors.Join(cmd.Start(), ours.Close(), theirs.Close(), conn.SetDeadline(time.Now().Add(2*time.Minute))); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = conn.Close(), cmd.Wait() }) // the end of the context kills it
	return conn
}

// provision gives a TPM an attestation key and stored data where Azure has them.
func provision(t *testing.T, device io.ReadWriter) *rsa.PublicKey {
	t.Helper()
	const owner, password = "40000001", "00000009 40000009 0000 00 0000"
	be := binary.BigEndian
	sized := func(b []byte) []byte { return append(be.AppendUint16(nil, uint16(len(b))), b...) } //nolint:gosec // 1 KB
	send := func(parts ...[]byte) []byte {
		t.Helper()
		body, response := slices.Concat(parts...), make([]byte, 4096)
		testkit.Must(device.Write(append(be.AppendUint32(unhex("8002"), uint32(6+len(body))), body...))) //nolint:gosec // 1 KB
		response = response[:testkit.Must(io.ReadAtLeast(device, response, 10))]
		if result := be.Uint32(response[6:]); result != 0 {
			t.Fatalf("command %x: error %#x", body[:4], result)
		}
		return response[10:]
	}
	// TPM2_CreatePrimary: RSA of 2048 bits, restricted, that signs with RSASSA and SHA-256.
	public := unhex("0001 000b 00050472 0000 0010 0014 000b 0800 00000000")
	created := send(unhex("00000131"+owner+password+"0004 0000 0000"), sized(append(slices.Clone(public), 0, 0)), unhex("0000 00000000"))
	send(unhex("00000120"+owner), created[:4], unhex(password+"81000003")) // TPM2_EvictControl
	// TPM2_NV_DefineSpace for the owner, and TPM2_NV_Write.
	send(unhex("0000012a"+owner+password+"0000 000e 01400001 000b 00020002 0000"), sized(stored)[:2])
	for at := 0; at < len(stored); at += 520 {
		send(unhex("00000137"+owner+"01400001"+password), sized(stored[at:][:520]), be.AppendUint16(nil, uint16(at))) //nolint:gosec // 1 KB
	}
	return &rsa.PublicKey{N: new(big.Int).SetBytes(created[4+4+2+len(public)+2:][:256]), E: 65537}
}

func TestClientWorksWithSWTPM(t *testing.T) {
	device := startSWTPM(t)
	checkPlain(t, tpm.Client{Device: device})
	checkProvisioned(t, tpm.Client{Device: device}, provision(t, device))
}

// TestSimulatedTPMBehavesAsSWTPM has the same checks.
func TestSimulatedTPMBehavesAsSWTPM(t *testing.T) {
	device := &simulated.TPM{}
	checkPlain(t, tpm.Client{Device: device})
	device.Report, device.Key = stored, testkit.Must(rsa.GenerateKey(rand.Reader, 2048))
	checkProvisioned(t, tpm.Client{Device: device}, &device.Key.PublicKey)
}

var digest = sha256.Sum256([]byte("a document"))

func checkPlain(t *testing.T, c tpm.Client) {
	t.Helper()
	if got, err := c.ReadPCR(14); err != nil || got != [32]byte{} {
		t.Fatalf("PCR 14 at the start: %x, %v", got, err)
	}
	if err := c.ExtendPCR(14, digest); err != nil {
		t.Fatal(err)
	}
	if got, err := c.ReadPCR(14); err != nil || got != tpm.Extend([32]byte{}, digest) {
		t.Errorf("PCR 14 after the extension: %x, %v", got, err)
	}
	if _, err := c.ReadPCR(24); err == nil {
		t.Error("there is a PCR 24")
	}
	if _, err := c.ReadNV(azurecvm.ReportIndex); !errors.Is(err, tpm.ErrNoHandle) {
		t.Errorf("a missing index: %v", err)
	}
	if _, _, err := c.Quote(azurecvm.KeyHandle, digest, azurecvm.PCRs); !errors.Is(err, tpm.ErrNoHandle) {
		t.Errorf("a missing key: %v", err)
	}
}

func checkProvisioned(t *testing.T, c tpm.Client, key *rsa.PublicKey) {
	t.Helper()
	if got, err := c.ReadNV(azurecvm.ReportIndex); err != nil || !bytes.Equal(got, stored) {
		t.Errorf("stored data: %q, %v", got, err)
	}
	quote, signature, err := c.Quote(azurecvm.KeyHandle, digest, []int{4, 14})
	if err != nil {
		t.Fatal(err)
	}
	extended := tpm.Extend([32]byte{}, digest)
	got, err := tpm.VerifyQuote(key, quote, signature, []int{4, 14})
	if err != nil || !bytes.Equal(got.Qualifying, digest[:]) || got.Registers != sha256.Sum256(append(make([]byte, 32), extended[:]...)) {
		t.Errorf("got %x, %v, want the qualifying data and the digest of PCR 4 and 14", got, err)
	}
	if _, err := tpm.VerifyQuote(key, quote, signature, []int{4, 13}); err == nil {
		t.Error("the quote passes for other registers")
	}
}

// repeating gives the same response to every command.
type repeating struct {
	bytes.Reader
	response []byte
}

func (r *repeating) Write(b []byte) (int, error) {
	r.Reset(r.response)
	return len(b), nil
}

func TestBadResponsesAreErrors(t *testing.T) {
	for response, want := range map[string]string{
		"8001 0000000a 00000922":                           "error 0x922", // always asks for another attempt
		"8001 0000000a 00000101":                           "error 0x101",
		"8001 ffffffff 00000000":                           "malformed",
		"8001 00000002 00000000":                           "malformed",
		"8001 00000020 00000000":                           "EOF",
		"8001 00000016 00000000 00000001 0000000000000000": "enable its SHA-256 bank",
	} {
		if _, err := (tpm.Client{Device: &repeating{response: unhex(response)}}).ReadPCR(14); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", response, err, want)
		}
	}
}

func FuzzResponse(f *testing.F) {
	f.Add(unhex("8001 0000003e 00000000 00000001 00000001 000b 03 004000 00000001 0020" + strings.Repeat("00", 32)))
	f.Add(unhex("8001 0000001c 00000000 000e 01400001 000b 00020002 0000 0400 0000"))
	f.Fuzz(func(t *testing.T, response []byte) {
		c := tpm.Client{Device: &repeating{response: response}}
		if value, err := c.ReadPCR(14); err == nil && !bytes.Contains(response, value[:]) {
			t.Errorf("the response does not have the value %x", value)
		}
		if quote, _, err := c.Quote(azurecvm.KeyHandle, digest, azurecvm.PCRs); err == nil && !bytes.Contains(response, quote) {
			t.Errorf("the response does not have the quote %x", quote)
		}
		if content, err := c.ReadNV(azurecvm.ReportIndex); err == nil && len(content) >= 1<<16 {
			t.Errorf("an index has %d bytes", len(content))
		}
	})
}
