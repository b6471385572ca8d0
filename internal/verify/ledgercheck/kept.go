package ledgercheck

import (
	"cmp"
	"math/bits"
	"slices"

	"synod"
)

// mark is the number of kept entries up to one, from where the first run began.
type mark struct {
	SeqNo synod.SeqNo `json:"seqno"`
	Kept  uint64      `json:"kept"`
}

// keptSet knows which entries of a run are kept. The service records a count up to years after the entry that it is
// for, and that can be any entry. So the set has a bit for each.
type keptSet struct {
	earlier []mark // of a checkpoint; the run begins after the last one
	blocks  []*keptBlock
	added   uint64
	total   uint64
}

const (
	wordBits  = 64
	blockBits = 64 * wordBits
)

type keptBlock struct {
	before uint64 // kept entries
	words  [blockBits / wordBits]uint64
}

func newKeptSet(earlier []mark) keptSet {
	return keptSet{earlier: earlier, total: earlier[len(earlier)-1].Kept}
}

// add takes the next entry.
func (s *keptSet) add(kept bool) {
	at := s.added % blockBits
	if at == 0 {
		s.blocks = append(s.blocks, &keptBlock{before: s.total})
	}
	s.added++
	if kept {
		s.blocks[len(s.blocks)-1].words[at/wordBits] |= 1 << (at % wordBits)
		s.total++
	}
}

// locate returns the block and the bit of an entry. The block is nil unless the run has added that entry.
func (s *keptSet) locate(seqno synod.SeqNo) (*keptBlock, uint64) {
	after := s.earlier[len(s.earlier)-1].SeqNo
	if seqno <= after || uint64(seqno-after) > s.added {
		return nil, 0
	}
	i := uint64(seqno - after - 1)
	return s.blocks[i/blockBits], i % blockBits
}

// has reports whether the run has added an entry as a kept one.
func (s *keptSet) has(seqno synod.SeqNo) bool {
	block, at := s.locate(seqno)
	return block != nil && block.words[at/wordBits]>>(at%wordBits)&1 == 1
}

// upTo counts the kept entries up to one. Before the run's first entry, it knows only the marks.
func (s *keptSet) upTo(seqno synod.SeqNo) (count uint64, known bool) {
	block, at := s.locate(seqno)
	if block == nil {
		i, found := slices.BinarySearchFunc(s.earlier, seqno, func(m mark, seqno synod.SeqNo) int { return cmp.Compare(m.SeqNo, seqno) })
		if !found {
			return 0, false
		}
		return s.earlier[i].Kept, true
	}
	ones := bits.OnesCount64(block.words[at/wordBits] << (wordBits - 1 - at%wordBits))
	for _, word := range block.words[:at/wordBits] {
		ones += bits.OnesCount64(word)
	}
	return block.before + uint64(ones), true //nolint:gosec // not negative
}
