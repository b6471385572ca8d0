package wholefile

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"

	"synod/internal/base/progress"
)

// Source is a file for Gather.
type Source struct {
	Path string
	// As is the name in the other directory; "" for that in Path.
	As string
	// Immutable: no program writes to the file any more, so two directories can share it.
	Immutable bool
	// Linked: Path may be a symbolic link, whose target is copied. Otherwise a link is never followed.
	Linked bool
}

func (s Source) in(dir string) string { return filepath.Join(dir, cmp.Or(s.As, filepath.Base(s.Path))) }

func (s Source) copyInto(dir string, meter *progress.Meter) (err error) {
	from := s.Path
	if s.Linked {
		from, err = filepath.EvalSymlinks(from)
	}
	if err != nil {
		return err
	}
	return copyFile(s.in(dir), from, meter)
}

// Gather puts files into the directory to, and creates it if necessary. An immutable file
// gets a hard link, which needs no space. Others are copied, and so are those that the file system cannot link.
// When Gather returns, the names and the copies are on disk. The error wraps fs.ErrExist if a name exists already.
func Gather(ctx context.Context, to string, files []Source) error {
	if err := MkdirAll(to, 0o700); err != nil {
		return err
	}
	var toCopy []Source
	var size int64
	var linkErr error
	for _, f := range files {
		if err := ctx.Err(); err != nil {
			return err
		}
		if f.Immutable {
			err := os.Link(f.Path, f.in(to))
			if err == nil {
				continue
			}
			linkErr = err
		}
		info, err := os.Stat(f.Path)
		if err != nil {
			return err
		}
		toCopy = append(toCopy, f)
		size += info.Size()
	}
	// Copies in the place of links take time and can fill the disk, so progress and errors name the cause.
	task := "copying files"
	if linkErr != nil {
		task = "copying files that cannot be hard-linked"
	}
	meter := progress.Begin(ctx, task, size)
	for _, f := range toCopy {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := f.copyInto(to, meter)
		if err != nil {
			return errors.Join(err, linkErr)
		}
	}
	return SyncDir(to)
}
