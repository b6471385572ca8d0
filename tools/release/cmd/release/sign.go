package main

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"

	"github.com/secure-systems-lab/go-securesystemslib/encrypted"

	"synod/internal/base/sha256hex"
)

const sumsName = "SHA256SUMS"

// signer is a private key for ECDSA on the curve P-256.
type signer struct{ key *ecdsa.PrivateKey }

// readSigner reads a key as PEM: PKCS #8, SEC 1, or cosign's own encrypted format.
func readSigner(name, password string) (*signer, error) {
	text, err := os.ReadFile(name) //nolint:gosec // a file of the build
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		var key any
		switch block.Type {
		case "EC PARAMETERS": // openssl ecparam writes them before the key
			continue
		case "EC PRIVATE KEY":
			key, err = x509.ParseECPrivateKey(block.Bytes)
		case "PRIVATE KEY":
			key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
		case "ENCRYPTED SIGSTORE PRIVATE KEY", "ENCRYPTED COSIGN PRIVATE KEY":
			var der []byte
			if der, err = encrypted.Decrypt(block.Bytes, []byte(password)); err != nil {
				return nil, fmt.Errorf("%s: the password in COSIGN_PASSWORD is wrong: %w", name, err)
			}
			key, err = x509.ParsePKCS8PrivateKey(der)
		default:
			return nil, fmt.Errorf("%s: %s is not a private key that can sign a release", name, block.Type)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if ec, ok := key.(*ecdsa.PrivateKey); ok && ec.Curve == elliptic.P256() {
			return &signer{ec}, nil
		}
		return nil, fmt.Errorf("%s: want an ECDSA key on the curve P-256", name)
	}
	return nil, fmt.Errorf("%s: no private key in PEM", name)
}

// sum writes the sums of all files in dist, and their signature if there is a key.
func sum(dist string, s *signer) error {
	entries, err := os.ReadDir(dist) // by name
	if err != nil {
		return err
	}
	var sums bytes.Buffer
	for _, e := range entries {
		digest, err := sha256hex.File(filepath.Join(dist, e.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%s  %s\n", digest, e.Name())
	}
	if err := write(filepath.Join(dist, sumsName), sums.Bytes()); err != nil || s == nil {
		return err
	}
	digest := sha256.Sum256(sums.Bytes())
	signature, err := s.key.Sign(nil, digest[:], crypto.SHA256) // without random numbers: the same release has the same signature
	if err != nil {
		return err
	}
	return write(filepath.Join(dist, sumsName+".sig"), []byte(base64.StdEncoding.EncodeToString(signature)))
}
