package browse

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"synod"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// indexesMax is how many networks have an index. The one that was not used for the longest time gives way.
const indexesMax = 4

// Store has the indexes.
type Store struct {
	mu    sync.Mutex
	slots [indexesMax]slot
	uses  uint64 // guarded by mu
}

// slot is the place of one index.
type slot struct {
	wanted string // guarded by Store.mu: the service that asked for it last
	used   uint64 // guarded by Store.mu

	turn  chan struct{} // has a value while somebody uses index
	index Index
}

// Index has the writes to the public tables of one service.
type Index struct {
	dir      string
	service  string
	runs     []*run          // oldest first
	shown    map[int64]place // see locate
	views    []synod.TxID    // the first entry of each view
	last     synod.TxID
	versions map[synod.SeqNo]Version

	history      []stretch   // oldest first
	historyBytes int64       // their sum
	horizon      synod.SeqNo // the last entry before history
	since        synod.SeqNo // see Since
	pruned       synod.SeqNo // see Pruned

	doneBytes, totalBytes int64         // of the complete ledger files
	readBytes             int64         // of the files that were read
	readTime              time.Duration // for readBytes

	// These are historyBytesMax and ledger.Space, except in tests.
	historyMax int64
	space      func(dir string) (free, size int64, ok bool)
}

// New returns a store that keeps its files in dir, which it creates when needed. The caller closes the
// store.
func New(dir string) *Store {
	s := &Store{}
	for i := range s.slots {
		s.slots[i] = slot{turn: make(chan struct{}, 1), index: Index{dir: dir}}
	}
	return s
}

// With calls use with the index of a service, which is empty at first. Calls for one service take turns.
func (s *Store) With(ctx context.Context, service string, use func(*Index) error) error {
	at := s.slotOf(service)
	select {
	case at.turn <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-at.turn }()
	if at.index.service != service {
		if err := at.index.reset(service); err != nil {
			return fmt.Errorf("index of tables: %w", err)
		}
	}
	return use(&at.index)
}

func (s *Store) slotOf(service string) *slot {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := &s.slots[0]
	for i := range s.slots {
		if other := &s.slots[i]; other.wanted == service || at.wanted != service && other.used < at.used {
			at = other
		}
	}
	s.uses++
	at.wanted, at.used = service, s.uses
	return at
}

// Services returns those that have an index.
func (s *Store) Services() (services []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.slots {
		if s.slots[i].wanted != "" {
			services = append(services, s.slots[i].wanted)
		}
	}
	return services
}

// Discard removes the index of a service, if it has one.
func (s *Store) Discard(ctx context.Context, service string) (err error) {
	for i := range s.slots {
		at := &s.slots[i]
		select {
		case at.turn <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
		if at.index.service == service {
			err = errors.Join(err, at.index.remove())
		}
		s.mu.Lock()
		if at.wanted == service {
			at.wanted = ""
			at.used = 0
		}
		s.mu.Unlock()
		<-at.turn
	}
	return err
}

// Close removes the indexes.
func (s *Store) Close() (err error) {
	for i := range s.slots {
		at := &s.slots[i]
		at.turn <- struct{}{}
		err = errors.Join(err, at.index.remove())
		<-at.turn
	}
	return err
}

func (x *Index) remove() error {
	err := closeRuns(x.runs)
	*x = Index{dir: x.dir}
	return err
}

// reset makes x an empty index of a service.
func (x *Index) reset(service string) error {
	err := errors.Join(x.remove(), wholefile.MkdirAll(x.dir, 0o700), removeDatabases(x.dir))
	if err != nil {
		return err
	}
	x.service = service
	x.versions = map[synod.SeqNo]Version{}
	x.shown = map[int64]place{}
	x.historyMax = historyBytesMax
	x.space = ledger.Space
	return nil
}

// removeDatabases removes the indexes that releases up to 0.3.0 leave behind if they are killed.
func removeDatabases(dir string) (err error) {
	for i := range indexesMax {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, strconv.Itoa(i)+".db")))
	}
	return err
}
