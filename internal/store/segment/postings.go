package segment

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"maps"

	"synod"
)

// Range is the transactions From..To. It is empty if From is above To.
type Range struct{ From, To synod.SeqNo }

// Empty reports whether the range has no transaction.
func (r Range) Empty() bool { return r.From > r.To }

// Len returns the number of transactions.
func (r Range) Len() synod.SeqNo {
	if r.Empty() {
		return 0
	}
	return r.To - r.From + 1
}

// Within returns the part of r that is also in other.
func (r Range) Within(other Range) Range { return Range{max(r.From, other.From), min(r.To, other.To)} }

// Without returns the parts of r that are in none of some ranges, which ascend by their beginnings.
func (r Range) Without(others []Range) (parts []Range) {
	for _, other := range others {
		before := r.Within(Range{r.From, other.From - 1})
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

// Shorten returns the form in which an index uses a term. It replaces the end of a long term by a digest. Only
// such a term has termMax bytes.
func Shorten(term []byte) []byte {
	const kept = 8
	const termMax = kept + sha256.Size
	if len(term) < termMax {
		return term
	}
	digest := sha256.Sum256(term)
	return append(term[:kept:kept], digest[:]...)
}

// termOverhead is the approximate memory of a term in addition to its bytes.
const termOverhead = 96

// Postings lists in memory the transactions of each term. The zero value is empty.
type Postings struct {
	lists map[string]*list
	size  int
}

// list has ascending transactions, each as a varint of its distance from the one before, or from 0.
type list struct {
	last  synod.SeqNo
	steps []byte
}

// Add records that a transaction concerns a term. Sequence numbers must not fall.
func (p *Postings) Add(term []byte, seqno synod.SeqNo) {
	l := p.lists[string(term)]
	if l == nil {
		if p.lists == nil {
			p.lists = map[string]*list{}
		}
		l = &list{}
		p.lists[string(term)] = l
		p.size += len(term) + termOverhead
	}
	if seqno == l.last { // a transaction can have a term twice
		return
	}
	before := cap(l.steps)
	l.steps = binary.AppendUvarint(l.steps, uint64(seqno-l.last))
	l.last = seqno
	p.size += cap(l.steps) - before
}

// AddAll adds the transactions of other that are in a range. They must follow those that p has.
func (p *Postings) AddAll(other *Postings, r Range) {
	var buffer []byte
	for term, l := range other.lists {
		buffer = append(buffer[:0], term...)
		for seqno := range seqnosIn(l.steps, 0, r) {
			p.Add(buffer, seqno)
		}
	}
}

// Labelled returns the transactions in a range as a leaf has them: with labels for terms.
func (p *Postings) Labelled(salt Salt, r Range) *Postings {
	h := newHasher(salt)
	labelled := &Postings{}
	for term, l := range p.lists {
		name := h.label([]byte(term))
		for seqno := range seqnosIn(l.steps, 0, r) {
			labelled.Add(name[:], seqno)
		}
	}
	return labelled
}

// Find appends the transactions of a term in a range to found, in ascending order.
func (p *Postings) Find(found []synod.SeqNo, term []byte, r Range) []synod.SeqNo {
	l := p.lists[string(term)]
	if l == nil {
		return found
	}
	for seqno := range seqnosIn(l.steps, 0, r) {
		found = append(found, seqno)
	}
	return found
}

// Terms returns all terms, in no order.
func (p *Postings) Terms() iter.Seq[string] { return maps.Keys(p.lists) }

// Equal reports whether both have the same transactions for the same terms.
func (p *Postings) Equal(other *Postings) bool {
	return maps.EqualFunc(p.lists, other.lists, func(a, b *list) bool { return string(a.steps) == string(b.steps) })
}

// Size returns the approximate memory, in bytes.
func (p *Postings) Size() int { return p.size }

// seqnosIn decodes the transactions in a range. The first step counts from start.
func seqnosIn(steps []byte, start synod.SeqNo, r Range) iter.Seq[synod.SeqNo] {
	return func(yield func(synod.SeqNo) bool) {
		seqno := start
		for len(steps) > 0 {
			step, n := binary.Uvarint(steps)
			if n <= 0 || seqno+synod.SeqNo(step) <= seqno {
				return
			}
			steps = steps[n:]
			seqno += synod.SeqNo(step)
			if seqno > r.To {
				return
			}
			if seqno >= r.From && !yield(seqno) {
				return
			}
		}
	}
}
