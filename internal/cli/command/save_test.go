package command

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"io"
	"os"
	"path/filepath"
	"testing"
)

// No command reads a key in these forms, but the file may be its only copy.
func TestSaveKeepsAKeyThatNoCommandReads(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	const javaKeyProtector = "\x06\x0a\x2b\x06\x01\x04\x01\x2a\x02\x11\x01\x01"
	for form, content := range map[string]string{
		"bare base64":    base64.StdEncoding.EncodeToString(der),
		"Java key store": "\xfe\xed\xfe\xed\x00\x00\x00\x02" + javaKeyProtector,
	} {
		t.Run(form, func(t *testing.T) {
			dir := t.TempDir()
			name := filepath.Join(dir, "member.key")
			err := os.WriteFile(name, []byte(content), 0o600)
			if err != nil {
				t.Fatal(err)
			}
			err = Save(io.Discard, name, []byte("output"))
			if err != nil {
				t.Fatal(err)
			}
			kept, err := os.ReadFile(filepath.Join(dir, "member.earlier-1.key"))
			if err != nil || !bytes.Equal(kept, []byte(content)) {
				t.Errorf("the key is lost: %v", err)
			}
		})
	}
}
