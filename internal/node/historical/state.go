package historical

import (
	"bytes"
	"slices"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/receipt"
)

// state is a verified transaction. It does not change after finish.
type state struct {
	id         synod.TxID
	maps       []kv.MapWrites // sorted by name, with sorted keys
	leaf       [32]byte
	components receipt.LeafComponents // CommitEvidence is "" if the entry has none
	signature  bool                   // a signature transaction
	raw        []byte                 // the entry, if it is a signature transaction
	signed     *verifiedSignature     // the signature that covers it; for a signature transaction, its own
	path       merkle.Path            // path to the signed root; nil for a signature transaction
	size       int64

	shown *app.State
}

// stateOverhead is the approximate memory of a state in addition to its bytes, for paths,
// components and slices.
const stateOverhead = 2 << 10

// stateSize returns the approximate memory of a state in bytes: the entry, its decrypted
// part, and the overhead.
func stateSize(e *ledger.Entry) int64 { return int64(2*len(e.Raw)) + stateOverhead }

// finish prepares the view of the state for applications.
func (s *state) finish(h *History) *state {
	for i := range s.maps {
		m := &s.maps[i]
		if !slices.IsSortedFunc(m.Writes, compareWrites) {
			m.Writes = slices.Clone(m.Writes)
			slices.SortFunc(m.Writes, compareWrites)
		}
	}
	s.shown = app.NewState(s, func() (*app.Proof, error) { return h.prove(s) }, s.eachDeleted)
	return s
}

func compareWrites(a, b kv.Write) int { return bytes.Compare(a.Key, b.Key) }

func (s *state) find(mapName string) *kv.MapWrites {
	i, ok := slices.BinarySearchFunc(s.maps, mapName, func(m kv.MapWrites, name string) int { return strings.Compare(m.Name, name) })
	if !ok {
		return &kv.MapWrites{}
	}
	return &s.maps[i]
}

// Get returns the value that the transaction wrote to a key.
func (s *state) Get(mapName string, key []byte) ([]byte, bool) {
	m := s.find(mapName)
	i, ok := slices.BinarySearchFunc(m.Writes, key, compareKey)
	if !ok {
		return nil, false
	}
	return m.Writes[i].Value, true
}

func compareKey(w kv.Write, key []byte) int { return bytes.Compare(w.Key, key) }

// Has reports whether the transaction wrote a key.
func (s *state) Has(mapName string, key []byte) bool {
	_, ok := s.Get(mapName, key)
	return ok
}

// ForEach visits the keys that the transaction wrote.
func (s *state) ForEach(mapName string, visit func(key, value []byte) bool) {
	s.Range(mapName, nil, nil, visit)
}

// Range visits the keys that the transaction wrote, with from <= key < to.
func (s *state) Range(mapName string, from, to []byte, visit func(key, value []byte) bool) {
	for _, w := range s.within(mapName, from, to) {
		if !visit(w.Key, w.Value) {
			return
		}
	}
}

// RangeReverse is Range in descending order.
func (s *state) RangeReverse(mapName string, from, to []byte, visit func(key, value []byte) bool) {
	for _, w := range slices.Backward(s.within(mapName, from, to)) {
		if !visit(w.Key, w.Value) {
			return
		}
	}
}

// within returns the writes with from <= key < to; a nil bound is open.
func (s *state) within(mapName string, from, to []byte) []kv.Write {
	writes := s.find(mapName).Writes
	if to != nil {
		end, _ := slices.BinarySearchFunc(writes, to, compareKey)
		writes = writes[:end]
	}
	first, _ := slices.BinarySearchFunc(writes, from, compareKey)
	return writes[first:]
}

// Len returns the number of keys that the transaction wrote.
func (s *state) Len(mapName string) int { return len(s.find(mapName).Writes) }

// VersionOfPreviousWrite returns the transaction's own number if it wrote the key.
func (s *state) VersionOfPreviousWrite(mapName string, key []byte) (synod.SeqNo, bool) {
	if !s.Has(mapName, key) {
		return 0, false
	}
	return s.id.SeqNo, true
}

// ReadVersion returns the ID of the transaction.
func (s *state) ReadVersion() synod.TxID { return s.id }

func (s *state) eachDeleted(visit func(mapName string, key []byte) bool) {
	for _, m := range s.maps {
		for _, key := range m.Removes {
			if !visit(m.Name, key) {
				return
			}
		}
	}
}
