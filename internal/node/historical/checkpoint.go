package historical

import (
	"fmt"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
)

const (
	// checkpointsMax is the maximum number of checkpoints for a set of maps. When there are
	// more, every second one is dropped. So the distance between them always fits the
	// length of the ledger.
	checkpointsMax = 8
	// checkpointEvery is the initial number of transactions between two checkpoints.
	checkpointEvery = 1 << 15
)

// checkpoints has the states from which the timelines of a set of maps can begin, instead
// of the start of the ledger.
type checkpoints struct {
	list  []*checkpoint // ascending
	every synod.SeqNo
}

// checkpoint is the state of some maps after a signature. It never changes.
type checkpoint struct {
	at   synod.TxID
	tree []byte // the serialised tree over all entries up to at; nil in a service with a horizon
	maps []savedMap
	size int64
}

type savedMap struct {
	name string
	rows []savedRow
}

type savedRow struct {
	key, value []byte
	version    synod.SeqNo
}

// before returns the newest checkpoint at or before a transaction, or nil if there is none.
func (c *checkpoints) before(seqno synod.SeqNo) *checkpoint {
	var found *checkpoint
	if c != nil {
		for _, p := range c.list {
			if p.at.SeqNo <= seqno {
				found = p
			}
		}
	}
	return found
}

// due reports whether a new checkpoint is due.
func (c *checkpoints) due(at synod.SeqNo) bool {
	newest := synod.SeqNo(0)
	for _, p := range c.list {
		newest = max(newest, p.at.SeqNo)
	}
	return at >= newest+c.every
}

// add adds a checkpoint. It returns the change of their total size.
func (c *checkpoints) add(p *checkpoint) (grown int64) {
	c.list, grown = append(c.list, p), p.size
	if len(c.list) <= checkpointsMax {
		return grown
	}
	c.every *= 2
	kept := c.list[:0]
	for i, p := range c.list {
		if i%2 == 1 {
			kept = append(kept, p)
		} else {
			grown -= p.size
		}
	}
	clear(c.list[len(kept):])
	c.list = kept
	return grown
}

// save makes a checkpoint if one is due and there is enough memory. The timeline must be
// directly after a signature.
func (t *timeline) save() {
	s, h := t.scanner, t.h
	if s.upTo == 0 || s.next != s.upTo+1 || t.store.Tip().SeqNo != s.upTo {
		return
	}
	h.mu.Lock()
	if h.checkpoints == nil {
		h.checkpoints = map[string]*checkpoints{}
	}
	all := h.checkpoints[t.key]
	if all == nil {
		all = &checkpoints{every: h.checkpointEvery}
	}
	wanted := !t.dropped && all.due(s.upTo) && h.held+t.live+t.written < h.limit()/2
	h.mu.Unlock()
	if !wanted {
		return
	}
	p, err := t.checkpoint()
	if err != nil {
		t.failed = err
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if !t.dropped && h.held+p.size < h.limit()/2 {
		h.checkpoints[t.key] = all
		h.held += all.add(p)
	}
}

func (t *timeline) checkpoint() (*checkpoint, error) {
	p := checkpointOf(t.store, t.maps, t.store.Tip())
	tree := t.scanner.tree
	if tree == nil {
		return p, nil
	}
	var err error
	p.tree, err = tree.Serialise(tree.MaxIndex(), tree.MaxIndex())
	p.size += int64(len(p.tree))
	return p, err
}

// checkpointOf copies some maps of a store whose newest transaction is at.
func checkpointOf(store *kv.Store, maps []string, at synod.TxID) *checkpoint {
	p := &checkpoint{at: at}
	tx := store.Begin()
	defer tx.Release()
	for _, name := range maps {
		m := savedMap{name: name}
		var arena []byte
		tx.EachKey(name, func(key, value []byte, version synod.SeqNo) bool {
			n := len(arena)
			arena = append(append(arena, key...), value...) // when the array grows, earlier rows keep the old one
			k := n + len(key)
			m.rows = append(m.rows, savedRow{arena[n:k:k], arena[k:len(arena):len(arena)], version})
			p.size += int64(len(key)+len(value)) + rowOverhead/2
			return true
		})
		p.maps = append(p.maps, m)
	}
	return p
}

// start loads the checkpoint at the beginning of the timeline, if there is one. A request waits for seqno.
func (t *timeline) start(seqno synod.SeqNo) (err error) {
	p := t.begin
	t.begin = nil
	horizon := t.h.horizon()
	if p == nil && horizon > 0 {
		p, err = t.fromSnapshot(horizon, seqno)
	}
	if err != nil {
		return err
	}
	s := t.h.newScanner(0)
	if p != nil {
		s, err = t.resume(p)
	}
	if err != nil {
		return err
	}
	s.whole = true
	t.scanner = s
	return t.h.chargeTimeline(t, t.size())
}

// resume loads a checkpoint, and returns the scanner for the entries after it.
func (t *timeline) resume(p *checkpoint) (_ *scanner, err error) {
	s := t.h.newScannerAfter(p.at.SeqNo)
	if p.tree != nil {
		s.tree, err = merkle.Deserialise(p.tree)
	}
	if err != nil {
		return nil, fmt.Errorf("a checkpoint's tree: %w", err)
	}
	t.live = p.size
	return s, t.load(p)
}

func (t *timeline) load(p *checkpoint) error {
	l := t.store.Load()
	for _, m := range p.maps {
		if len(m.rows) == 0 {
			continue
		}
		newest := synod.SeqNo(0)
		for _, r := range m.rows {
			newest = max(newest, r.version)
		}
		if err := l.Map(m.name, newest); err != nil {
			return err
		}
		for _, r := range m.rows {
			if err := l.Put(r.key, r.value, r.version); err != nil {
				return err
			}
		}
	}
	l.Finish(p.at)
	return nil
}

// dropCheckpoints drops the checkpoints of a set of maps. The caller holds mu.
func (h *History) dropCheckpoints(key string) {
	all := h.checkpoints[key]
	if all == nil {
		return
	}
	for _, p := range all.list {
		h.held -= p.size
	}
	delete(h.checkpoints, key)
}
