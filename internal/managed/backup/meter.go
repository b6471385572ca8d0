package backup

import (
	"io"
	"sync"

	"synod/internal/base/progress"
)

// tripsPerFile is how often a file travels: from a node, to the store, and back.
const tripsPerFile = 3

// trips counts each trip of a file as a part of its size, so that a meter advances during all of them. It
// is an io.Writer for the bytes that have traveled, and safe for concurrent use.
type trips struct {
	meter *progress.Meter
	size  int64

	mu    sync.Mutex
	moved int64 // guarded by mu
}

func (t *trips) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance(t.moved + int64(len(p)))
	return len(p), nil
}

// ended records that a number of trips is over. A file on this machine does not make the first.
func (t *trips) ended(count int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance(max(t.moved, count*t.size))
}

// advance counts no more than the file's size, although a store may read the file several times.
func (t *trips) advance(to int64) {
	to = min(to, tripsPerFile*t.size)
	t.meter.Add(to/tripsPerFile - t.moved/tripsPerFile)
	t.moved = to
}

// teeReaderAt writes to w what it reads.
type teeReaderAt struct {
	r io.ReaderAt
	w io.Writer
}

func (t teeReaderAt) ReadAt(p []byte, at int64) (int, error) {
	n, err := t.r.ReadAt(p, at)
	if _, failed := t.w.Write(p[:n]); failed != nil {
		return n, failed
	}
	return n, err
}

// metered counts the bytes that are written to it.
type metered struct{ *progress.Meter }

func (m metered) Write(p []byte) (int, error) {
	m.Add(int64(len(p)))
	return len(p), nil
}
