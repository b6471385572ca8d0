package browse

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"synod"
	"synod/internal/store/ledger"
)

// indexesMax is how many networks have an index. The one that was not used for the longest time gives way.
const indexesMax = 4

// In writes, the value of a removal is NULL.
const schema = `
CREATE TABLE names (name TEXT PRIMARY KEY, first INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE keys (name TEXT, key BLOB, PRIMARY KEY (name, key)) WITHOUT ROWID;
CREATE TABLE writes (id INTEGER PRIMARY KEY, name TEXT NOT NULL, key BLOB NOT NULL, seqno INTEGER NOT NULL, value BLOB);
CREATE INDEX by_key ON writes (name, key, seqno);
CREATE INDEX by_time ON writes (name, seqno);`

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
	file     string
	service  string
	db       *sql.DB      // nil: there is no file
	views    []synod.TxID // the first entry of each view
	last     synod.TxID
	versions map[synod.SeqNo]Version

	history      []stretch   // oldest first
	historyBytes int64       // their sum
	prunedRow    int64       // ID of the last write before history
	since        synod.SeqNo // see Since

	doneBytes, totalBytes int64         // of the complete ledger files
	readBytes             int64         // of the files that were read
	readTime              time.Duration // for readBytes

	// These are historyBytesMax and ledger.Space, except in tests.
	historyMax int64
	space      func(dir string) (free, size int64, ok bool)
}

// New returns a store that keeps its files in dir, which it creates when needed. The caller closes the
// store. The binary registers the database driver "sqlite".
func New(dir string) *Store {
	s := &Store{}
	for i := range s.slots {
		s.slots[i] = slot{turn: make(chan struct{}, 1), index: Index{file: filepath.Join(dir, strconv.Itoa(i)+".db")}}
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
		if err := at.index.reset(ctx, service); err != nil {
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

func (x *Index) remove() (err error) {
	if x.db != nil {
		err = x.db.Close()
	}
	*x = Index{file: x.file}
	return errors.Join(err, os.RemoveAll(x.file))
}

// reset makes x an empty index of a service.
func (x *Index) reset(ctx context.Context, service string) error {
	err := errors.Join(x.remove(), os.MkdirAll(filepath.Dir(x.file), 0o700), os.WriteFile(x.file, nil, 0o600))
	if err != nil {
		return err
	}
	const options = "?_pragma=journal_mode(MEMORY)&_pragma=synchronous(OFF)&_pragma=temp_store(MEMORY)"
	if x.db, err = sql.Open("sqlite", "file:"+(&url.URL{Path: x.file}).EscapedPath()+options); err != nil {
		return err
	}
	x.db.SetMaxOpenConns(1)
	if _, err := x.db.ExecContext(ctx, schema); err != nil {
		return err
	}
	x.service, x.versions = service, map[synod.SeqNo]Version{}
	x.historyMax, x.space = historyBytesMax, ledger.Space
	return nil
}
