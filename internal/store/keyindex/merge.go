package keyindex

import (
	"fmt"
	"slices"

	"synod/internal/base/shortage"
	"synod/internal/store/ledger"
)

// fanIn is the number of files that are merged at once. A search reads fewer than this of each level.
const fanIn = 8

// reserve is what an index leaves free for the ledger.
var reserve = ledger.Reserve{Divisor: 20, BytesMax: 1 << 30}

// roomEvery is the number of entries, about 800 kB, after which a merge asks for the free space again.
// The ledger and other merges write meanwhile.
const roomEvery = 64 * blockEntries

var errNoRoom = fmt.Errorf("%w, and the ledger needs the rest", shortage.ErrDisk)

// room returns errNoRoom unless the disk can spare the bytes of more entries.
func (ix *Index) room(entries int) error {
	if !reserve.Allows(ix.space, ix.dir, int64(entries/blockEntries+1)*blockSize) {
		return errNoRoom
	}
	return nil
}

// startMerges starts a merge for each level that has enough runs. Levels do not wait for each other, because
// the highest can take minutes. The caller holds mu.
func (ix *Index) startMerges() {
	for i, r := range ix.runs {
		n := fanIn
		if r.level == 0 {
			n = 1
		}
		if ix.err != nil || ix.merging[r.level] || i+n > len(ix.runs) || ix.runs[i+n-1].level != r.level {
			continue
		}
		ix.merging[r.level] = true
		inputs := ix.runs[i : i+n]
		// Goroutine: ends with the merge, or at the next block after Close, which waits.
		ix.merges.Go(func() { ix.replace(inputs) })
	}
}

// replace replaces the oldest runs of a level by one of the next.
func (ix *Index) replace(inputs []*run) {
	merged, err := ix.merge(inputs)
	for inputs[0].level == 0 && ix.pauseFor(err) {
		merged, err = ix.merge(inputs)
	}
	// Without a merge of files, searches only read more. The next new file starts it again.
	if err != nil && shortage.Cause(err) == nil {
		_ = ix.fail(err) // later calls report it
		ix.discard()
	}
	ix.mu.Lock()
	ix.merging[inputs[0].level] = false
	if err != nil || ix.err != nil {
		ix.mu.Unlock()
		if merged != nil {
			merged.close(ix.fs)
		}
		return
	}
	i := slices.Index(ix.runs, inputs[0])
	ix.runs = slices.Concat(ix.runs[:i], []*run{merged}, ix.runs[i+len(inputs):])
	ix.startMerges()
	ix.changed.Broadcast()
	ix.mu.Unlock()
	ix.release(inputs)
}

// merge returns a run with the entries of some others. After an error it leaves no file, and each attempt has a
// new key, so no nonce is used twice.
func (ix *Index) merge(inputs []*run) (*run, error) {
	merged := &run{level: inputs[0].level + 1, oldest: inputs[0].oldest, newest: inputs[len(inputs)-1].newest}
	if err := ix.fill(merged, inputs); err != nil {
		merged.close(ix.fs)
		return nil, err
	}
	return merged, nil
}

// fill writes the entries of some runs to a new one.
func (ix *Index) fill(merged *run, inputs []*run) error {
	total := 0
	for _, r := range inputs {
		total += r.count + len(r.unsorted)
	}
	if err := ix.room(total); err != nil {
		return err
	}
	if err := merged.create(ix.fs, ix.dir); err != nil {
		return err
	}
	var buf buffer
	block := buf.entries[:0]
	err := inOrder(inputs, func(e entry) error {
		if len(block) == blockEntries {
			err := ix.Err()
			if err == nil && merged.count%roomEvery == 0 {
				err = ix.room(total - merged.count)
			}
			if err != nil {
				return err
			}
			if err := merged.write(block, &buf); err != nil {
				return err
			}
			block = block[:0]
		}
		block = append(block, e)
		return nil
	})
	if err != nil {
		return err
	}
	return merged.write(block, &buf)
}

// cursor reads a run in order.
type cursor struct {
	run   *run
	rest  []entry // of the present block; empty at the end of the run
	block int     // the next one
	buf   buffer
}

// refill reads the next block, if the present one is used up.
func (c *cursor) refill() (err error) {
	if len(c.rest) == 0 && c.block < len(c.run.firsts) {
		c.rest, err = c.run.read(c.block, &c.buf)
		c.block++
	}
	return err
}

// inOrder visits all entries of some runs in ascending order, until the first error.
func inOrder(runs []*run, visit func(entry) error) error {
	cursors := make([]*cursor, len(runs))
	for i, r := range runs {
		c := &cursor{run: r, rest: slices.Clone(r.unsorted)}
		slices.SortFunc(c.rest, compare)
		if err := c.refill(); err != nil {
			return err
		}
		cursors[i] = c
	}
	for {
		var least *cursor
		for _, c := range cursors {
			if len(c.rest) > 0 && (least == nil || compare(c.rest[0], least.rest[0]) < 0) {
				least = c
			}
		}
		if least == nil {
			return nil
		}
		if err := visit(least.rest[0]); err != nil {
			return err
		}
		least.rest = least.rest[1:]
		if err := least.refill(); err != nil {
			return err
		}
	}
}
