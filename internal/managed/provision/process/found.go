package process

import (
	"context"
	"fmt"
	"path/filepath"

	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/wholefile"
)

// Confirm implements driver.Driver.
func (d *Driver) Confirm(_ context.Context, network string) error {
	all, err := d.ordinals(network)
	if err != nil {
		return err
	}
	for _, ordinal := range all {
		file := filepath.Join(d.home(network, ordinal), "spec.json")
		var spec specFile
		l := &look{}
		l.json(file, &spec)
		err = l.err
		if err == nil && spec.Provisional {
			spec.Provisional = false
			err = wholefile.WriteJSON(file, spec)
		}
		if err != nil {
			return fmt.Errorf("node %d: %w", ordinal, err)
		}
	}
	return nil
}

// Keep implements driver.Driver.
func (d *Driver) Keep(ctx context.Context, network string, ordinal int) error {
	_, err := d.network(network)
	if err != nil {
		return err
	}
	home := d.home(network, ordinal)
	if !exists(home) {
		return nil
	}
	err = writeFile(filepath.Join(home, unreadFile), nil)
	if err != nil {
		return fmt.Errorf("keep the files of node %d: %w", ordinal, err)
	}
	return d.Stop(ctx, network, ordinal, false)
}

// OpenedService implements driver.Driver.
func (d *Driver) OpenedService(ctx context.Context, network string) (ordinal int, certificate string, err error) {
	disk, err := d.Furthest(ctx, network)
	if err != nil {
		return 0, "", err
	}
	certificate = nodefiles.OpenService(ctx, filepath.Join(d.home(network, disk.Ordinal), "ledger"))
	if certificate == "" { // the opening may be in a file that the node could not fetch
		certificate = nodefiles.OpenService(ctx, d.kept(network))
	}
	return disk.Ordinal, certificate, ctx.Err()
}
