package browse

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"synod"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/follow"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

// tailBytes is the size below which the entries from a node count as the end of the ledger, in bytes. A busy
// service always has some more.
const tailBytes = 256 << 10

// Tail returns committed entries from a sequence number on, in the format of an incomplete ledger file.
type Tail func(ctx context.Context, since synod.SeqNo) ([]byte, error)

// Update reads what is new in a ledger: complete files, and then the tail. It asks for no further file after
// the time until, and then reports that there is more. After an error, the index is still valid.
func (x *Index) Update(ctx context.Context, files []nodefiles.File, tail Tail, until time.Time) (more bool, err error) {
	defer x.count(files)
	if first, _ := x.Range(); follow.BeginsBefore(files, first.SeqNo) {
		if err := x.reset(x.service); err != nil {
			return false, err
		}
	}
	b := &batch{} // one for all files, so that its memory is allocated once
	more, err = x.readFiles(ctx, b, follow.Committed(files), until)
	if more || err != nil {
		return more, err
	}
	return x.readTail(ctx, b, tail, until)
}

// readFiles reads the complete files that continue the index. While it indexes one, a node sends the next.
func (x *Index) readFiles(ctx context.Context, b *batch, files []nodefiles.File, until time.Time) (more bool, err error) {
	fetcher := &fetcher{}
	defer fetcher.stop()
	next := 0 // index of the file after f
	for f, name := range follow.Files(files, x.next) {
		if name.Pruned >= x.next() {
			x.pruned = max(x.pruned, name.Pruned)
		}
		if name.Start < x.next() { // the tail has brought the beginning of this file
			err := x.add(ctx, b, restOf(ctx, f, x.next()))
			if err != nil {
				return false, err
			}
			continue
		}
		began := time.Now()
		file, err := fetcher.open(ctx, f)
		if err != nil {
			return false, err
		}
		late := time.Now().After(until)
		next += slices.IndexFunc(files[next:], func(other nodefiles.File) bool { return other.Name == f.Name }) + 1
		if !late && next < len(files) {
			fetcher.begin(ctx, files[next])
		}
		err = errors.Join(x.add(ctx, b, follow.EntriesInPlace(file, f.SizeBytes, name, x.next())), file.Close())
		if err != nil {
			return false, err
		}
		x.readBytes += f.SizeBytes
		x.readTime += time.Since(began)
		if late {
			return true, nil
		}
	}
	return false, nil
}

// restOf yields the entries of a complete file from next on, and fetches no others.
func restOf(ctx context.Context, f nodefiles.File, next synod.SeqNo) iter.Seq2[*ledger.Entry, error] {
	name, _ := ledger.ParseName(f.Name)
	rest := ledger.Excerpt{Before: name.End + 1, Count: int(name.End - next + 1)} //nolint:gosec // follow.Files leaves out files that end before next
	return func(yield func(*ledger.Entry, error) bool) {
		for e, err := range f.Excerpt(ctx, rest) {
			if err == nil && e.TxID.SeqNo < next {
				err = fmt.Errorf("%s ends before its name says", f.Name)
			}
			if !yield(e.Entry, err) {
				return
			}
		}
	}
}

// count notes for Progress how much of the files is in the index.
func (x *Index) count(files []nodefiles.File) {
	x.doneBytes = 0
	x.totalBytes = 0
	for _, f := range files {
		if name, _ := ledger.ParseName(f.Name); name.Committed && !name.Recovery {
			x.totalBytes += f.SizeBytes
			if name.End <= x.last.SeqNo {
				x.doneBytes += f.SizeBytes
			}
		}
	}
}

// next returns the entry that the index needs, or 0 if it is empty.
func (x *Index) next() synod.SeqNo {
	if x.last.SeqNo == 0 {
		return 0
	}
	return x.last.SeqNo + 1
}

// readTail reads the entries after the complete files. A short response usually means the end of the
// ledger, but a node also stops before a very large entry. So only two in a row count as the end.
func (x *Index) readTail(ctx context.Context, b *batch, tail Tail, until time.Time) (more bool, err error) {
	previousShort := false
	for {
		next := x.last.SeqNo + 1
		entries, err := tail(ctx, next)
		if err != nil {
			return false, err
		}
		err = x.add(ctx, b, follow.EntriesInPlace(bytes.NewReader(entries), int64(len(entries)), ledger.Name{Start: next}, x.next()))
		if err != nil {
			return false, err
		}
		empty := x.last.SeqNo < next
		short := len(entries) < tailBytes
		if empty || (short && previousShort) {
			return false, nil
		}
		if !short && time.Now().After(until) {
			return true, nil
		}
		previousShort = short
	}
}

// add adds all new entries of a file, or none.
func (x *Index) add(ctx context.Context, b *batch, entries iter.Seq2[*ledger.Entry, error]) error {
	err := x.compact(context.WithoutCancel(ctx)) // the next caller would have to begin the same work again
	if err == nil {
		err = x.checkSpace(0)
	}
	if err != nil {
		return err
	}
	b.clear()
	b.lastID = x.lastID()
	b.historyBytes = 0
	added := addition{dir: x.dir, batch: b, last: x.last, views: x.views}
	err = added.read(entries)
	if err != nil {
		return errors.Join(err, closeRuns(added.runs))
	}
	x.runs = append(x.runs, added.runs...)
	x.last = added.last
	x.views = added.views
	x.remember(stretch{end: x.last.SeqNo, bytes: b.historyBytes})
	return nil
}

// lastID returns the ID of the last write, or 0.
func (x *Index) lastID() int64 {
	if len(x.runs) == 0 {
		return 0
	}
	return x.runs[len(x.runs)-1].lastID
}

// addition is what one file adds to an index.
type addition struct {
	dir   string
	batch *batch
	runs  []*run
	last  synod.TxID
	views []synod.TxID
}

func (a *addition) read(entries iter.Seq2[*ledger.Entry, error]) error {
	for e, err := range entries {
		if err != nil {
			return err
		}
		if e.TxID.View != a.last.View {
			a.views = append(a.views, e.TxID)
		}
		a.last = e.TxID
		if e.IsSignature() {
			continue
		}
		maps, err := kv.DecodeDomain(e.PublicMaps, true)
		if err != nil {
			return fmt.Errorf("entry %s: %w", e.TxID, err)
		}
		a.batch.entry(e.TxID.SeqNo, maps)
		if a.batch.size >= batchBytesMax {
			err = a.flush()
		}
		if err != nil {
			return err
		}
	}
	return a.flush()
}

func (a *addition) flush() error {
	if a.batch.size == 0 {
		return nil
	}
	r, err := a.batch.write(a.dir)
	if err != nil {
		return err
	}
	a.runs = append(a.runs, r)
	return nil
}
