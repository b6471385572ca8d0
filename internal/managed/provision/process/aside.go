package process

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"synod/internal/store/ledger"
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
	if wasUnread(home) { // it stays for longer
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
	if err = os.MkdirAll(to, 0o700); err == nil {
		err = os.Rename(home, filepath.Join(to, strconv.Itoa(ordinal)))
	}
	if err != nil {
		return fmt.Errorf("keep the files of node %d: %w", ordinal, err)
	}
	disk := ledger.Disk()
	return errors.Join(disk.SyncDir(to), disk.SyncDir(dir), disk.SyncDir(filepath.Dir(home)))
}

// DropSetAside implements driver.Driver.
func (d *Driver) DropSetAside(_ context.Context, network string) error {
	dir, err := d.network(network)
	if err != nil {
		return err
	}
	return os.RemoveAll(filepath.Join(dir, asideDir))
}
