package indexing

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"sync"

	"synod"
	"synod/internal/store/segment"
)

// pieceOverhead is the approximate memory of a piece without terms, in bytes.
const pieceOverhead = 128

// piece is the index of one range, in memory.
type piece struct {
	segment.Range
	postings segment.Postings
	used     uint64 // the number of its last use
}

func (p *piece) size() int { return p.postings.Size() + pieceOverhead }

// recent has the parts of an index that are in memory: what was committed lately, and what searches have read.
// Any piece can be dropped, because the ledger has its transactions. It is safe for concurrent use.
type recent struct {
	limit       int         // in bytes
	pieceLength synod.SeqNo // after which the open piece is closed
	skipped     func() synod.SeqNo

	mu     sync.Mutex
	pieces []*piece    // guarded by mu; ascending, and disjoint
	open   *piece      // guarded by mu; gets the commits, and so reaches up to the newest one; nil before begin
	added  synod.SeqNo // guarded by mu; the last transaction of add
	size   int         // guarded by mu; of the pieces, without the open one
	uses   uint64      // guarded by mu
	since  synod.SeqNo // guarded by mu; the value of skipped for which the pieces hold
}

// lock takes mu. After a catch-up it drops all pieces, because a former node may have fed this node until then, and
// because the commits have left out the transactions up to the snapshot.
func (m *recent) lock() {
	m.mu.Lock()
	skipped := m.skipped()
	if skipped == m.since {
		return
	}
	m.since = skipped
	m.pieces = nil
	m.size = 0
	if m.open != nil {
		m.openAt(skipped + 1)
	}
}

func (m *recent) openAt(from synod.SeqNo) {
	m.open = &piece{Range: segment.Range{From: from, To: math.MaxUint64 - 1}}
}

// begin says that add is called for all transactions from one on.
func (m *recent) begin(from synod.SeqNo) {
	m.lock()
	defer m.mu.Unlock()
	m.openAt(max(from, m.since+1, m.added+1)) // commits can have come since the caller chose from
	// A search can have read them too.
	for _, p := range m.pieces {
		m.open.From = max(m.open.From, p.To+1)
	}
}

// add lets extract add the terms of a committed transaction. A transaction can come several times, once for each map.
func (m *recent) add(seqno synod.SeqNo, extract func(*segment.Postings)) {
	m.lock()
	defer m.mu.Unlock()
	if m.open == nil || seqno < m.open.From {
		m.added = seqno
		return
	}
	isFull := seqno-m.open.From >= m.pieceLength || m.open.size() > m.limit/8
	if isFull && seqno > m.added && seqno > m.open.From {
		closed := m.open
		closed.To = seqno - 1
		m.openAt(seqno)
		m.insert(closed)
	}
	m.added = seqno
	extract(&m.open.postings)
}

// keep adds what a search has read. since is the value of skipped from before that read.
func (m *recent) keep(p *piece, since synod.SeqNo) {
	m.lock()
	defer m.mu.Unlock()
	holes := m.holesLocked(p.Range)
	if since == m.since && len(holes) == 1 && holes[0] == p.Range {
		m.insert(p)
	}
}

// insert adds a piece, and drops the least recently used ones to make room. The caller holds mu.
func (m *recent) insert(p *piece) {
	m.uses++
	p.used = m.uses
	m.pieces = slices.Insert(m.pieces, m.firstFrom(p.From), p)
	m.size += p.size()
	for m.size > m.limit {
		oldest := slices.MinFunc(m.pieces, func(a, b *piece) int { return cmp.Compare(a.used, b.used) })
		i := m.firstFrom(oldest.From)
		m.pieces = slices.Delete(m.pieces, i, i+1)
		m.size -= oldest.size()
	}
}

// firstFrom returns the position of the first closed piece that ends at seqno or later. The caller holds mu.
func (m *recent) firstFrom(seqno synod.SeqNo) int {
	return sort.Search(len(m.pieces), func(i int) bool { return m.pieces[i].To >= seqno })
}

// at returns the piece with a transaction. If there is none, it returns nil, and the range around it that no piece has.
// The caller holds mu.
func (m *recent) at(seqno synod.SeqNo) (*piece, segment.Range) {
	hole := segment.Range{From: 1, To: math.MaxUint64 - 1}
	i := m.firstFrom(seqno)
	next := m.open
	if i < len(m.pieces) {
		next = m.pieces[i]
	}
	if next != nil && next.From <= seqno {
		return next, next.Range
	}
	if next != nil {
		hole.To = next.From - 1
	}
	if i > 0 {
		hole.From = m.pieces[i-1].To + 1
	}
	return nil, hole
}

// use calls read with the piece that has a committed transaction, and returns its range. read must not keep the
// piece. If no piece has the transaction, use returns false, and the range around it that no piece has.
func (m *recent) use(seqno synod.SeqNo, read func(*piece)) (segment.Range, bool) {
	m.lock()
	defer m.mu.Unlock()
	p, r := m.at(seqno)
	if p == nil {
		return r, false
	}
	m.uses++
	p.used = m.uses
	read(p)
	return r, true
}

// holes returns the parts of a committed range that no piece has, ascending.
func (m *recent) holes(r segment.Range) []segment.Range {
	m.lock()
	defer m.mu.Unlock()
	return m.holesLocked(r)
}

func (m *recent) holesLocked(r segment.Range) (holes []segment.Range) {
	for !r.Empty() {
		p, around := m.at(r.From)
		if p == nil {
			holes = append(holes, around.Within(r))
		}
		r.From = around.To + 1
	}
	return holes
}

// hasRoom reports whether a further piece is unlikely to push out another.
func (m *recent) hasRoom() bool {
	m.lock()
	defer m.mu.Unlock()
	return m.size < m.limit/4*3
}

// forget drops the pieces that segments have replaced.
func (m *recent) forget(recorded segment.Range) {
	m.lock()
	defer m.mu.Unlock()
	m.pieces = slices.DeleteFunc(m.pieces, func(p *piece) bool {
		isReplaced := p.Within(recorded) == p.Range
		if isReplaced {
			m.size -= p.size()
		}
		return isReplaced
	})
}
