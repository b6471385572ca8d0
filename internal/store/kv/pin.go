package kv

import (
	"slices"
	"sort"

	"synod"
)

// A pin protects the versions that the snapshots at one place can see.
type pin struct {
	place
	count int
	dead  bool    // a rollback or Advance undid the place
	kept  []write // cells with a version that only this pin protects (cell 0: the table's history)
}

// A pinList holds the pins in ascending order of their stamps. The store's mu guards it.
type pinList struct {
	list  []*pin
	loose []*pin // released pins with cells that must be trimmed again
	spare []*pin
}

// add pins a place.
func (l *pinList) add(at place, dead bool) *pin {
	i := len(l.list)
	if i > 0 && l.list[i-1].stamp >= at.stamp {
		i = sort.Search(len(l.list), func(i int) bool { return l.list[i].stamp >= at.stamp })
		if i < len(l.list) && l.list[i].stamp == at.stamp {
			l.list[i].count++
			return l.list[i]
		}
	}
	var p *pin
	if n := len(l.spare); n > 0 {
		p = l.spare[n-1]
		l.spare = l.spare[:n-1]
	} else {
		p = &pin{}
	}
	p.place, p.count, p.dead = at, 1, dead
	l.list = slices.Insert(l.list, i, p)
	return p
}

const sparePins = 64

func (l *pinList) release(p *pin) {
	p.count--
	if p.count > 0 {
		return
	}
	i := sort.Search(len(l.list), func(i int) bool { return l.list[i].stamp >= p.stamp })
	l.list = slices.Delete(l.list, i, i+1)
	if len(p.kept) > 0 {
		l.loose = append(l.loose, p)
	} else if len(l.spare) < sparePins {
		l.spare = append(l.spare, p)
	}
}

// within returns the newest pin with from <= stamp < to, or nil.
func (l *pinList) within(from, to uint64) *pin {
	i := sort.Search(len(l.list), func(i int) bool { return l.list[i].stamp >= to })
	if i > 0 && l.list[i-1].stamp >= from {
		return l.list[i-1]
	}
	return nil
}

// Begin starts a transaction on the newest state. Its cost does not depend on the size of
// the store. Call Release when the transaction is no longer needed.
func (s *Store) Begin() *Tx {
	tx := &Tx{store: s}
	s.mu.Lock()
	tx.place, tx.epoch = s.tip, s.epoch
	tx.pin = s.pins.add(s.tip, false)
	s.mu.Unlock()
	return tx
}

// BeginAt starts a transaction on the state after seqno. The state must be between the
// compacted one and the tip, or pinned by another transaction. Otherwise the error is
// ErrCompacted or ErrNotYet. Call Release when the transaction is no longer needed.
func (s *Store) BeginAt(seqno synod.SeqNo) (*Tx, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, err := s.find(seqno)
	if err != nil {
		return nil, err
	}
	return &Tx{store: s, place: at, epoch: s.epoch, pin: s.pins.add(at, false)}, nil
}

// BeginCompacted starts a transaction on the compacted state, which in a node is that of the service commit. Unlike
// BeginAt with the result of Compacted, it cannot be overtaken by a commit. Call Release when the transaction is no longer needed.
func (s *Store) BeginCompacted() *Tx {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &Tx{store: s, place: s.floor, epoch: s.epoch, pin: s.pins.add(s.floor, false)}
}

// find returns the place after the transaction seqno. The caller holds mu.
func (s *Store) find(seqno synod.SeqNo) (place, error) {
	switch {
	case seqno > s.tip.id.SeqNo:
		return place{}, ErrNotYet
	case seqno > s.floor.id.SeqNo:
		n := s.commits.len()
		i := sort.Search(n, func(i int) bool { return s.commits.at(i).id.SeqNo > seqno })
		if i == 0 {
			return place{}, ErrCompacted // an Advance is in progress and has already passed it
		}
		return s.commits.at(i - 1).place, nil
	case seqno == s.floor.id.SeqNo:
		return s.floor, nil
	}
	for _, p := range s.pins.list {
		if p.id.SeqNo == seqno && !p.dead {
			return p.place, nil
		}
	}
	return place{}, ErrCompacted
}

// Undone reports whether a rollback or Advance has undone the state on which the transaction began.
// It is false after Release.
func (tx *Tx) Undone() bool {
	tx.store.mu.Lock()
	defer tx.store.mu.Unlock()
	return !tx.released.Load() && tx.pin.dead
}

// Epoch changes with each rollback and each Advance. What was derived from the state of another epoch
// may come from forged entries, even if all their IDs are the same.
func (s *Store) Epoch() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.epoch
}

// Epoch returns the store's epoch at the beginning of the transaction.
func (tx *Tx) Epoch() uint64 { return tx.epoch }

// Release unpins the transaction's snapshot. It is safe to call several times and from any
// goroutine. Afterwards the transaction must not be used; only a Check that already runs
// may finish.
func (tx *Tx) Release() {
	if tx.released.Swap(true) {
		return
	}
	tx.store.mu.Lock()
	tx.store.pins.release(tx.pin)
	tx.store.mu.Unlock()
}
