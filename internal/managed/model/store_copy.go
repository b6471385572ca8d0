package model

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"synod/internal/store/wholefile"
)

// EarlierCopy returns the path of the copy that OpenStore has made before it updated the tables, or "" if it
// has updated none. An earlier release refuses the updated store, so a rollback needs the copy.
func (s *Store) EarlierCopy() string { return s.earlier }

// keepCopy writes one consistent state of the store into a new file of a directory.
func (s *Store) keepCopy(ctx context.Context, dir string) error {
	// The random part keeps an earlier copy even if the clock repeats itself.
	name := fmt.Sprintf("before-upgrade-%s-%s.db", s.now().UTC().Format("20060102T150405Z"), rand.Text()[:8])
	path, err := filepath.Abs(filepath.Join(dir, name)) // SQLite could take a relative one for a URI
	if err != nil {
		return err
	}
	err = wholefile.WriteFunc(path, 0o600, func(f *os.File) error {
		_, err := s.write.ExecContext(ctx, "VACUUM INTO ?", f.Name())
		return err
	})
	if err != nil {
		return fmt.Errorf("it stays at its earlier release until a copy for a rollback can be written, so check the space and the permissions of %s: %w", dir, err)
	}
	s.earlier = path
	return nil
}

// dropCopyIfUnchanged is for a migration that has failed. A server that is started again and again would
// otherwise fill its disk with copies.
func (s *Store) dropCopyIfUnchanged(ctx context.Context, copied int) error {
	_, err := versionOf(ctx, s.write, copied)
	if s.earlier == "" || errors.Is(err, ErrNewerStore) { // one of several migrations has succeeded
		return nil
	}
	if err != nil {
		return err
	}
	return os.Remove(s.earlier)
}
