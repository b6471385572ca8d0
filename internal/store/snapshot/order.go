package snapshot

import (
	"slices"

	"github.com/dchest/siphash"

	"synod"
	"synod/internal/store/kv"
)

// The key of the hash function that determines the order of a map's entries (CCF:
// src/ds/siphash.h, src/ds/champ_map.h).
const (
	hashKey0 = 0x7720796f726c694b
	hashKey1 = 0x2165726568207361
)

// hashes is the number of possible hash values.
const hashes = 1 << 32

// orderOf returns the hash by which a map's entries are sorted.
func orderOf(key []byte) uint32 { return uint32(siphash.Hash(hashKey0, hashKey1, key)) } //nolint:gosec // takes the lower half of the hash

// rowsMax is the number of keys that are sorted at once, with 64 bytes each. A larger map is read
// once for each part. If somebody has chosen keys with similar hashes, there are more parts, but
// not larger ones.
const rowsMax = 1 << 17

// partsMax is the number of parts from which parts become larger instead of more, so that the
// time grows no faster than the map.
const partsMax = 8

// A row is one entry. Its slices belong to the store.
type row struct {
	key, value []byte
	version    synod.SeqNo
}

// A part has the rows of a map whose hashes are in from..to-1, sorted.
type part struct {
	from, to uint64
	rows     []row
	places   []uint64 // hash, then position in rows; ascending
}

// load loads the rows with hashes from p.from to p.to. If there are too many, it lowers
// p.to.
func (p *part) load(tx *kv.Tx, mapName string, most int) {
	p.rows, p.places = p.rows[:0], p.places[:0]
	tx.EachKey(mapName, func(key, value []byte, version synod.SeqNo) bool {
		h := uint64(orderOf(key))
		if h < p.from || h >= p.to {
			return true
		}
		p.places = append(p.places, h<<32|uint64(len(p.rows)))
		p.rows = append(p.rows, row{key, value, version})
		if len(p.rows) > most && p.to-p.from > 1 {
			p.halve()
		}
		return true
	})
	slices.Sort(p.places)
}

// halve removes the rows in the upper half of the part's hashes.
func (p *part) halve() {
	p.to = p.from + (p.to-p.from)/2
	n := 0
	for i, place := range p.places {
		if place>>32 < p.to {
			p.rows[n] = p.rows[i]
			p.places[n] = place>>32<<32 | uint64(n)
			n++
		}
	}
	clear(p.rows[n:])
	p.rows, p.places = p.rows[:n], p.places[:n]
}
