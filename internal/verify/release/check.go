package release

import (
	"bufio"
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
)

// sumsMax is the maximum size of the sums and of their signature, in bytes.
const sumsMax = 1 << 20

// Files has the names of the files that Check reads.
type Files struct {
	File      string // the downloaded file, with its name in the list of sums
	Sums      string // the list of sums, in the format of sha256sum
	Signature string // signature of Sums: ECDSA over SHA-256, in base64, as cosign writes it
	Key       string // public key of the release's publisher, PEM
}

// Result has the facts that Check has verified.
type Result struct {
	File      string `json:"file"`
	SHA256    string `json:"sha256"`
	Sums      string `json:"sums"`
	Signature string `json:"signature"`
	KeySHA256 string `json:"key_sha256"` // hash of the key in DER
	Trusted   string `json:"trusted"`    // KeySHA256, under the name that all verifying commands use
}

// Error means that a file does not provably belong to the release.
type Error struct{ text, hint string }

func (e *Error) Error() string { return e.text }

// Hint returns advice for the reader.
func (e *Error) Hint() string { return e.hint }

const downloadAgain = "do not use the file. Download it again, together with the sums and their signature"

// Check verifies the signature of the sums, and then the SHA-256 of the file. The error is
// an *Error if this fails, or if the sums or the signature are missing.
func Check(f Files) (*Result, error) {
	key, fingerprint, err := readKey(f.Key)
	if err != nil {
		return nil, err
	}
	sums, err := readProof(f.Sums, "pass its SHA256SUMS with --sums")
	if err != nil {
		return nil, err
	}
	signature, err := readProof(f.Signature, "without it, anybody can have written the sums. Pass it with --signature")
	if err != nil {
		return nil, err
	}
	signature, err = textfile.Decode(signature)
	var der []byte
	if err == nil {
		der, err = base64.StdEncoding.DecodeString(string(bytes.TrimSpace(signature)))
	}
	if err != nil {
		return nil, &Error{f.Signature + " is not a signature in base64", downloadAgain}
	}
	if sums = signedText(key, sums, der); sums == nil {
		return nil, &Error{
			fmt.Sprintf("%s is not the signature of %s by the key %s", f.Signature, f.Sums, f.Key),
			"the sums were changed, or another key signed them. Do not use the file before you know which",
		}
	}
	sum, err := sha256hex.File(f.File)
	if err != nil {
		return nil, err
	}
	if err := compare(f, sums, sum); err != nil {
		return nil, err
	}
	return &Result{File: f.File, SHA256: sum, Sums: f.Sums, Signature: f.Signature, KeySHA256: fingerprint, Trusted: fingerprint}, nil
}

// signedText returns the sums as they were signed, or nil. Windows PowerShell saves a
// download as UTF-16 with its own line ends.
func signedText(key *ecdsa.PublicKey, sums, signature []byte) []byte {
	signed := func(text []byte) bool {
		digest := sha256.Sum256(text)
		return ecdsa.VerifyASN1(key, digest[:], signature)
	}
	if signed(sums) {
		return sums
	}
	text, err := textfile.Decode(sums)
	if err != nil {
		return nil
	}
	if text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")); !signed(text) {
		return nil
	}
	return text
}

func readProof(name, advice string) ([]byte, error) {
	b, err := textfile.ReadBytes(name, sumsMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &Error{name + " does not exist", advice}
	}
	return b, err
}

func readKey(name string) (key *ecdsa.PublicKey, fingerprint string, err error) {
	text, err := textfile.ReadPEM(name)
	if err != nil {
		return nil, "", fmt.Errorf("read key: %w", err)
	}
	block, _ := pem.Decode(text)
	if block == nil || block.Type != "PUBLIC KEY" {
		return nil, "", fmt.Errorf("%s: want a public key in PEM (BEGIN PUBLIC KEY)", name)
	}
	parsed, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return nil, "", fmt.Errorf("%s: %w", name, err)
	}
	key, ok := parsed.(*ecdsa.PublicKey)
	if !ok || key.Curve != elliptic.P256() {
		return nil, "", fmt.Errorf("%s: want an ECDSA key on the curve P-256", name)
	}
	return key, sha256hex.Sum(block.Bytes), nil
}

// compare searches the list of sums for the file. Each line has a digest, a space, a space
// or an asterisk (for binary files), and a name.
func compare(f Files, sums []byte, sum string) error {
	name, found, same := filepath.Base(f.File), false, ""
	lines := bufio.NewScanner(bytes.NewReader(sums)) // also removes the CR of line ends
	for lines.Scan() {
		digest, listed, _ := strings.Cut(lines.Text(), " ")
		if listed == "" {
			continue
		}
		if listed = strings.TrimPrefix(listed[1:], "./"); listed != name {
			if strings.EqualFold(digest, sum) {
				same = listed
			}
			continue
		}
		found = true
		if !strings.EqualFold(digest, sum) {
			return &Error{fmt.Sprintf("%s was changed: its SHA-256 is %s, but %s says %s", f.File, sum, f.Sums, digest), downloadAgain}
		}
	}
	if !found && same != "" {
		return &Error{fmt.Sprintf("%s does not name %s, but it is the file %s of the release", f.Sums, name, same), "rename it to " + same + ", and repeat"}
	}
	if !found {
		return &Error{fmt.Sprintf("%s does not name %s", f.Sums, name), "the sums belong to another release, or the file was renamed"}
	}
	return lines.Err()
}
