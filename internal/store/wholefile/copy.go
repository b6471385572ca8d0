package wholefile

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// CopyDir copies a directory with all directories below it. A missing directory counts as empty. Only
// the present user can read the copies. When CopyDir returns, they are on disk. The error wraps
// fs.ErrExist if a copy exists already.
func CopyDir(ctx context.Context, to, from string) error {
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(from)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		if err := ctx.Err(); err != nil {
			return err
		}
		source, target := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		switch {
		case e.IsDir():
			err = CopyDir(ctx, target, source)
		case e.Type().IsRegular():
			err = copyFile(target, source)
		}
		if err != nil {
			return err
		}
	}
	return syncDir(to)
}

// CopySome copies the wanted files of a directory, without directories, as CopyDir does. It returns their
// number.
func CopySome(ctx context.Context, to, from string, wanted func(name string) bool) (copied int, err error) {
	if err := os.MkdirAll(to, 0o700); err != nil {
		return 0, err
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return 0, err
	}
	for _, e := range entries {
		if err := ctx.Err(); err != nil {
			return copied, err
		}
		if !e.Type().IsRegular() || !wanted(e.Name()) {
			continue
		}
		if err := copyFile(filepath.Join(to, e.Name()), filepath.Join(from, e.Name())); err != nil {
			return copied, err
		}
		copied++
	}
	return copied, syncDir(to)
}

func copyFile(to, from string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := create(to, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.Copy(out, in); err == nil {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}
