package wire

import (
	"encoding/hex"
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
