package recovery

import (
	"context"
	"runtime"
	"sync"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/store/ledger"
)

// segmentBytes is the number of bytes of the ledger that are read and prepared at once.
const segmentBytes = 1 << 20

// segment is a sequence of entries that are being prepared.
type segment[T any] struct {
	raw      [][]byte
	prepared []T
	err      error         // error of the first entry that is not prepared, or of reading
	done     chan struct{} // closed when the two fields above are set
}

// ahead reads the entries from..to of a log and passes them on in order. Other goroutines
// prepare the entries in advance, so that the receiver only does the work that depends on
// earlier entries. A few segments are in memory at a time. ahead returns the first error of
// reading, preparing or receiving, after all earlier entries were received. step names the work in
// reports of its progress.
func ahead[T any](ctx context.Context, step string, log *ledger.Log, from, to synod.SeqNo, prepare func(raw []byte) (T, error), take func([]T) error) error {
	ctx, stop := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer stop()
	workers := runtime.GOMAXPROCS(0)
	jobs, ordered := make(chan *segment[T], workers), make(chan *segment[T], workers)
	for range workers {
		// Goroutines: one reads segments, the others decode them, until the entries or the context end.
		// The caller waits.
		all.Go(func() {
			for s := range jobs {
				s.prepare(prepare)
			}
		})
	}
	all.Go(func() {
		defer close(ordered)
		defer close(jobs)
		for next := from; next <= to; {
			s := &segment[T]{done: make(chan struct{})}
			if s.raw, s.err = log.Read(next, to, segmentBytes); s.err != nil {
				s.raw = nil
			}
			select {
			case <-ctx.Done():
				return
			case ordered <- s:
			}
			if s.err != nil {
				close(s.done)
				return
			}
			next += synod.SeqNo(len(s.raw))
			jobs <- s
		}
	})
	began, status := time.Now(), progress.Status{Step: step, Total: int64(to - from + 1), Entries: true} //nolint:gosec // only shown
	for s := range ordered {
		<-s.done
		if err := take(s.prepared); err != nil {
			return err
		}
		if s.err != nil {
			return s.err
		}
		status.Done += int64(len(s.prepared))
		status.Left = progress.Estimate(status.Done, status.Total, time.Since(began))
		progress.Report(ctx, status)
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (s *segment[T]) prepare(prepare func([]byte) (T, error)) {
	defer close(s.done)
	s.prepared = make([]T, 0, len(s.raw))
	for _, b := range s.raw {
		p, err := prepare(b)
		if err != nil {
			s.err = err
			break
		}
		s.prepared = append(s.prepared, p)
	}
	s.raw = nil
}
