package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/secure-systems-lab/go-securesystemslib/encrypted"

	"synod/internal/verify/release"
)

func newKey(t *testing.T, curve elliptic.Curve) (key *ecdsa.PrivateKey, pkcs8 []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(curve, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	if pkcs8, err = x509.MarshalPKCS8PrivateKey(key); err != nil {
		t.Fatal(err)
	}
	return key, pkcs8
}

func writePEM(t *testing.T, kind string, der []byte) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "key.pem")
	if err := write(name, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})); err != nil {
		t.Fatal(err)
	}
	return name
}

// Users verify with synod what each kind of key has signed.
func TestSignaturesOfEachKeyKindVerify(t *testing.T) {
	key, pkcs8 := newKey(t, elliptic.P256())
	sec1, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	cosign, err := encrypted.Encrypt(pkcs8, []byte("secret"))
	if err != nil {
		t.Fatal(err)
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	signatures := map[string]bool{}
	for kind, der := range map[string][]byte{
		"PRIVATE KEY": pkcs8, "EC PRIVATE KEY": sec1, "ENCRYPTED SIGSTORE PRIVATE KEY": cosign, "ENCRYPTED COSIGN PRIVATE KEY": cosign,
	} {
		signer, err := readSigner(writePEM(t, kind, der), "secret")
		if err != nil {
			t.Errorf("%s: %v", kind, err)
			continue
		}
		dist := t.TempDir()
		if err := write(filepath.Join(dist, "archive"), []byte("x")); err != nil {
			t.Fatal(err)
		}
		if err := sum(dist, signer); err != nil {
			t.Fatal(err)
		}
		sums := filepath.Join(dist, sumsName)
		files := release.Files{File: filepath.Join(dist, "archive"), Sums: sums, Signature: sums + ".sig", Key: writePEM(t, "PUBLIC KEY", public)}
		if _, err := release.Check(files); err != nil {
			t.Errorf("%s: %v", kind, err)
		}
		signature, err := os.ReadFile(files.Signature)
		if err != nil {
			t.Fatal(err)
		}
		signatures[string(signature)] = true
	}
	if len(signatures) != 1 {
		t.Errorf("the same sums have %d signatures", len(signatures))
	}
}

func TestReadSignerRejectsBadKeys(t *testing.T) {
	_, pkcs8 := newKey(t, elliptic.P256())
	_, large := newKey(t, elliptic.P384())
	cosign, err := encrypted.Encrypt(pkcs8, []byte("secret"))
	if err != nil {
		t.Fatal(err)
	}
	text := filepath.Join(t.TempDir(), "text")
	if err := write(text, []byte("x")); err != nil {
		t.Fatal(err)
	}
	for want, name := range map[string]string{
		"password in COSIGN_PASSWORD is wrong": writePEM(t, "ENCRYPTED SIGSTORE PRIVATE KEY", cosign),
		"on the curve P-256":                   writePEM(t, "PRIVATE KEY", large),
		"PUBLIC KEY is not a private key":      writePEM(t, "PUBLIC KEY", pkcs8),
		"no private key in PEM":                text,
	} {
		if _, err := readSigner(name, "other"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %q", err, want)
		}
	}
}
