package life

import (
	"bytes"
	"errors"
	"io/fs"
	"strings"

	"synod/internal/store/ledger"
)

// Bug is a mistake that a test adds, to check that it is found.
type Bug int

// The mistakes.
const (
	NoBug               Bug = iota
	SkipDirSync             // file names are not synced
	SkipSync                // writes to the ledger are not synced
	RenameBeforeData        // a snapshot gets its final name before its content is on disk
	DeleteBeforeCopy        // an existing file is removed before it is replaced
	OpenBeforeRename        // a recovered service accepts writes before its files have their final names
	CommitBeforeAppend      // a transaction counts as committed before it is on disk
	KeepOldSecret           // the sealed secrets are not updated after a rekey, although the node reports it
	TrustMemory             // data that was read after a failed sync counts as stored
	PruneBeforeSnapshot     // the ledger is pruned while the snapshot is still to come
	SkipPrunedSync          // a pruned file gets its name before its content is on disk
	RemoveBeforePruned      // a ledger file is removed before the pruned one has its name
	KeepWholeFile           // a whole file stays beside the pruned one, although the node reports it as removed
)

// Bugs has all mistakes by name.
var Bugs = map[string]Bug{
	"a directory is not synced":                      SkipDirSync,
	"a file is not synced":                           SkipSync,
	"a name comes before the data":                   RenameBeforeData,
	"what is replaced is removed first":              DeleteBeforeCopy,
	"a service opens before its files are renamed":   OpenBeforeRename,
	"a transaction is confirmed before it is stored": CommitBeforeAppend,
	"a rekeyed service is not sealed again":          KeepOldSecret,
	"what a failed sync left is taken for stored":    TrustMemory,
	"the ledger is pruned before the snapshot":       PruneBeforeSnapshot,
	"a pruned file is not synced":                    SkipPrunedSync,
	"a file goes before its pruned one comes":        RemoveBeforePruned,
	"a whole file outlasts its pruning":              KeepWholeFile,
}

// disk is the simulated disk, with a mistake.
type disk struct {
	ledger.FS
	bug Bug
}

func (d disk) SyncDir(dir string) error {
	if d.bug == SkipDirSync {
		return nil
	}
	return d.FS.SyncDir(dir)
}

func (d disk) Create(path string) (ledger.File, error) {
	f, err := d.FS.Create(path)
	return file{f, path, d.bug}, err
}

func (d disk) Open(path string, write bool) (ledger.File, error) {
	f, err := d.FS.Open(path, write)
	return file{f, path, d.bug}, err
}

func (d disk) Rename(from, to string) error {
	if d.bug == DeleteBeforeCopy {
		if err := d.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := d.SyncDir(""); err != nil {
			return err
		}
	}
	if d.bug == RemoveBeforePruned && isBeingPruned(from) {
		whole, _, _ := strings.Cut(to, ".pruned")
		if err := d.Remove(whole + ".committed"); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return d.FS.Rename(from, to)
}

func (d disk) Remove(path string) error {
	if d.bug == KeepWholeFile && strings.HasPrefix(path, ledgerDir) && strings.HasSuffix(path, ".committed") {
		return nil
	}
	return d.FS.Remove(path)
}

func isBeingPruned(path string) bool { return strings.Contains(path, ledger.PruningDir) }

type file struct {
	ledger.File
	path string
	bug  Bug
}

// WriteAt leaves out what is there already, with that mistake.
func (f file) WriteAt(b []byte, off int64) (int, error) {
	if f.bug == TrustMemory {
		there := make([]byte, len(b))
		if n, _ := f.ReadAt(there, off); n == len(b) && bytes.Equal(there, b) {
			return n, nil
		}
	}
	return f.File.WriteAt(b, off)
}

func (f file) Sync() error {
	if f.bug == SkipSync && strings.HasPrefix(f.path, ledgerDir) || f.bug == RenameBeforeData && strings.HasPrefix(f.path, snapshotDir) {
		return nil
	}
	if f.bug == SkipPrunedSync && isBeingPruned(f.path) {
		return nil
	}
	return f.File.Sync()
}
