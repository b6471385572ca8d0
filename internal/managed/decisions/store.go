package decisions

import (
	"context"
	"database/sql"
	_ "embed" // schema.sql
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"sync"

	"synod/internal/managed/model"
)

//go:embed schema.sql
var schema string

// version is the version of the tables. With an unknown one, the file is made again from the ledgers.
const version = 3

// busyTimeout is how long a statement waits for another one, in milliseconds.
const busyTimeout = 10_000

// Store is the index of all networks.
type Store struct {
	write *sql.DB // one connection
	read  *sql.DB

	mu   sync.Mutex
	seen map[string]string        // guarded by mu: the ledger files at the last update, by network
	busy map[string]chan struct{} // guarded by mu: full during an update, by network
}

// Open opens the index in a file, or creates it. The caller closes it. A file that it cannot use is
// deleted, because the ledgers have its content. The binary registers the database driver "sqlite".
func Open(ctx context.Context, path string, log *slog.Logger) (*Store, error) {
	s, err := open(ctx, path)
	if err == nil {
		return s, nil
	}
	log.WarnContext(ctx, "the index of proposals is made again from the ledgers", "file", path, "err", err.Error())
	for _, suffix := range []string{"", "-wal", "-shm"} {
		if err := os.Remove(path + suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("index of proposals: %w", err)
		}
	}
	return open(ctx, path)
}

func open(ctx context.Context, path string) (*Store, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600) //nolint:gosec // a file in the server's own directories; SQLite would let everybody read it
	if err != nil {
		return nil, fmt.Errorf("index of proposals: %w", err)
	}
	if err := f.Close(); err != nil {
		return nil, fmt.Errorf("index of proposals: %w", err)
	}
	file := "file:" + (&url.URL{Path: path}).EscapedPath() + "?" + url.Values{"_pragma": {
		fmt.Sprintf("busy_timeout(%d)", busyTimeout), "journal_mode(WAL)", "synchronous(NORMAL)",
	}}.Encode()
	s := &Store{seen: map[string]string{}, busy: map[string]chan struct{}{}}
	if s.write, err = sql.Open("sqlite", file+"&_txlock=immediate"); err != nil {
		return nil, fmt.Errorf("index of proposals: %w", err)
	}
	s.write.SetMaxOpenConns(1)
	if err := prepare(ctx, s.write); err != nil {
		return nil, errors.Join(fmt.Errorf("index of proposals: %w", err), s.write.Close())
	}
	if s.read, err = sql.Open("sqlite", file+"&_pragma=query_only(1)"); err != nil {
		return nil, errors.Join(fmt.Errorf("index of proposals: %w", err), s.write.Close())
	}
	s.read.SetMaxOpenConns(readersMax)
	return s, nil
}

// readersMax bounds the concurrent reads.
const readersMax = 4

func prepare(ctx context.Context, db *sql.DB) error {
	var found int
	if err := db.QueryRowContext(ctx, "PRAGMA user_version").Scan(&found); err != nil {
		return err
	}
	if found == version {
		return nil
	}
	if found == 1 { // kept, because the ledger of a paused network may be out of reach
		_, err := db.ExecContext(ctx, "BEGIN; ALTER TABLE proposals ADD COLUMN reason_title TEXT NOT NULL DEFAULT ''; PRAGMA user_version = 2; COMMIT;")
		if err != nil {
			return err
		}
	}
	if found == 1 || found == 2 {
		return migrateToVersion3(ctx, db)
	}
	if found != 0 {
		return fmt.Errorf("its tables have version %d, this release uses %d", found, version)
	}
	_, err := db.ExecContext(ctx, schema+fmt.Sprintf("PRAGMA user_version = %d;", version))
	return err
}

// Close closes the file.
func (s *Store) Close() error { return errors.Join(s.read.Close(), s.write.Close()) }

// Keep removes the networks that are not among the keys.
func (s *Store) Keep(ctx context.Context, keys map[string]bool) error {
	stored, err := model.RowsOf(ctx, s.read, column[string], "SELECT key FROM networks")
	if err != nil {
		return err
	}
	for _, key := range slices.DeleteFunc(stored, func(key string) bool { return keys[key] }) {
		if err := s.forget(ctx, key); err != nil {
			return err
		}
	}
	return nil
}

// forget removes what is known of a network.
func (s *Store) forget(ctx context.Context, key string) error {
	s.mu.Lock()
	delete(s.seen, key)
	s.mu.Unlock()
	_, err := s.write.ExecContext(ctx, "DELETE FROM networks WHERE key = ?", key) // the other tables follow
	return err
}
