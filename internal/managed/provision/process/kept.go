package process

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// keptDir is the directory of a network with the committed ledger files that nodes could not fetch from
// others before these were removed. Nodes of release 0.1.0 never fetch files, so this directory has the
// history of their networks. In other networks it is usually empty.
const keptDir = "ledger"

// kept returns the directory keptDir of a network. Running nodes read the files that they lack from it.
func (d *Driver) kept(network string) string {
	return filepath.Join(d.o.Dir, strings.ToLower(network), keptDir)
}

// DropKept implements driver.Driver.
func (d *Driver) DropKept(_ context.Context, network string) error {
	if _, err := d.network(network); err != nil {
		return err
	}
	return os.RemoveAll(d.kept(network))
}

// SaveLedger implements driver.Local. It skips files that are already saved, because they are
// the same on all nodes.
func (d *Driver) SaveLedger(ctx context.Context, network string, ordinal int) error {
	if _, err := d.network(network); err != nil {
		return err
	}
	if err := d.unpack(ctx, network, ordinal); err != nil {
		return err
	}
	if wasUnread(d.home(network, ordinal)) {
		return nil // the service has continued without these files
	}
	return linkCommitted(d.kept(network), filepath.Join(d.home(network, ordinal), "ledger"))
}

// DropPruned implements driver.Erasing. A saved file may be the only copy of old votes, so it stays until each
// node's disk has them.
func (d *Driver) DropPruned(_ context.Context, network string) error {
	all, err := d.ordinals(network)
	if err != nil || len(all) == 0 {
		return err
	}
	outdated := committedIn(d.kept(network))
	for _, ordinal := range all {
		if len(outdated) == 0 {
			return nil
		}
		own := map[synod.SeqNo]ledger.Name{}
		for _, n := range committedIn(filepath.Join(d.home(network, ordinal), "ledger")) {
			if n.Pruned > own[n.Start].Pruned {
				own[n.Start] = n
			}
		}
		outdated = slices.DeleteFunc(outdated, func(n ledger.Name) bool { return own[n.Start].End != n.End || own[n.Start].Pruned <= n.Pruned })
	}
	for _, n := range outdated {
		err = errors.Join(err, wholefile.Remove(filepath.Join(d.kept(network), n.String())))
	}
	return err
}

// committedIn returns the committed ledger files in a directory, as far as it can be read.
func committedIn(dir string) (names []ledger.Name) {
	entries, _ := os.ReadDir(dir) // each caller is safe with too few
	for _, e := range entries {
		if isCommitted(e.Name()) {
			n, _ := ledger.ParseName(e.Name())
			names = append(names, n)
		}
	}
	return names
}

func isCommitted(name string) bool {
	n, ok := ledger.ParseName(name)
	return ok && n.Committed && !n.Recovery && !n.Ignored
}

// linkCommitted gives a directory the committed ledger files of another one that it lacks.
func linkCommitted(to, from string) error {
	entries, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := wholefile.MkdirAll(to, 0o700); err != nil {
		return err
	}
	for _, e := range entries {
		if !isCommitted(e.Name()) {
			continue
		}
		err := os.Link(filepath.Join(from, e.Name()), filepath.Join(to, e.Name()))
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	// The originals are removed later, so the new names must survive a power failure.
	err = ledger.Disk().SyncDir(to)
	if err != nil {
		return fmt.Errorf("sync %s: %w", filepath.Base(to), err)
	}
	return nil
}
