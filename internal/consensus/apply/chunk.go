package apply

import "synod"

// chunker decides where ledger chunks end (CCF: src/kv/ledger_chunker.h). A chunk ends at
// the first signature after a request, or after its entries have reached the threshold.
type chunker struct {
	threshold uint64 // bytes
	total     uint64 // bytes of the entries since the last chunk end
	lastEnd   synod.SeqNo
	forced    synod.SeqNo // newest request to end a chunk; done when a chunk ends there or later
	reported  synod.SeqNo // newest chunk end that commit has reported
	undo      []chunkStep // one step for each entry after the last commit, oldest first
}

// chunkStep is the chunker's state before an entry.
type chunkStep struct {
	seqno   synod.SeqNo
	total   uint64
	lastEnd synod.SeqNo
	forced  synod.SeqNo
}

// thresholdMax is the maximum threshold. A chunk ends only at the first signature after its
// threshold, and must stay below the 4 GiB that positions can express.
const thresholdMax = 2 << 30

// due reports whether the next signature ends the chunk.
func (c *chunker) due() bool { return c.total >= c.threshold || c.forced > c.lastEnd }

// added records an entry of size bytes, with its header. endsBefore and endsAfter are the
// values of its flags. force reports that it requests the end of a chunk.
func (c *chunker) added(seqno synod.SeqNo, size int, endsBefore, endsAfter, force bool) {
	c.undo = append(c.undo, chunkStep{seqno, c.total, c.lastEnd, c.forced})
	if endsBefore {
		c.total, c.lastEnd = 0, seqno-1
	}
	c.total += uint64(size) //nolint:gosec // a size is not negative
	if force {
		c.forced = seqno
	}
	if endsAfter {
		c.total, c.lastEnd = 0, seqno
	}
}

// commit drops the undo steps of the entries up to seqno. It reports whether a chunk has
// ended there that was not reported yet.
func (c *chunker) commit(seqno synod.SeqNo) bool {
	i := 0
	for i < len(c.undo) && c.undo[i].seqno <= seqno {
		i++
	}
	c.undo = append(c.undo[:0], c.undo[i:]...)
	// The newest end may be after seqno. Then the step after seqno has the previous end.
	end := c.lastEnd
	if len(c.undo) > 0 {
		end = c.undo[0].lastEnd
	}
	if end <= c.reported {
		return false
	}
	c.reported = end
	return true
}

// rollback undoes the entries after seqno.
func (c *chunker) rollback(seqno synod.SeqNo) {
	for n := len(c.undo); n > 0 && c.undo[n-1].seqno > seqno; n = len(c.undo) {
		s := c.undo[n-1]
		c.total, c.lastEnd, c.forced = s.total, s.lastEnd, s.forced
		c.undo = c.undo[:n-1]
	}
}
