package segment

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"synod/internal/store/kv"
)

// Prefix stands for one version of an index. It is the key of the index's salt and of its blocks, and the keys of its
// segments begin with it. The rows of other versions stay: during an upgrade, and after a rollback, some nodes use them.
type Prefix [16]byte

// PrefixOf returns the prefix of a version.
func PrefixOf(version string) Prefix {
	digest := sha256.Sum256([]byte("segments 2\x00" + version))
	return Prefix(digest[:len(Prefix{})])
}

// KeyOf returns the key of a segment's row.
func (p Prefix) KeyOf(ref Ref) []byte { return binary.BigEndian.AppendUint64(p[:], uint64(ref.From)) }

// Directory has the rows of one version of an index.
type Directory struct {
	Salt Salt
	Refs []Ref // the segments without a parent, ascending
}

// ReadDirectory leaves out a row that it cannot use, so that its range counts as not recorded.
func ReadDirectory(tx *kv.Tx, table string, prefix Prefix) (d Directory) {
	salt, _ := tx.Get(table, prefix[:])
	if len(salt) != len(d.Salt) {
		return d
	}
	d.Salt = Salt(salt)
	tx.Range(table, append(prefix[:], 0), append(prefix[:], 0xff), func(_, value []byte) bool {
		ref, err := DecodeRef(value)
		follows := len(d.Refs) == 0 || d.Refs[len(d.Refs)-1].To < ref.From
		if err == nil && follows {
			d.Refs = append(d.Refs, ref)
		}
		return true
	})
	return d
}

// Equal reports whether both have the same rows.
func (d Directory) Equal(other Directory) bool {
	return d.Salt == other.Salt && slices.Equal(d.Refs, other.Refs)
}

// Gaps returns the parts of a range that no segment has, ascending.
func (d Directory) Gaps(r Range) []Range {
	covered := make([]Range, len(d.Refs))
	for i, ref := range d.Refs {
		covered[i] = ref.Range
	}
	return r.Without(covered)
}
