package release

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	archive = "synod-0.2.0-linux-amd64.tar.gz"
	content = "an archive"
)

// signed writes a release with these sums, where DIGEST stands for the archive's.
func signed(t *testing.T, sums string) Files {
	t.Helper()
	key := newKey(t, elliptic.P256())
	digest := sha256.Sum256([]byte(content))
	sums = strings.ReplaceAll(sums, "DIGEST", hex.EncodeToString(digest[:]))
	hash := sha256.Sum256([]byte(sums))
	signature, err := key.Sign(rand.Reader, hash[:], crypto.SHA256)
	if err != nil {
		t.Fatal(err)
	}
	return Files{
		File:      write(t, archive, content),
		Sums:      write(t, "SHA256SUMS", sums),
		Signature: write(t, "SHA256SUMS.sig", base64.StdEncoding.EncodeToString(signature)),
		Key:       writeKey(t, key),
	}
}

func newKey(t *testing.T, curve elliptic.Curve) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(curve, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func writeKey(t *testing.T, key *ecdsa.PrivateKey) string {
	t.Helper()
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	return write(t, "cosign.pub", string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})))
}

func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestCheckAcceptsEachFormOfChecksumFile(t *testing.T) {
	for name, sums := range map[string]string{
		"sha256sum":              "DIGEST  " + archive + "\n",
		"sha256sum --binary":     "DIGEST *" + archive + "\n",
		"line ends of Windows":   "00  other.zip\r\nDIGEST  " + archive + "\r\n",
		"no last line end":       "DIGEST  " + archive,
		"sha256sum ./*":          "DIGEST  ./" + archive + "\n",
		"a name that is part of": "00  my-" + archive + "\n00  " + archive + ".sig\nDIGEST  " + archive + "\n",
	} {
		if _, err := Check(signed(t, sums)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestCheckPowerShell checks sums and a signature that Windows PowerShell has saved with >.
func TestCheckPowerShell(t *testing.T) {
	f := signed(t, "DIGEST  "+archive+"\n")
	for _, name := range []string{f.Sums, f.Signature} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		saved := []byte{0xFF, 0xFE}
		for _, c := range strings.TrimSuffix(string(text), "\n") + "\r\n" {
			saved = append(saved, byte(c), 0) //nolint:gosec // a test's numbers are small
		}
		if err := os.WriteFile(name, saved, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := Check(f); err != nil {
		t.Error(err)
	}
	f.File = write(t, archive, content+" ")
	if _, err := Check(f); err == nil || !strings.Contains(err.Error(), "was changed") {
		t.Errorf("a changed file: %v", err)
	}
}

func TestCheckRefusesChangedFiles(t *testing.T) {
	const sums = "DIGEST  " + archive + "\n"
	for name, c := range map[string]struct {
		sums   string
		change func(*Files)
		want   string
	}{
		"changed archive":       {sums, func(f *Files) { f.File = write(t, archive, content+" ") }, "was changed"},
		"changed sums":          {sums, func(f *Files) { f.Sums = write(t, "SHA256SUMS", "") }, "is not the signature of"},
		"foreign key":           {sums, func(f *Files) { f.Key = writeKey(t, newKey(t, elliptic.P256())) }, "is not the signature of"},
		"no signature":          {sums, func(f *Files) { f.Signature += "x" }, "does not exist"},
		"empty signature":       {sums, func(f *Files) { f.Signature = write(t, "sig", "") }, "is not the signature of"},
		"signature in a bundle": {sums, func(f *Files) { f.Signature = write(t, "sig", `{"mediaType":""}`) }, "not a signature in base64"},
		"no sums":               {sums, func(f *Files) { f.Sums += "x" }, "does not exist"},
		"renamed by a browser":  {sums, func(f *Files) { f.File = write(t, "synod (1).gz", content) }, "it is the file " + archive},
		"file not named":        {"DIGEST  other.zip\n", func(*Files) {}, "does not name " + archive},
		"empty sums":            {"", func(*Files) {}, "does not name " + archive},
		"digest alone":          {"DIGEST\nDIGEST \n", func(*Files) {}, "does not name " + archive},
		"two digests":           {sums + "00  " + archive + "\n", func(*Files) {}, "was changed"},
	} {
		f := signed(t, c.sums)
		c.change(&f)
		_, err := Check(f)
		if !errors.As(err, new(*Error)) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v; want %q", name, err, c.want)
		}
	}
}

// TestInvalidKeyIsNoVerdictOnTheRelease: a file that is no key says nothing about the release.
func TestInvalidKeyIsNoVerdictOnTheRelease(t *testing.T) {
	for name, key := range map[string]string{
		"private key": write(t, "key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY"}))),
		"other curve": writeKey(t, newKey(t, elliptic.P384())),
		"no PEM":      write(t, "key", "x"),
		"missing":     "missing.pub",
	} {
		f := signed(t, "DIGEST  "+archive+"\n")
		f.Key = key
		if _, err := Check(f); err == nil || errors.As(err, new(*Error)) {
			t.Errorf("%s: got %v, want an error that is no *Error", name, err)
		}
	}
}
