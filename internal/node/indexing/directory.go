package indexing

import (
	"encoding/binary"
	"slices"

	"synod/internal/store/kv"
	"synod/internal/store/segment"
	"synod/internal/store/tables"
)

// prefixSize is the part of a version's digest with which the keys of its rows begin, in bytes.
const prefixSize = 16

// directory has the rows of one version of an index. The rows of other versions stay: during an upgrade, and after
// a rollback, some nodes use them.
type directory struct {
	salt segment.Salt
	refs []segment.Ref // the segments without a parent, ascending
}

// keyOf returns the key of a segment's row. The prefix alone is the key of the salt.
func keyOf(prefix [prefixSize]byte, ref segment.Ref) []byte {
	return binary.BigEndian.AppendUint64(prefix[:], uint64(ref.From))
}

// readDirectory leaves out a row that it cannot use, so that its range counts as not recorded.
func readDirectory(tx *kv.Tx, prefix [prefixSize]byte) (d directory) {
	salt, _ := tx.Get(tables.IndexSegments, prefix[:])
	if len(salt) != len(d.salt) {
		return d
	}
	d.salt = segment.Salt(salt)
	tx.Range(tables.IndexSegments, append(prefix[:], 0), append(prefix[:], 0xff), func(_, value []byte) bool {
		ref, err := segment.DecodeRef(value)
		follows := len(d.refs) == 0 || d.refs[len(d.refs)-1].To < ref.From
		if err == nil && follows {
			d.refs = append(d.refs, ref)
		}
		return true
	})
	return d
}

func (d directory) equal(other directory) bool {
	return d.salt == other.salt && slices.Equal(d.refs, other.refs)
}

// gaps returns the parts of a range that no segment has, ascending.
func (d directory) gaps(r segment.Range) []segment.Range {
	covered := make([]segment.Range, len(d.refs))
	for i, ref := range d.refs {
		covered[i] = ref.Range
	}
	return without(r, covered)
}

// without returns the parts of a range that are in none of some others, which ascend by their beginnings.
func without(r segment.Range, others []segment.Range) (parts []segment.Range) {
	for _, other := range others {
		before := r.Within(segment.Range{From: r.From, To: other.From - 1})
		if !before.Empty() {
			parts = append(parts, before)
		}
		r.From = max(r.From, other.To+1)
	}
	if !r.Empty() {
		parts = append(parts, r)
	}
	return parts
}

// mergeable returns each list of segments that could get a parent, the newest first.
func (d directory) mergeable() (lists [][]segment.Ref) {
	for i := 0; i+segment.FanIn <= len(d.refs); i++ {
		children := d.refs[i : i+segment.FanIn]
		if children[0].Level < levelMax && segment.Adjacent(children) {
			lists = append(lists, children)
			i += segment.FanIn - 1
		}
	}
	slices.Reverse(lists)
	return lists
}
