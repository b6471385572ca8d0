package wire

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"strings"
)

// The kinds of a file's digest.
const (
	PlainDigest  = "sha256"
	SaltedDigest = "hmacSha256" // the key is a salt that stays with the user
)

// FileDigest is what an entry records of a notarized file.
type FileDigest struct {
	Kind  string
	Value [32]byte
}

// FileHasher computes a FileDigest from the bytes that are written to it.
type FileHasher struct {
	kind string
	hash hash.Hash
}

// NewFileHasher starts a plain digest if salt is nil, and otherwise a salted one.
func NewFileHasher(salt []byte) *FileHasher {
	if salt == nil {
		return &FileHasher{kind: PlainDigest, hash: sha256.New()}
	}
	return &FileHasher{kind: SaltedDigest, hash: hmac.New(sha256.New, salt)}
}

// Write adds the next piece of the file. It never fails.
func (h *FileHasher) Write(piece []byte) (int, error) { return h.hash.Write(piece) }

// Digest returns the digest of what has been written.
func (h *FileHasher) Digest() FileDigest {
	return FileDigest{Kind: h.kind, Value: [sha256.Size]byte(h.hash.Sum(nil))}
}

// Contents returns the contents of the entry, such as {"sha256":"9f86…"}.
func (d FileDigest) Contents() string {
	return `{"` + d.Kind + `":"` + hex.EncodeToString(d.Value[:]) + `"}`
}

// FileDigestIn returns the digest in an entry whose contents are exactly those of FileDigest.Contents.
func FileDigestIn(contents string) (FileDigest, bool) {
	for _, d := range []FileDigest{{Kind: PlainDigest}, {Kind: SaltedDigest}} {
		digits, ok := strings.CutPrefix(contents, `{"`+d.Kind+`":"`)
		if !ok || len(digits) != hex.EncodedLen(len(d.Value))+len(`"}`) {
			continue
		}
		_, err := hex.Decode(d.Value[:], []byte(digits[:hex.EncodedLen(len(d.Value))]))
		if err == nil && d.Contents() == contents {
			return d, true
		}
	}
	return FileDigest{}, false
}
