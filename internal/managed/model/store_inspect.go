package model

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
)

// InspectStore opens an existing store only to read its networks and its audit log, whose tables all releases
// share. Unlike OpenStore, it leaves the file to the release that wrote it. The caller must close the store.
func InspectStore(ctx context.Context, path string) (*Store, error) {
	_, err := os.Stat(path + ".key") // openSeal would make a new one
	if err != nil {
		return nil, err
	}
	aead, err := openSeal(path + ".key")
	if err != nil {
		return nil, err
	}
	names, err := fs.Glob(migrations, "migrations/*.sql")
	if err != nil {
		return nil, err
	}
	query := url.Values{"mode": {"rw"}, "_pragma": {fmt.Sprintf("busy_timeout(%d)", busyTimeout.Milliseconds()), "query_only(1)"}}
	db, err := sql.Open("sqlite", "file:"+(&url.URL{Path: path}).EscapedPath()+"?"+query.Encode())
	if err != nil {
		return nil, fmt.Errorf("open store %s: %w", path, err)
	}
	_, err = versionOf(ctx, db, len(names))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", path, err), db.Close())
	}
	return &Store{write: db, read: db, aead: aead}, nil
}

// versionOf returns the number of migrations that a store has had, which must not exceed known.
func versionOf(ctx context.Context, db *sql.DB, known int) (version int, err error) {
	err = db.QueryRowContext(ctx, "PRAGMA user_version").Scan(&version)
	if err == nil && version > known {
		err = fmt.Errorf("%w: its tables have version %d, this release knows %d", ErrNewerStore, version, known)
	}
	return version, err
}

// IsEarlierStore reports whether OpenStore would update the tables of an existing store.
func IsEarlierStore(ctx context.Context, path string) (bool, error) {
	names, err := fs.Glob(migrations, "migrations/*.sql")
	if err != nil {
		return false, err
	}
	s, err := InspectStore(ctx, path)
	if err != nil {
		return false, err
	}
	defer s.Close()
	version, err := versionOf(ctx, s.read, len(names))
	return version < len(names), err
}
