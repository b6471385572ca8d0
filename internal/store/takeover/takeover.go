package takeover

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// IncompleteFile lies beside the directories of a backup until all of it is downloaded and verified.
const IncompleteFile = "backup.incomplete"

// Ledger fills the ledger directory to from that of a stopped node, with the directories below it. A missing
// directory counts as empty.
func Ledger(ctx context.Context, to, from string) error {
	entries, err := readDir(from)
	if err != nil {
		return err
	}
	var files []wholefile.Source
	shared := sharedIn(to)
	for _, e := range entries {
		name, _ := ledger.ParseName(e.Name())
		switch {
		case isOpen(name) && shared[name.Start]:
		case e.Name() == ledger.IncomingDir: // its file has a committed name, but is still being written
		case e.Name() == ledger.PruningDir:
		case e.IsDir():
			if err := Ledger(ctx, filepath.Join(to, e.Name()), filepath.Join(from, e.Name())); err != nil {
				return err
			}
		case e.Type().IsRegular(), e.Type() == fs.ModeSymlink:
			files = append(files, source(from, e, name.Committed))
		}
	}
	return wholefile.Gather(ctx, to, files)
}

func isOpen(n ledger.Name) bool { return !n.Committed && !n.Recovery && !n.Ignored }

// Chunks is Ledger for directories that a hostile host can change at any time. It takes only regular files with the
// name of a ledger file. So whatever the two directories lead to, it reads and creates no file with another name.
func Chunks(ctx context.Context, to, from string) error {
	entries, err := readDir(from)
	if err != nil {
		return err
	}
	var files []wholefile.Source
	shared := sharedIn(to)
	for _, e := range entries {
		name, ok := ledger.ParseName(e.Name())
		isShared := isOpen(name) && shared[name.Start]
		if ok && e.Type().IsRegular() && !isShared {
			files = append(files, source(from, e, name.Committed))
		}
	}
	return wholefile.Gather(ctx, to, files)
}

// Snapshots is Ledger for the committed snapshots, from the one at the entry oldest on.
func Snapshots(ctx context.Context, to, from string, oldest uint64) error {
	entries, err := readDir(from)
	if err != nil {
		return err
	}
	var files []wholefile.Source
	for _, e := range entries {
		if name, ok := ledger.ParseSnapshotName(e.Name()); ok && name.Committed && uint64(name.SeqNo) >= oldest {
			files = append(files, source(from, e, true))
		}
	}
	return wholefile.Gather(ctx, to, files)
}

// NewestSnapshot returns the name of the newest committed snapshot in a directory; the zero value if there is none.
func NewestSnapshot(dir string) (newest ledger.SnapshotName, err error) {
	entries, err := readDir(dir)
	for _, e := range entries {
		if name, ok := ledger.ParseSnapshotName(e.Name()); ok && name.Committed && name.SeqNo > newest.SeqNo {
			newest = name
		}
	}
	return newest, err
}

// source describes a file. The content behind a symbolic link is copied, because a node refuses such links.
func source(dir string, e fs.DirEntry, committed bool) wholefile.Source {
	return wholefile.Source{Path: filepath.Join(dir, e.Name()), Immutable: committed && e.Type().IsRegular(), Linked: e.Type() == fs.ModeSymlink}
}

func readDir(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return entries, err
}
