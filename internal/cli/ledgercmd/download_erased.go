package ledgercmd

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// A member keeps a copy so that a mistaken vote for retention does not end the history. So a download removes no
// entry. But a member who wants the erasure must learn that the copy still has the data.

// erasedDir has the open files whose complete file has arrived pruned. Beside that file, no reader would use them.
const erasedDir = "erased"

// setAside moves an open file to erasedDir. It leaves the file in its place if that name is taken.
func (d *ledgerCopy) setAside(path string) error {
	target := filepath.Join(d.dir, erasedDir, filepath.Base(path))
	_, err := os.Lstat(target)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	err = wholefile.MkdirAll(filepath.Dir(target), 0o755)
	if err != nil {
		return err
	}
	return wholefile.Rename(path, target)
}

// erasedFiles returns the files of a copy with data that the service has let go. retention may be nil.
func erasedFiles(dir string, retention *nodewire.Retention) ([]string, error) {
	found, err := filesIn(filepath.Join(dir, erasedDir))
	if err != nil || retention == nil {
		return found, err
	}
	chunks, _, err := ledger.List(dir)
	if err != nil {
		return nil, err
	}
	for _, c := range chunks {
		has, err := hasErasedEntry(c, retention.Horizon)
		if err != nil {
			return nil, err
		}
		if has {
			found = append(found, c.File)
		}
	}
	snapshots, err := filesIn(filepath.Join(dir, snapshotsDir))
	snapshots = slices.DeleteFunc(snapshots, func(path string) bool {
		name, ok := ledger.ParseSnapshotName(filepath.Base(path))
		return !ok || name.SeqNo >= retention.Horizon
	})
	return append(found, snapshots...), err
}

// filesIn returns nothing for a directory that does not exist.
func filesIn(dir string) (paths []string, err error) {
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, f := range files {
		paths = append(paths, filepath.Join(dir, f.Name()))
	}
	return paths, err
}

// hasErasedEntry reads the file, because one with only the service's own entries is never pruned.
func hasErasedEntry(c ledger.Chunk, horizon synod.SeqNo) (bool, error) {
	if c.First > horizon || (c.Pruned != 0 && c.Pruned >= min(c.Last, horizon)) {
		return false, nil
	}
	f, err := os.Open(filepath.Clean(c.File))
	if err != nil {
		return false, err
	}
	defer f.Close() //nolint:errcheck // only read
	entries, err := ledger.NewScannerByName(f, c.SizeBytes, c.Name())
	for err == nil {
		var e *ledger.Entry
		e, err = entries.Next()
		switch {
		case errors.Is(err, io.EOF), err == nil && e.TxID.SeqNo > horizon:
			return false, nil
		case err == nil && !e.Pruned && !e.Kept():
			return true, nil
		}
	}
	return false, err
}
