package wholefile

import (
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

// Create creates a file for writing. The error wraps fs.ErrExist if the file exists. If mode
// has no rights for others, only the present user can open the file, on Windows too.
func Create(path string, mode fs.FileMode) (*os.File, error) { return create(path, mode) }

// Write creates or replaces a file, with the given mode. After an error, the old file may
// already be replaced, but no temporary file is left.
func Write(path string, content []byte, mode fs.FileMode) error {
	if err := write(path, content, mode); err != nil {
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

func write(path string, content []byte, mode fs.FileMode) error {
	tmp := path + "." + rand.Text()[:8] + suffix
	f, err := create(tmp, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err == nil {
		// Do not rename the file before the sync, because the data of a failed sync cannot
		// be recognised later.
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(tmp, path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(tmp))
	}
	return syncDir(filepath.Dir(path))
}

// Read returns the content of a file, and makes sure that the content is on disk. This
// matters if another process ended before the file's name was on disk, or if a user has
// just copied the file. The error wraps fs.ErrNotExist if the file is missing.
func Read(path string) ([]byte, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(syncFile(path), syncDir(filepath.Dir(path))); err != nil {
		return nil, fmt.Errorf("sync %s: %w", filepath.Base(path), err)
	}
	return content, nil
}

// unlessUnknown returns the error of a sync. It ignores errors of file systems that do not
// support this operation, such as some network file systems for directories, and of
// read-only ones.
func unlessUnknown(err error) error {
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENOTSUP) || errors.Is(err, syscall.EROFS) {
		return nil
	}
	return err
}
