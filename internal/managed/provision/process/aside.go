package process

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
)

// asideDir is the directory of a network with the directories of nodes that a restore in place has replaced.
const asideDir = "replaced"

// SetAside implements driver.Driver.
func (d *Driver) SetAside(ctx context.Context, network string, ordinal int) error {
	if _, err := d.network(network); err != nil {
		return err
	}
	home := d.home(network, ordinal)
	if _, err := os.Stat(home); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if wasUnread(home) { // it is kept already
		return d.Stop(ctx, network, ordinal, false)
	}
	if err := d.Stop(ctx, network, ordinal, true); err != nil {
		return err
	}
	d.o.Limits.remove(network, ordinal)
	if err := d.unpack(ctx, network, ordinal); err != nil {
		return err
	}
	// The restore removes the saved ledger files, which may be the only ones with early entries.
	if err := linkCommitted(filepath.Join(home, "ledger"), d.kept(network)); err != nil {
		return fmt.Errorf("keep the files of node %d: %w", ordinal, err)
	}
	return d.moveTo(asideDir, network, ordinal)
}

// moveTo moves the directory of a stopped node into a directory of its network.
func (d *Driver) moveTo(subdir, network string, ordinal int) error {
	dir, err := d.network(network)
	if err != nil {
		return err
	}
	home, to := d.home(network, ordinal), filepath.Join(dir, subdir)
	if err = wholefile.MkdirAll(to, 0o700); err == nil {
		err = wholefile.Rename(home, filepath.Join(to, strconv.Itoa(ordinal)))
	}
	if err != nil {
		return fmt.Errorf("keep the files of node %d: %w", ordinal, err)
	}
	return nil
}

// KeepSetAside implements driver.Driver. The files stay where they are.
func (*Driver) KeepSetAside(context.Context, string) error { return nil }

// replacedDisks is KeptDisks for the files of SetAside in a network's directory.
func replacedDisks(dir string) (reason, message string) {
	nodes, _ := os.ReadDir(filepath.Join(dir, asideDir)) // usually there is no such directory
	if len(nodes) == 0 {
		return "", ""
	}
	return model.ReasonReplaced, fmt.Sprintf("a restore in place has dropped the transactions after its backup. "+
		"The old ledgers stay in networks/%s/%s of the server's data directory, and may be the only copy", filepath.Base(dir), asideDir)
}
