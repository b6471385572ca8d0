package segment

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"synod"
)

// Put stores a block or a head, and returns its transaction. It must not keep the bytes.
type Put func(block []byte) (synod.SeqNo, error)

// writer fills the blocks of one segment.
type writer struct {
	put    Put
	head   []byte
	blocks int
	block  []byte
	// first and last are the fingerprints at both ends of block.
	first, last fingerprint
}

// begin makes room for a record. Records with one fingerprint stay in one block, so that a search reads only one.
func (w *writer) begin(f fingerprint) error {
	if len(w.block) >= blockSize && f != w.last {
		err := w.flush()
		if err != nil {
			return err
		}
	}
	if len(w.block) == 0 {
		w.first = f
	}
	w.last = f
	return nil
}

func (w *writer) flush() error {
	if len(w.block) == 0 {
		return nil
	}
	at, err := w.store(w.block)
	w.head = place{w.first, at}.append(w.head)
	w.blocks++
	w.block = w.block[:0]
	return err
}

func (w *writer) store(b []byte) (Pointer, error) {
	seqno, err := w.put(b)
	return Pointer{seqno, sha256.Sum256(b)}, err
}

// finish writes the last block and the head. A segment without terms needs neither.
func (w *writer) finish(ref Ref) (Ref, error) {
	err := w.flush()
	if err != nil || w.blocks == 0 {
		return ref, err
	}
	ref.Head, err = w.store(w.head)
	return ref, err
}

// WriteLeaf writes the leaf for a range. The postings must be exactly those of that range.
func WriteLeaf(salt Salt, r Range, postings *Postings, put Put) (Ref, error) {
	type record struct {
		label label
		term  string
	}
	h := newHasher(salt)
	records := make([]record, 0, len(postings.lists))
	for term := range postings.lists {
		records = append(records, record{h.label([]byte(term)), term})
	}
	slices.SortFunc(records, func(a, b record) int { return cmp.Compare(a.label.fingerprint(), b.label.fingerprint()) })
	w := &writer{put: put}
	var relative []byte
	for _, one := range records {
		err := w.begin(one.label.fingerprint())
		if err != nil {
			return Ref{}, err
		}
		// In a leaf, the first step counts from the transaction before the range, which keeps it short.
		steps := postings.lists[one.term].steps
		first, n := binary.Uvarint(steps)
		relative = binary.AppendUvarint(relative[:0], first-uint64(r.From-1))
		relative = append(relative, steps[n:]...)
		w.block = appendField(append(w.block, one.label[:]...), relative)
	}
	return w.finish(Ref{Range: r})
}

// Merge writes the parent of FanIn adjacent segments. It keeps one block of each in memory.
func Merge(salt Salt, children []Ref, get Get, put Put) (Ref, error) {
	w := &writer{put: put}
	cursors := make([]*cursor, len(children))
	for i, child := range children {
		s, err := Open(salt, child, get)
		if err != nil {
			return Ref{}, err
		}
		cursors[i] = &cursor{segment: s}
		w.head = child.Append(w.head)
	}
	var previous mark
	for {
		next, ok, err := takeLeast(cursors)
		if err != nil {
			return Ref{}, err
		}
		if !ok {
			break
		}
		err = w.begin(next.fingerprint())
		if err != nil {
			return Ref{}, err
		}
		if len(w.block) == 0 {
			previous = 0
		}
		w.block = binary.AppendUvarint(w.block, uint64(next-previous))
		previous = next
	}
	whole := Range{children[0].From, children[len(children)-1].To}
	return w.finish(Ref{Range: whole, Level: children[0].Level + 1})
}

// cursor reads the fingerprints of a segment in ascending order.
type cursor struct {
	segment *Segment
	rest    []fingerprint // of the present block; empty at the end of the segment
	block   int           // the next one
}

// refill reads the next block, if the present one is used up.
func (c *cursor) refill() error {
	if len(c.rest) > 0 || c.block == c.segment.blocks() {
		return nil
	}
	block, err := c.segment.read(c.segment.place(c.block).block)
	if err != nil {
		return err
	}
	c.block++
	if c.segment.Level == 0 {
		err = eachLabel(block, func(l label, _ []byte) { c.rest = append(c.rest, l.fingerprint()) })
	} else {
		err = eachMark(block, func(m mark) { c.rest = append(c.rest, m.fingerprint()) })
	}
	c.rest = slices.Compact(c.rest)
	return err
}

// takeLeast removes the least mark from the cursors. ok is false if all have ended.
func takeLeast(cursors []*cursor) (least mark, ok bool, _ error) {
	for i, c := range cursors {
		err := c.refill()
		if err != nil {
			return 0, false, err
		}
		if len(c.rest) > 0 && (!ok || c.rest[0] < least.fingerprint()) {
			least = markOf(c.rest[0], i)
			ok = true
		}
	}
	if ok {
		taken := cursors[least.child()]
		taken.rest = taken.rest[1:]
	}
	return least, ok, nil
}
