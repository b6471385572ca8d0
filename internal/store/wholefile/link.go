package wholefile

import (
	"context"
	"os"
	"path/filepath"

	"synod/internal/base/progress"
)

// Source is a file for Gather.
type Source struct {
	Path string
	// Immutable: no program writes to the file any more, so two directories can share it.
	Immutable bool
}

// Gather puts files into the directory to, under their own names, and creates it if necessary. An immutable file
// gets a hard link, which needs no space. Others are copied, and so are those that the file system cannot link.
// When Gather returns, the names and the copies are on disk. The error wraps fs.ErrExist if a name exists already.
func Gather(ctx context.Context, to string, files []Source) error {
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}
	meter := progress.Begin(ctx, "copying files", 0)
	for _, f := range files {
		if err := ctx.Err(); err != nil {
			return err
		}
		target := filepath.Join(to, filepath.Base(f.Path))
		if f.Immutable {
			if err := os.Link(f.Path, target); err == nil {
				continue
			}
		}
		if err := copyFile(target, f.Path, meter); err != nil {
			return err
		}
	}
	return syncDir(to)
}
