package segment

import (
	"crypto/sha256"
	"fmt"
	"sort"

	"synod"
)

// Get returns the bytes that a pointer names. It must have checked them with [Pointer.Check]. Callers do not change them.
type Get func(Pointer) ([]byte, error)

// Check returns an error unless the pointer names these bytes.
func (p Pointer) Check(b []byte) error {
	if sha256.Sum256(b) != p.Digest {
		return fmt.Errorf("transaction %d does not have the block that the index has recorded", p.SeqNo)
	}
	return nil
}

// Segment is a segment whose head was read.
type Segment struct {
	Ref
	Children []Ref // none for a leaf, or for a segment without terms

	salt   Salt
	read   Get
	places []byte
}

// Open reads the head of a segment.
func Open(salt Salt, ref Ref, get Get) (*Segment, error) {
	s := &Segment{Ref: ref, salt: salt, read: get}
	if !ref.HasTerms() {
		return s, nil
	}
	head, err := get(ref.Head)
	if err != nil {
		return nil, err
	}
	if ref.Level > 0 {
		head, err = s.cutChildren(head)
	}
	if err != nil || len(head)%placeSize != 0 {
		return nil, ErrMalformed
	}
	s.places = head
	return s, nil
}

// cutChildren reads the children from a head, and returns the rest. They must divide the range exactly.
func (s *Segment) cutChildren(head []byte) ([]byte, error) {
	if len(head) < FanIn*refSize {
		return nil, ErrMalformed
	}
	s.Children = make([]Ref, FanIn)
	for i := range s.Children {
		child, err := DecodeRef(head[i*refSize:][:refSize])
		if err != nil {
			return nil, err
		}
		s.Children[i] = child
	}
	first, last := s.Children[0], s.Children[FanIn-1]
	if !Adjacent(s.Children) || first.Level != s.Level-1 || s.Range != (Range{first.From, last.To}) {
		return nil, ErrMalformed
	}
	return head[FanIn*refSize:], nil
}

func (s *Segment) blocks() int { return len(s.places) / placeSize }

func (s *Segment) place(i int) place { return decodePlace(s.places[i*placeSize:]) }

// blockFor reads the block in which a fingerprint would be. It is empty if there is none.
func (s *Segment) blockFor(f fingerprint) ([]byte, error) {
	after := sort.Search(s.blocks(), func(i int) bool { return s.place(i).first > f })
	if after == 0 {
		return nil, nil
	}
	return s.read(s.place(after - 1).block)
}

// MayHave says for each child of a parent whether it may have one of some terms.
func (s *Segment) MayHave(terms [][]byte) (may [FanIn]bool, _ error) {
	h := newHasher(s.salt)
	for _, term := range terms {
		wanted := h.label(term).fingerprint()
		block, err := s.blockFor(wanted)
		if err != nil {
			return may, err
		}
		err = eachMark(block, func(m mark) {
			if m.fingerprint() == wanted {
				may[m.child()] = true
			}
		})
		if err != nil {
			return may, err
		}
	}
	return may, nil
}

// Find appends the transactions of a term in a range of a leaf to found, in ascending order.
func (s *Segment) Find(found []synod.SeqNo, term []byte, r Range) ([]synod.SeqNo, error) {
	wanted := newHasher(s.salt).label(term)
	block, err := s.blockFor(wanted.fingerprint())
	if err != nil {
		return nil, err
	}
	err = eachLabel(block, func(other label, steps []byte) {
		if other != wanted {
			return
		}
		for seqno := range seqnosIn(steps, s.From-1, r.Within(s.Range)) {
			found = append(found, seqno)
		}
	})
	return found, err
}

// Load returns all that a leaf has in a range, with labels for terms. See [Postings.Labelled].
func (s *Segment) Load(r Range) (*Postings, error) {
	all := &Postings{}
	for i := range s.blocks() {
		block, err := s.read(s.place(i).block)
		if err != nil {
			return nil, err
		}
		err = eachLabel(block, func(l label, steps []byte) {
			for seqno := range seqnosIn(steps, s.From-1, r.Within(s.Range)) {
				all.Add(l[:], seqno)
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// Verify reads the head and the blocks of a segment, but not its children.
func Verify(ref Ref, get Get) error {
	s, err := Open(Salt{}, ref, get)
	for i := 0; err == nil && i < s.blocks(); i++ {
		_, err = get(s.place(i).block)
	}
	return err
}
