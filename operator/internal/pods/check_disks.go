package pods

import (
	"context"
	"slices"

	"synod/internal/managed/provision/driver"
)

// CheckDisks implements driver.Driver.
func (d *Driver) CheckDisks(ctx context.Context, network string, ordinals []int) error {
	k, resource, err := d.existing(ctx, network)
	if err != nil {
		return err
	}
	all, err := d.disks(ctx, k)
	if err != nil {
		return err
	}
	var ended []disk
	for _, ordinal := range ordinals {
		i := slices.IndexFunc(all, func(n disk) bool { return n.ordinal == ordinal })
		if i < 0 || all[i].isDeleted() || (all[i].End != nil && all[i].End.Lost) {
			return driver.Unreadable(ordinal)
		}
		ended = append(ended, all[i])
	}
	readers, err := d.readDisks(ctx, k, resource, ended)
	if err != nil {
		return err
	}
	for _, r := range readers {
		if !r.done || r.reach.Damaged || r.reach.Tip.SeqNo == 0 {
			return driver.Unreadable(r.disk.ordinal)
		}
	}
	return nil
}
