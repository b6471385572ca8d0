package ledger

import (
	"fmt"
	"slices"
	"strings"

	"synod"
)

// Gap is a range of entries that no file has.
type Gap struct{ First, Last synod.SeqNo }

// Gaps are the gaps of a ledger, in order.
type Gaps []Gap

// gapsShown bounds the ranges in a message.
const gapsShown = 20

// String returns the ranges for a message, such as "12 to 20, 31 to 59".
func (gaps Gaps) String() string {
	var ranges []string
	for _, g := range gaps[:min(len(gaps), gapsShown)] {
		ranges = append(ranges, fmt.Sprintf("%d to %d", g.First, g.Last))
	}
	if len(gaps) > gapsShown {
		ranges = append(ranges, fmt.Sprintf("and %d more ranges", len(gaps)-gapsShown))
	}
	return strings.Join(ranges, ", ")
}

// Gaps returns the entries from an entry on that the log lacks, although it has later ones.
func (l *Log) Gaps(from synod.SeqNo) (gaps Gaps) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, c := range l.chunks {
		if c.start > from {
			gaps = append(gaps, Gap{from, c.start - 1})
		}
		from = max(from, c.end+1)
	}
	return gaps
}

// missingBefore describes the gap between an entry and a later chunk.
func missingBefore(c *chunk, last synod.SeqNo) string {
	return fmt.Sprintf("entries %d to %d are missing before this ledger chunk", last+1, c.start-1)
}

// GapAround returns the gap with an entry that the log lacks.
func (l *Log) GapAround(seqno synod.SeqNo) Gap {
	l.mu.RLock()
	defer l.mu.RUnlock()
	gap := Gap{1, seqno}
	i, found := slices.BinarySearchFunc(l.chunks, seqno, holds)
	if found {
		return Gap{seqno, seqno} // the entry has arrived meanwhile
	}
	if i > 0 {
		gap.First = l.chunks[i-1].end + 1
	}
	if i < len(l.chunks) {
		gap.Last = l.chunks[i].start - 1
	}
	return gap
}
