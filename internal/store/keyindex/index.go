package keyindex

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"log/slog"
	"slices"
	"sync"

	"synod"
	"synod/internal/base/shortage"
	"synod/internal/store/ledger"
)

const (
	// recentMax is the number of entries that are written to disk together.
	recentMax = 1 << 15
	// unwrittenMax is the number of such sets that may wait for the disk before Add waits too.
	unwrittenMax = 8
)

// errClosed is the error of an Index after Close.
var errClosed = errors.New("the index is closed")

// Index is a list of transactions for each key. It is safe for concurrent use.
type Index struct {
	fs        ledger.FS
	dir       string
	log       *slog.Logger
	report    func(error)
	ended     chan struct{} // closed when err is set
	space     func(dir string) (free, size int64, ok bool)
	recentMax int // the constant with this name, except in tests

	merges  sync.WaitGroup
	reading sync.RWMutex // searches hold it to read, so that no file of theirs is closed; comes before mu

	mu      sync.Mutex
	changed sync.Cond         // runs, paused or err has changed
	mac     hash.Hash         // guarded by mu
	sum     [sha256.Size]byte // guarded by mu; room for the result of mac
	recent  []entry           // guarded by mu; in the order of Add; only appended to
	runs    []*run            // guarded by mu; oldest first, so levels never rise; copied for a change
	merging map[int]bool      // guarded by mu; by level
	paused  error             // guarded by mu; see Paused
	err     error             // guarded by mu; never changes once set
}

// New returns an empty Index. It makes its files in dir, but they have no name there. report receives the
// result of each attempt to write new entries.
func New(fs ledger.FS, dir string, log *slog.Logger, report func(error)) *Index {
	ix := &Index{
		fs: fs, dir: dir, log: log, report: report, ended: make(chan struct{}),
		space: ledger.Space, recentMax: recentMax, mac: hmac.New(sha256.New, randomKey()), merging: map[int]bool{},
	}
	ix.changed.L = &ix.mu
	return ix
}

func randomKey() []byte {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return key
}

// digestOf returns the digest of a key. Without the secret, nobody can search for two keys with the same
// digest. The caller holds mu.
func (ix *Index) digestOf(key []byte) digest {
	ix.mac.Reset()
	_, _ = ix.mac.Write(key) // never fails
	sum := ix.mac.Sum(ix.sum[:0])
	return digest{binary.BigEndian.Uint64(sum), binary.BigEndian.Uint64(sum[8:])}
}

// Add records that a transaction concerns a key. Sequence numbers must not fall. It waits only if the disk
// is far behind, and never for the end of a shortage: see Full.
func (ix *Index) Add(key []byte, seqno synod.SeqNo) {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if ix.err != nil {
		return
	}
	ix.recent = append(ix.recent, entry{ix.digestOf(key), seqno})
	if len(ix.recent) < ix.recentMax {
		return
	}
	ix.runs = append(slices.Clip(ix.runs), inMemory(ix.recent))
	ix.recent = make([]entry, 0, ix.recentMax)
	ix.startMerges()
	for ix.err == nil && ix.paused == nil && ix.isBehind() {
		ix.changed.Wait()
	}
}

// all returns the runs with all entries. The caller holds mu, and reading for as long as it uses them.
func (ix *Index) all() ([]*run, error) {
	if len(ix.recent) == 0 {
		return ix.runs, ix.err
	}
	return append(slices.Clip(ix.runs), inMemory(ix.recent)), ix.err
}

// Find returns the first limit transactions from..to that concern a key, in ascending order. It reads about
// one block of each run, and those with the result.
func (ix *Index) Find(key []byte, from, to synod.SeqNo, limit int) ([]synod.SeqNo, error) {
	ix.reading.RLock()
	defer ix.reading.RUnlock()
	ix.mu.Lock()
	wanted := ix.digestOf(key)
	runs, err := ix.all()
	ix.mu.Unlock()
	if err != nil {
		return nil, err
	}
	var found []synod.SeqNo
	for _, r := range runs {
		if len(found) >= limit || r.oldest > to {
			break
		}
		if r.newest < from {
			continue
		}
		err := r.each(entry{wanted, from}, func(seqno synod.SeqNo) bool {
			if seqno <= to && (len(found) == 0 || seqno > found[len(found)-1]) { // a transaction can add a key twice
				found = append(found, seqno)
			}
			return seqno < to && len(found) < limit
		})
		if err != nil {
			return nil, ix.fail(err)
		}
	}
	return found, nil
}

// Keys returns the number of keys. It reads the whole index.
func (ix *Index) Keys() (int, error) {
	ix.reading.RLock()
	defer ix.reading.RUnlock()
	ix.mu.Lock()
	runs, err := ix.all()
	ix.mu.Unlock()
	if err != nil {
		return 0, err
	}
	n, last := 0, digest{}
	err = inOrder(runs, func(e entry) error {
		if n == 0 || e.key != last {
			n, last = n+1, e.key
		}
		return nil
	})
	if err != nil {
		return 0, ix.fail(err)
	}
	return n, nil
}

// Err returns the reason why the index is no longer complete, or nil. It never recovers.
func (ix *Index) Err() error {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	return ix.err
}

// fail ends the index after a fault of its files. It returns the error that all calls have from now on.
// A shortage says nothing about the files, and fails only one call.
func (ix *Index) fail(cause error) error {
	if short := shortage.Cause(cause); short != nil {
		return fmt.Errorf("read the index: %w. Retry later", short)
	}
	if ix.end(fmt.Errorf("the index has lost a file: %w. Check the disk and restart the node, which builds the index again", cause)) {
		ix.log.LogAttrs(context.Background(), slog.LevelError, "an application index has failed", slog.String("err", ix.Err().Error()))
	}
	return ix.Err()
}

// end sets the error, and reports whether it is the first.
func (ix *Index) end(err error) bool {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if ix.err != nil {
		return false
	}
	ix.err = err
	close(ix.ended)
	ix.changed.Broadcast()
	return true
}

// Close releases the files.
func (ix *Index) Close() {
	ix.end(errClosed)
	ix.merges.Wait()
	ix.discard()
}

// discard releases the runs of an index that has ended.
func (ix *Index) discard() {
	ix.mu.Lock()
	runs := ix.runs
	ix.runs, ix.recent = nil, nil
	ix.mu.Unlock()
	ix.release(runs)
}

// release closes runs that no new search finds.
func (ix *Index) release(runs []*run) {
	if !slices.ContainsFunc(runs, func(r *run) bool { return r.file != nil }) {
		return
	}
	ix.reading.Lock()
	ix.reading.Unlock() //nolint:staticcheck // it waits for the searches that have begun earlier
	for _, r := range runs {
		r.close(ix.fs)
	}
}
