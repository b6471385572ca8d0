package member

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha512"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/wholefile"
)

func readKey(t *testing.T, name string) *ecdsa.PrivateKey {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(text)
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	ec, ok := key.(*ecdsa.PrivateKey)
	if !ok {
		t.Fatalf("a %T", key)
	}
	return ec
}

// message has a signer sign a governance message; that fails unless the signature
// fits.
func message(s client.Signer) error {
	_, err := client.Sign(s, client.Message{Kind: client.KindProposal, CreatedAt: 1, Payload: []byte("{}")})
	return err
}

func TestOperatorKeepsItsKeysAndRefusesReadableOnes(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "operator")
	first, err := Load(Options{Dir: dir}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	again, err := Load(Options{Dir: dir}, time.Now)
	if err != nil || again.ID() != first.ID() {
		t.Fatalf("got %v, %v, want the same member ID", again, err)
	}
	if err := message(again.signer); err != nil {
		t.Error(err)
	}
	for _, name := range []string{"key.pem", "enc_key.pem"} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: got %v, %v, want mode 0600", name, info.Mode(), err)
		}
	}
	for _, share := range []bool{false, true} {
		m := first.GenesisMember(share)
		if (m.EncryptionKey != "") != share || !strings.Contains(string(m.Data), `"is_operator":true`) {
			t.Errorf("%v: got %+v, want is_operator, and an encryption key only with a share", share, m)
		}
	}
	if err := os.Chmod(filepath.Join(dir, "key.pem"), 0o640); err != nil { //nolint:gosec // the test needs a key that others can read
		t.Fatal(err)
	}
	if _, err := Load(Options{Dir: dir}, time.Now); err == nil || !strings.Contains(err.Error(), "0600") {
		t.Errorf("a key that others can read: %v", err)
	}
	if _, err := Load(Options{Dir: t.TempDir(), HandOff: t.TempDir()}, time.Now); err == nil || !strings.Contains(err.Error(), "cert.pem") {
		t.Errorf("no certificate of a key that is elsewhere: %v", err)
	}
}

func TestCommandSignsTheDigestOrFailsWithItsCause(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if _, err := Load(Options{Dir: dir}, time.Now); err != nil {
		t.Fatal(err)
	}
	key := readKey(t, filepath.Join(dir, "key.pem"))
	digest := sha512.Sum384([]byte("message"))
	signature, err := key.Sign(rand.Reader, digest[:], nil)
	if err != nil {
		t.Fatal(err)
	}
	response := filepath.Join(dir, "response")
	if err := os.WriteFile(response, signature, 0o600); err != nil {
		t.Fatal(err)
	}
	load := func(script string) client.Signer {
		op, err := Load(Options{Dir: dir, Command: []string{"/bin/sh", "-c", script}}, time.Now)
		if err != nil {
			t.Fatal(err)
		}
		return op.signer
	}
	s := load("cat > " + dir + "/asked; cat " + response)
	got, err := s.SignDigest(digest[:])
	if err != nil || !bytes.Equal(got, signature) {
		t.Errorf("got %x, %v, want the command's signature", got, err)
	}
	if asked, err := os.ReadFile(filepath.Join(dir, "asked")); err != nil || !bytes.Equal(asked, digest[:]) {
		t.Errorf("it was asked for %x, %v", asked, err)
	}
	if !ecdsa.VerifyASN1(&key.PublicKey, digest[:], got) {
		t.Error("the signature is not right")
	}
	for script, want := range map[string]string{
		"echo no such slot >&2; exit 3": "no such slot",
		"true":                          "0 bytes",
		"head -c 5000 /dev/zero":        "5000 bytes",
	} {
		if _, err := load(script).SignDigest(digest[:]); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error that names the cause", script, err)
		}
	}
}

func TestHandOffWaitsForASignatureUntilItsTimeout(t *testing.T) {
	t.Parallel()
	dir, desk := t.TempDir(), filepath.Join(t.TempDir(), "desk")
	op, err := Load(Options{Dir: dir}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	key := readKey(t, filepath.Join(dir, "key.pem"))
	if op, err = Load(Options{Dir: dir, HandOff: desk}, time.Now); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- message(op.signer) }()
	var found []string
	testkit.Eventually(t, time.Minute, "a digest to sign", func() bool {
		found = testkit.Must(filepath.Glob(filepath.Join(desk, "*.digest")))
		return len(found) == 1
	})
	signature := testkit.Must(key.Sign(rand.Reader, testkit.Must(os.ReadFile(found[0])), nil))
	testkit.NoError(t, wholefile.Write(strings.TrimSuffix(found[0], ".digest")+".signature", signature, 0o600))
	if err := <-done; err != nil {
		t.Error(err)
	}
	if left, err := os.ReadDir(desk); err != nil || len(left) != 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	s, ok := op.signer.(*handOffSigner)
	if !ok {
		t.Fatalf("a %T", op.signer)
	}
	s.wait = 10 * time.Millisecond
	if err := message(s); err == nil || !strings.Contains(err.Error(), "was not signed within") {
		t.Errorf("got %v, want an error with %q", err, "was not signed within")
	}
}

// signerFunc is a signer that signs with a function.
type signerFunc struct {
	client.Signer
	sign func(digest []byte) ([]byte, error)
}

// SignDigest implements client.Signer.
func (s signerFunc) SignDigest(digest []byte) ([]byte, error) { return s.sign(digest) }

// TestOperatorAuthenticatesByMTLSWithBothSignatureFormats has a command sign for TLS connections, in both formats of signatures.
func TestOperatorAuthenticatesByMTLSWithBothSignatureFormats(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	own, err := Load(Options{Dir: dir}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	key := readKey(t, filepath.Join(dir, "key.pem"))
	address, service := provisiontest.NewNodeWithFiles(t, own.cert)
	connect := func(op *Operator) error {
		src, err := nodefiles.NewNodes(nodefiles.NodesOptions{
			Service: service, Member: *op.tls, Scratch: dir, Addresses: func(context.Context) ([]string, error) { return []string{address}, nil },
		})
		if err != nil {
			t.Fatal(err)
		}
		defer src.Close()
		_, err = src.Ledger(t.Context(), 1)
		return err
	}
	if err := connect(own); err != nil {
		t.Errorf("key in a file: %v", err)
	}
	for name, sign := range map[string]func(digest []byte) ([]byte, error){
		"DER": func(digest []byte) ([]byte, error) { return key.Sign(rand.Reader, digest, nil) },
		"r and s": func(digest []byte) ([]byte, error) {
			r, s, err := ecdsa.Sign(rand.Reader, key, digest)
			if err != nil {
				return nil, err
			}
			return append(r.FillBytes(make([]byte, 48)), s.FillBytes(make([]byte, 48))...), nil
		},
	} {
		op := *own
		if op.tls, err = tlsCertificate([]byte(own.cert), signerFunc{own.signer, sign}); err != nil {
			t.Fatal(err)
		}
		if err := connect(&op); err != nil {
			t.Errorf("%s: got %v, want a connection", name, err)
		}
	}
	if op, err := Load(Options{Dir: dir, HandOff: t.TempDir()}, time.Now); err != nil || op.tls != nil {
		t.Errorf("by hand: %v, %v", op.tls, err)
	}
	bad, err := Load(Options{Dir: dir, Command: []string{"/bin/sh", "-c", "head -c 96 /dev/zero"}}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	if err := connect(bad); err == nil || !strings.Contains(err.Error(), "does not match its certificate") {
		t.Errorf("a wrong signature: %v", err)
	}
}
