package indexing

import (
	"errors"
	"fmt"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/segment"
)

const (
	// firstWindow is the number of transactions that a walk reads first. Many searches need only one. Each further
	// read is four times as long, up to windowMax.
	firstWindow = 16
	windowMax   = 4096
	// readsMax is the number of reads, of about a megabyte each, that a window may need.
	readsMax = 8
)

// errImpatient is the error of a walk that has read transactions for as long as it may.
var errImpatient = errors.New("this node is reading")

// errOverrun is the error of a walk whose range is no longer above the horizon. The next one begins later.
var errOverrun = fmt.Errorf("%w: the horizon has moved", app.ErrNotYet)

// impatientError says what is left to read.
type impatientError struct{ left segment.Range }

func (e *impatientError) Error() string {
	return fmt.Sprintf("%s the transactions %d to %d", errImpatient, e.left.From, e.left.To)
}

func (e *impatientError) Unwrap() []error { return []error{errImpatient, app.ErrNotYet} }

// unrecorded visits a range from memory, and reads from the ledger what is not there.
func (w *walk) unrecorded(r segment.Range) error {
	if w.onlyRecorded && !r.Empty() {
		return errEnough
	}
	for !r.Empty() {
		part, ok, err := w.remembered(r)
		if !ok {
			part, err = w.read(r)
		}
		if err != nil {
			return err
		}
		_, r = w.around(part, r)
	}
	return nil
}

// remembered visits the next part of a range, and returns it. If memory lacks that part, it only returns false with it.
func (w *walk) remembered(r segment.Range) (part segment.Range, ok bool, err error) {
	next := r.From
	if w.descending {
		next = r.To
	}
	part, ok = w.ix.recent.use(next, func(p *piece) { err = w.visit(p.Within(r), inMemory{&p.postings}) })
	return part.Within(r), ok, err
}

// read visits the next part of a range from the ledger, and returns it.
func (w *walk) read(r segment.Range) (segment.Range, error) {
	if w.deadline.IsZero() {
		w.deadline = time.Now().Add(w.patience)
	} else if w.patience > 0 && time.Now().After(w.deadline) {
		return r, &impatientError{r}
	}
	select {
	case w.ix.scanning <- struct{}{}:
		defer func() { <-w.ix.scanning }()
	case <-w.ctx.Done():
		return r, w.ctx.Err()
	}
	hole, ok, err := w.remembered(r) // another walk may have read it meanwhile
	if ok {
		return hole, err
	}
	skipped := w.ix.cfg.Ledger.Skipped()
	p, err := w.readWindow(hole)
	if err != nil {
		return r, err
	}
	if !w.forgets {
		w.ix.recent.keep(p, skipped)
	}
	return p.Range, w.visit(p.Range, inMemory{&p.postings})
}

// readWindow reads the first transactions of a range, in the order of the walk. A window can reach into a file that
// is missing or damaged, although the walk would end before. So after a fault, it is made shorter.
func (w *walk) readWindow(r segment.Range) (*piece, error) {
	for {
		length := min(w.window, r.Len())
		window := segment.Range{From: r.From, To: r.From + length - 1}
		if w.descending {
			window = segment.Range{From: r.To - length + 1, To: r.To}
		}
		p, reads, err := w.readPiece(window)
		if err == nil && w.descending && p.To < window.To { // its transactions are too large
			w.window = min(p.Len(), length/2)
			continue
		}
		if err != nil && length > 1 && w.ctx.Err() == nil {
			w.window = length / 2
			continue
		}
		if reads == 1 { // otherwise the transactions are large
			w.window = min(4*w.window, windowMax)
		}
		return p, err
	}
}

// readPiece reads the beginning of a range: with one read of the ledger, or with a few if the walk descends and so needs the end.
func (w *walk) readPiece(r segment.Range) (p *piece, reads int, _ error) {
	ix := w.ix
	p = &piece{Range: segment.Range{From: r.From, To: r.From - 1}}
	for reads == 0 || w.descending && p.To < r.To && reads < readsMax && p.size() < ix.cfg.Memory/8 {
		if w.ctx.Err() != nil {
			return nil, reads, w.ctx.Err()
		}
		isCut := false // a megabyte of short keys needs far more memory
		last, err := ix.cfg.Ledger.Scan(p.To+1, r.To, ix.def.Private, ix.def.Reads, func(id synod.TxID, m kv.MapWrites) {
			isCut = isCut || id.SeqNo > p.To && p.size() >= ix.cfg.Memory/8
			if !isCut {
				p.To = id.SeqNo
				ix.extract(id, m, &p.postings)
			}
		})
		if r.From <= ix.cfg.Horizon() { // ask last, because it can move during the read
			err = errOverrun
		}
		if err != nil {
			return nil, reads, err
		}
		if !isCut {
			p.To = last
		}
		reads++
	}
	return p, reads, nil
}
