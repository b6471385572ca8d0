package model

import (
	"context"
	"crypto/cipher"
	"database/sql"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Errors of the store.
var (
	// ErrNotFound means that the store does not have the requested record.
	ErrNotFound = errors.New("not in the store")
	// ErrOperationEnded means that an operation has ended and cannot change.
	ErrOperationEnded = errors.New("the operation has ended")
	// ErrDiskFull means that the disk is full. Nothing of the change was stored.
	ErrDiskFull = errors.New("the disk is full")
	// ErrNewerStore means that a newer release has written the store.
	ErrNewerStore = errors.New("the store was written by a newer release")
)

// readersMax bounds the concurrent reads of the store.
const readersMax = 4

// busyTimeout is how long a statement waits for the lock of another process.
const busyTimeout = 10 * time.Second

// Store keeps networks, operations, roles and the audit log in one SQLite file. Several goroutines
// may use it, and several processes: a command can change roles while the server is running.
type Store struct {
	write *sql.DB // one connection; each transaction takes the write lock at its start
	read  *sql.DB
	aead  cipher.AEAD
	now   func() time.Time
	// earlier is the path of the copy that OpenStore has made before a migration, or "".
	earlier string
	revoked string // the path of revokedDir

	watchers     Watchers
	observations observations
	documents    BoundedCalls[struct{}]
}

// OpenStore opens the store in the file at path, or creates it, and updates its tables to this
// release: see EarlierCopy. The key for secret columns is in the file path+".key". The caller must close the store.
//
// The binary registers the database driver "sqlite": it imports modernc.org/sqlite. This
// package does not, so that clients that use its types do not contain a database.
func OpenStore(ctx context.Context, path string, now func() time.Time) (*Store, error) {
	aead, err := openSeal(path + ".key")
	if err != nil {
		return nil, err
	}
	if err := keepPrivate(path); err != nil {
		return nil, fmt.Errorf("open store %s: %w", path, err)
	}
	pragmas := url.Values{"_pragma": {
		fmt.Sprintf("busy_timeout(%d)", busyTimeout.Milliseconds()), "journal_mode(WAL)", "synchronous(FULL)", "foreign_keys(1)",
	}}
	file := "file:" + (&url.URL{Path: path}).EscapedPath() + "?" + pragmas.Encode()
	s := &Store{aead: aead, now: now, revoked: filepath.Join(filepath.Dir(path), revokedDir)}
	if s.write, err = sql.Open("sqlite", file+"&_txlock=immediate"); err != nil {
		return nil, fmt.Errorf("open store %s: %w", path, err)
	}
	s.write.SetMaxOpenConns(1)
	if err := s.migrate(ctx, path); err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", path, err), s.write.Close())
	}
	// If a sync of an earlier process failed, its last changes may exist only in memory. The
	// checkpoint writes them to disk before new changes depend on them.
	if _, err := s.write.ExecContext(ctx, "PRAGMA wal_checkpoint(TRUNCATE)"); err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", path, err), s.write.Close())
	}
	err = s.revokeAgain(ctx)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", path, err), s.write.Close())
	}
	if s.read, err = sql.Open("sqlite", file+"&_pragma=query_only(1)"); err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", path, err), s.write.Close())
	}
	s.read.SetMaxOpenConns(readersMax)
	return s, nil
}

// Close ends all watches and closes the file.
func (s *Store) Close() error {
	s.watchers.Close()
	return errors.Join(s.read.Close(), s.write.Close())
}

// migrate runs the files of migrations/ that the store has not applied yet, in order. The
// transaction of each file also stores its number.
func (s *Store) migrate(ctx context.Context, path string) error {
	names, err := fs.Glob(migrations, "migrations/*.sql")
	if err != nil {
		return err
	}
	slices.Sort(names)
	version, err := versionOf(ctx, s.write, len(names))
	if err != nil {
		return err
	}
	if version > 0 && version < len(names) {
		err = s.keepCopy(ctx, filepath.Dir(path))
		if err != nil {
			return err
		}
	}
	for i := version; i < len(names); i++ {
		text, err := migrations.ReadFile(names[i])
		if err != nil {
			return err
		}
		err = s.change(ctx, func(tx *sql.Tx) error {
			if _, err := tx.ExecContext(ctx, string(text)); err != nil {
				return err
			}
			_, err := tx.ExecContext(ctx, fmt.Sprintf("PRAGMA user_version = %d", i+1))
			return err
		})
		if err != nil {
			return errors.Join(fmt.Errorf("%s: %w", names[i], err), s.dropCopyIfUnchanged(ctx, version))
		}
	}
	return nil
}

// change runs fn in a transaction, which holds the write lock from its start. After the commit it
// notifies the watchers of changes. The first transaction of a request also writes the request's
// audit entry.
func (s *Store) change(ctx context.Context, fn func(tx *sql.Tx) error, changes ...Change) error {
	return s.transact(ctx, durable, fn, changes)
}

// exec is change for one statement.
func (s *Store) exec(ctx context.Context, query string, args ...any) error {
	return s.change(ctx, func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, query, args...)
		return err
	})
}

// changeUnsynced does the same as change, but does not wait for the disk. It is only for counters and
// times that the server measures again, so that the workers of many networks do not delay requests. A power
// failure can lose the change, a crash of this process cannot. The next call of change writes it to disk.
func (s *Store) changeUnsynced(ctx context.Context, fn func(tx *sql.Tx) error, changes ...Change) error {
	return s.transact(ctx, lazy, fn, changes)
}

// Values of SQLite's setting synchronous for the next transactions.
const (
	durable = "PRAGMA synchronous = FULL"
	lazy    = "PRAGMA synchronous = NORMAL"
)

func (s *Store) transact(ctx context.Context, synchronous string, fn func(tx *sql.Tx) error, changes []Change) error {
	err := s.tryTransact(ctx, synchronous, fn, changes)
	if diskFull(err) {
		return fmt.Errorf("%w: %w", ErrDiskFull, err)
	}
	return err
}

func (s *Store) tryTransact(ctx context.Context, synchronous string, fn func(tx *sql.Tx) error, changes []Change) error {
	conn, err := s.write.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := conn.ExecContext(ctx, synchronous); err != nil {
		return err
	}
	tx, err := conn.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	err = fn(tx)
	pending, ok := ctx.Value(auditKey{}).(*PendingAudit)
	if ok = ok && !pending.Written; ok && err == nil {
		err = s.appendAudit(ctx, tx, pending.Entry)
		changes = append(changes, Change{Kind: ChangeAudit})
	}
	if err != nil {
		return errors.Join(err, tx.Rollback())
	}
	if err := tx.Commit(); err != nil {
		return err
	}
	if ok {
		pending.Written = true
	}
	s.watchers.Notify(changes...)
	return nil
}

// Querier has the common methods of a database and a transaction.
type Querier interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

// timeForm is the format of stored times. Their order as text is their order in time.
const timeForm = "2006-01-02T15:04:05.000000000Z"

// Scanner is a *sql.Row or *sql.Rows.
type Scanner interface{ Scan(into ...any) error }

// list runs a query and returns the result of scan for each row. what describes the action in
// errors.
func list[T any](ctx context.Context, s *Store, what string, scan func(Scanner) (T, error), query string, args ...any) ([]T, error) {
	all, err := RowsOf(ctx, s.read, scan, query, args...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", what, err)
	}
	return all, nil
}

// RowsOf returns what scan makes of each row of a query, which can be part of a transaction.
func RowsOf[T any](ctx context.Context, q Querier, scan func(Scanner) (T, error), query string, args ...any) ([]T, error) {
	rows, err := q.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var all []T
	for rows.Next() {
		one, err := scan(rows)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, rows.Err()
}

// orNotFound returns the result of scanning one row. The error is ErrNotFound if there was none.
func orNotFound[T any](one T, err error) (T, error) {
	if errors.Is(err, sql.ErrNoRows) {
		err = ErrNotFound
	}
	return one, err
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(timeForm)
}

func parseTime(s string) (time.Time, error) {
	if s == "" {
		return time.Time{}, nil
	}
	return time.Parse(timeForm, s)
}

// parseTimes parses each text into the time with the same index.
func parseTimes(texts []string, times ...*time.Time) error {
	for i, text := range texts {
		t, err := parseTime(text)
		if err != nil {
			return err
		}
		*times[i] = t
	}
	return nil
}

// isUnique reports whether err is the violation of a UNIQUE or PRIMARY KEY constraint.
func isUnique(err error) bool {
	return err != nil && strings.Contains(err.Error(), "UNIQUE constraint failed")
}

// diskFull reports whether err means that the disk is full.
func diskFull(err error) bool {
	const sqliteFull = 13 // SQLITE_FULL
	var e interface{ Code() int }
	return errors.As(err, &e) && e.Code() == sqliteFull
}
