package kv

import "strings"

// WriteSet has the writes of one transaction, by map. If it comes from a Tx, map names are
// in ascending byte order, and so are the keys in Writes and in Removes.
type WriteSet struct{ Maps []MapWrites }

// MapWrites has the writes of one transaction to one map. The slices must not be changed.
type MapWrites struct {
	Name    string
	Writes  []Write
	Removes [][]byte
}

// Write sets one key.
type Write struct{ Key, Value []byte }

// publicPrefix makes a map plain text in the ledger
// (CCF: src/kv/kv_types.h).
const publicPrefix = "public:"

// IsPublic reports whether the ledger has the writes to a map in the clear.
func IsPublic(name string) bool { return strings.HasPrefix(name, publicPrefix) }

// HasPrivate reports whether the write set contains a map that the ledger encrypts.
func (ws *WriteSet) HasPrivate() bool {
	for i := range ws.Maps {
		if m := &ws.Maps[i]; !IsPublic(m.Name) && len(m.Writes)+len(m.Removes) > 0 {
			return true
		}
	}
	return false
}

// EncodedSize returns the number of bytes of the map blocks of both domains.
func (ws *WriteSet) EncodedSize() int {
	n := 0
	for i := range ws.Maps {
		n += ws.Maps[i].encodedSize()
	}
	return n
}

func (m *MapWrites) encodedSize() int {
	if len(m.Writes)+len(m.Removes) == 0 {
		return 0
	}
	n := 8 + len(m.Name) + 4*8
	for i := range m.Writes {
		n += 16 + len(m.Writes[i].Key) + len(m.Writes[i].Value)
	}
	for _, k := range m.Removes {
		n += 8 + len(k)
	}
	return n
}
