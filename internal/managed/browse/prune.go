package browse

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

const (
	// historyBytesMax is the size of the last writes whose earlier values an index keeps, in bytes.
	historyBytesMax = 128 << 20
	// stretches is the number of steps in which history of that size goes.
	stretches = 32
	// rowOverhead is what a write counts in that size beside its table, key and value, in bytes.
	rowOverhead = 100

	// mergeWidth is the number of runs of one level that are merged into one of the next.
	mergeWidth = 32

	// smallBytes is the size up to which an index may use the reserve of the disk.
	smallBytes = 128 << 20
)

// stretch is a part of the ledger whose history goes at once.
type stretch struct {
	end   synod.SeqNo
	bytes int64 // of its writes, without those of governance
}

// remember adds the writes that were just indexed to the history, and moves the horizon.
func (x *Index) remember(s stretch) {
	if s.bytes == 0 {
		return
	}
	x.historyBytes += s.bytes
	if n := len(x.history) - 1; n >= 0 && x.history[n].bytes < x.historyMax/stretches {
		s.bytes, x.history = s.bytes+x.history[n].bytes, x.history[:n]
	}
	x.history = append(x.history, s)
	for x.historyBytes > x.historyMax && len(x.history) > 1 {
		x.horizon = x.history[0].end
		x.historyBytes -= x.history[0].bytes
		x.history = x.history[1:]
	}
}

// compact merges runs, so that there are few, and forgets the history before the horizon. Only a merge of all
// runs can forget. It waits until the index has doubled, so that its cost for each write stays constant.
func (x *Index) compact(ctx context.Context) error {
	if len(x.runs) > 1 && sizeOf(x.runs[1:]) > max(x.runs[0].size, x.historyMax) {
		p := &pruning{newest: newestAt{seqno: x.horizon}, since: x.since}
		err := x.merge(ctx, 0, len(x.runs), p.keeps)
		if err == nil {
			x.since = p.since
		}
		return err
	}
	// Levels never rise from older runs to newer ones. The first run stays out: only the merge above may let it grow.
	for from := 1; from+mergeWidth <= len(x.runs); from++ {
		if x.runs[from].level != x.runs[from+mergeWidth-1].level {
			continue
		}
		err := x.merge(ctx, from, from+mergeWidth, func(*record) bool { return true })
		if err != nil {
			return err
		}
		from = 0 // the new run may fill its own level
	}
	return nil
}

// merge replaces x.runs[from:to] by one run, which has the records that keep chooses. After an error, nothing has changed.
func (x *Index) merge(ctx context.Context, from, to int, keep func(*record) bool) error {
	old := x.runs[from:to]
	err := x.checkSpace(sizeOf(old))
	if err != nil {
		return err
	}
	merged, err := writeRun(x.dir, func(w *runWriter) error {
		return scan(ctx, old, nil, nil, func(c *cursor) (bool, error) {
			if !keep(&c.record) {
				return true, nil
			}
			value, err := c.value(whole)
			if err != nil {
				return false, err
			}
			return true, w.add(&c.record, value)
		})
	})
	if err != nil {
		return err
	}
	merged.lastID = old[len(old)-1].lastID
	merged.level = old[0].level + 1
	_ = closeRuns(old) // nothing in them is needed any more
	x.runs = slices.Replace(x.runs, from, to, merged)
	clear(x.shown)
	return nil
}

// pruning chooses the records that the states from the horizon on need. It sees all records of an index in order.
type pruning struct {
	name     []byte // the last key of kindName
	newest   newestAt
	replaced synod.SeqNo // the write that newest has found last
	since    synod.SeqNo // see Index.Since
}

func (p *pruning) keeps(r *record) bool {
	if r.key[0] == kindName {
		first := !bytes.Equal(r.key, p.name)
		p.name = append(p.name[:0], r.key...)
		return first
	}
	table, _ := splitKey(r.key)
	switch {
	case bytes.HasPrefix(table, []byte(tables.GovPrefix)): // the versions of the application come from these
		return true
	case r.key[0] == kindChanges: // they follow all writes, so since is final
		return r.seqno >= p.since
	case r.seqno > p.newest.seqno:
		return true
	case p.newest.finds(r):
		p.replaced = r.seqno
		if !r.removed {
			return true
		}
	}
	// A table that only grows never gets here, and loses nothing.
	p.since = max(p.since, p.replaced)
	return false
}

// reserve is what an index leaves free. The rest of the managed service needs the same disk.
var reserve = ledger.Reserve{Divisor: 10, BytesMax: 4 << 30}

// ErrFull means that an index lacks later transactions because the disk has no room for them.
var ErrFull = errors.New("the disk of the managed service is nearly full")

// checkSpace returns an error unless the disk has room for more bytes of the index.
func (x *Index) checkSpace(more int64) error {
	if sizeOf(x.runs) > smallBytes && !reserve.Allows(x.space, x.dir, more) {
		return fmt.Errorf("%w: its operator can make room, or you can download the ledger", ErrFull)
	}
	return nil
}
