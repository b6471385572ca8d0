package process

import (
	"context"
	"path/filepath"

	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/provision/driver"
)

// CheckDisks implements driver.Driver.
func (d *Driver) CheckDisks(ctx context.Context, network string, ordinals []int) error {
	for _, ordinal := range ordinals {
		err := d.unpack(ctx, network, ordinal)
		if err != nil {
			return err
		}
		home := d.home(network, ordinal)
		ledger := filepath.Join(home, "ledger")
		if wasUnread(home) || nodefiles.Tip(ctx, ledger).SeqNo == 0 || nodefiles.Damaged(ctx, ledger) {
			return driver.Unreadable(ordinal)
		}
	}
	return nil
}
