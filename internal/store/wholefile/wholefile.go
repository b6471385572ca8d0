package wholefile

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// suffix is the end of the names of files that are being written. A random text comes
// before it.
const suffix = ".tmp"

// Create writes a new file. The error wraps fs.ErrExist if the file exists. No other error leaves a file,
// but a crash can leave a part of it.
func Create(path string, content []byte, mode fs.FileMode) error {
	return CreateFunc(path, mode, with(content))
}

// CreateFunc is Create for content that fill writes.
func CreateFunc(path string, mode fs.FileMode, fill func(*os.File) error) error {
	err := fillNew(path, mode, fill)
	if err != nil {
		return err
	}
	err = SyncDir(parentOf(path))
	if err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// Write creates or replaces a file, with the given mode. After an error, the old file may
// already be replaced, but no temporary file is left.
func Write(path string, content []byte, mode fs.FileMode) error {
	return WriteFunc(path, mode, with(content))
}

// WriteFunc is Write for content that fill writes.
func WriteFunc(path string, mode fs.FileMode, fill func(*os.File) error) error {
	err := replace(path, mode, fill)
	if err != nil {
		return fmt.Errorf("write %s: %w", filepath.Base(path), err)
	}
	return nil
}

// WriteJSON is Write for a value as indented JSON, in a file that only the present user can read.
func WriteJSON(path string, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", filepath.Base(path), err)
	}
	return Write(path, append(text, '\n'), 0o600)
}

func with(content []byte) func(*os.File) error {
	return func(f *os.File) error {
		_, err := f.Write(content)
		return err
	}
}

// replace renames the file only after its sync, because the data of a failed sync cannot be recognised later.
func replace(path string, mode fs.FileMode, fill func(*os.File) error) error {
	tmp := path + "." + rand.Text()[:8] + suffix
	err := fillNew(tmp, mode, fill)
	if err != nil {
		return err
	}
	err = os.Rename(tmp, path)
	if err != nil {
		return errors.Join(err, os.Remove(tmp))
	}
	return SyncDir(parentOf(path))
}

// fillNew creates a file and syncs its content, but not its name. It removes the file after an error.
func fillNew(path string, mode fs.FileMode, fill func(*os.File) error) error {
	f, err := create(path, mode)
	if err != nil {
		return err
	}
	err = fill(f)
	if err == nil {
		err = f.Sync()
	}
	err = cmp.Or(err, f.Close())
	if err != nil {
		_ = os.Remove(path) // the first error says more
	}
	return err
}

// Read returns the content of a file, and makes sure that the content is on disk. This
// matters if another process ended before the file's name was on disk, or if a user has
// just copied the file. The error wraps fs.ErrNotExist if the file is missing.
func Read(path string) ([]byte, error) {
	content, err := os.ReadFile(path) //nolint:gosec // the caller names the file
	if err != nil {
		return nil, err
	}
	if err := errors.Join(syncFile(path), SyncDir(parentOf(path))); err != nil {
		return nil, fmt.Errorf("sync %s: %w", filepath.Base(path), err)
	}
	return content, nil
}

// unlessUnknown returns the error of a sync. It ignores errors of file systems that do not
// support this operation, such as some network file systems for directories, and of
// read-only ones.
func unlessUnknown(err error) error {
	if isUnsupported(err) || errors.Is(err, syscall.EROFS) {
		return nil
	}
	return err
}

func isUnsupported(err error) bool {
	return errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported)
}
