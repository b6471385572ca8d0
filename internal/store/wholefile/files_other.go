//go:build !windows

package wholefile

import (
	"errors"
	"io/fs"
	"os"

	"synod/internal/store/hostfile"
)

func create(path string, mode fs.FileMode) (*os.File, error) {
	err := hostfile.CheckDir(parentOf(path))
	if errors.Is(err, hostfile.ErrRefused) {
		return nil, err
	}
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, mode) //nolint:gosec // the caller names the file
}

func syncFile(path string) error {
	f, err := os.Open(path) //nolint:gosec // the caller names the file
	if err != nil {
		return err
	}
	return errors.Join(unlessUnknown(f.Sync()), f.Close())
}

// SyncDir syncs the names in a directory.
func SyncDir(dir string) error {
	f, err := hostfile.OpenDir(dir)
	if errors.Is(err, fs.ErrPermission) {
		return nil // the directory allows new files, but not to read its names
	}
	if err != nil {
		return err
	}
	return errors.Join(unlessUnknown(f.Sync()), f.Close())
}
