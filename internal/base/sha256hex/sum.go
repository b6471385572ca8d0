package sha256hex

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
)

// Sum returns the digest of b.
func Sum(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// File returns the digest of a file, which may be larger than the memory.
func File(name string) (string, error) {
	f, err := os.Open(name) //nolint:gosec // the caller chooses the file
	if err != nil {
		return "", err
	}
	defer f.Close() //nolint:errcheck // only read
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
