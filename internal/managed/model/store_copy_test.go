package model

import (
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func copiesBeside(path string) []string {
	return testkit.Must(filepath.Glob(filepath.Join(filepath.Dir(path), "before-upgrade-*")))
}

// changeAs040 returns the store of 0.4.0, with a change that is only in its write-ahead log.
func changeAs040(t *testing.T, statement string) string {
	t.Helper()
	path := releasedStore(t, "0.4.0")
	db := testkit.Must(sql.Open("sqlite", path))
	t.Cleanup(func() { testkit.NoError(t, db.Close()) })
	testkit.Must(db.ExecContext(t.Context(), "PRAGMA journal_mode = WAL; "+statement))
	return path
}

func wantVersionOf040(t *testing.T, db *sql.DB) {
	t.Helper()
	version, err := versionOf(t.Context(), db, 6)
	if err != nil || version != 6 {
		t.Fatalf("got version %d, %v, want 6", version, err)
	}
}

func TestMigrationKeepsACopyForARollback(t *testing.T) {
	path := changeAs040(t, "CREATE TABLE latest (a)")
	now := newClock().now
	s := testkit.Must(OpenStore(t.Context(), path, now))
	testkit.NoError(t, s.Close())
	first := s.EarlierCopy()
	mode := testkit.Must(os.Stat(first)).Mode().Perm()
	if mode != 0o600 {
		t.Errorf("got mode %v, want 0600", mode)
	}
	db := testkit.Must(sql.Open("sqlite", first))
	wantVersionOf040(t, db)
	testkit.Must(db.ExecContext(t.Context(), "SELECT a FROM latest"))
	testkit.NoError(t, db.Close())

	s = testkit.Must(OpenStore(t.Context(), path, now))
	testkit.NoError(t, s.Close())
	if s.EarlierCopy() != "" || len(copiesBeside(path)) != 1 {
		t.Errorf("without a migration: got %v, want only the first copy", copiesBeside(path))
	}

	// A rollback, and a second upgrade at the same time of the clock.
	back := filepath.Join(filepath.Dir(path), "back.db")
	testkit.NoError(t, os.WriteFile(back, testkit.Must(os.ReadFile(first)), 0o600))
	testkit.NoError(t, os.Link(path+".key", back+".key"))
	s = testkit.Must(OpenStore(t.Context(), back, now))
	defer s.Close()
	testkit.Must(s.NetworkNamed(t.Context(), "bank"))
	testkit.Must(s.CheckAudit(t.Context(), nil))
	if len(copiesBeside(path)) != 2 {
		t.Errorf("got %v, want two copies", copiesBeside(path))
	}
}

func TestNoMigrationWithoutACopy(t *testing.T) {
	path := releasedStore(t, "0.4.0")
	db := testkit.Must(sql.Open("sqlite", path))
	defer db.Close()
	s := &Store{write: db, now: newClock().now}
	err := s.migrate(t.Context(), filepath.Join(t.TempDir(), "missing", "server.db"))
	if err == nil || !strings.Contains(err.Error(), "copy for a rollback") {
		t.Errorf("got %v, want an error about the copy", err)
	}
	wantVersionOf040(t, db)
}

func TestFailedMigrationLeavesNoCopy(t *testing.T) {
	path := changeAs040(t, "DROP INDEX operations_running")
	_, err := OpenStore(t.Context(), path, newClock().now)
	if err == nil || len(copiesBeside(path)) > 0 {
		t.Errorf("got %v and %v, want an error and no copy", err, copiesBeside(path))
	}
}
