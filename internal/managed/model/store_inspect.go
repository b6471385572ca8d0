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
// share. Unlike OpenStore, it leaves the file to the release that wrote it. isEarlier says that OpenStore would
// change it, so that its own release could no longer open it. The caller must close the store.
func InspectStore(ctx context.Context, path string) (s *Store, isEarlier bool, err error) {
	_, err = os.Stat(path + ".key") // openSeal would make a new one
	if err != nil {
		return nil, false, err
	}
	aead, err := openSeal(path + ".key")
	if err != nil {
		return nil, false, err
	}
	names, err := fs.Glob(migrations, "migrations/*.sql")
	if err != nil {
		return nil, false, err
	}
	query := url.Values{"mode": {"rw"}, "_pragma": {fmt.Sprintf("busy_timeout(%d)", busyTimeout.Milliseconds()), "query_only(1)"}}
	db, err := sql.Open("sqlite", "file:"+(&url.URL{Path: path}).EscapedPath()+"?"+query.Encode())
	if err != nil {
		return nil, false, fmt.Errorf("open store %s: %w", path, err)
	}
	version, err := versionOf(ctx, db, len(names))
	if err != nil {
		return nil, false, errors.Join(fmt.Errorf("open store %s: %w", path, err), db.Close())
	}
	return &Store{write: db, read: db, aead: aead}, version < len(names), nil
}

// versionOf returns the number of migrations that a store has had, which must not exceed known.
func versionOf(ctx context.Context, db *sql.DB, known int) (version int, err error) {
	err = db.QueryRowContext(ctx, "PRAGMA user_version").Scan(&version)
	if err == nil && version > known {
		err = fmt.Errorf("%w: its tables have version %d, this release knows %d", ErrNewerStore, version, known)
	}
	return version, err
}
