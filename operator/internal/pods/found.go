package pods

import "context"

// Confirm implements driver.Driver.
func (d *Driver) Confirm(ctx context.Context, network string) error {
	_, all, err := d.disksOf(ctx, network)
	if err != nil {
		return err
	}
	for i := range all {
		n := &all[i]
		if !n.Provisional {
			continue
		}
		n.Provisional = false
		err = d.save(ctx, n)
		if err != nil {
			return err
		}
	}
	return nil
}

// Keep implements driver.Driver.
func (d *Driver) Keep(ctx context.Context, network string, ordinal int) error {
	k, resource, err := d.existing(ctx, network)
	if err != nil {
		return err
	}
	n, err := d.diskOf(ctx, k, ordinal)
	if n == nil {
		return err
	}
	err = d.markUnread(ctx, resource, n.claim)
	if err != nil {
		return err
	}
	return d.Stop(ctx, network, ordinal, false)
}

// OpenedService implements driver.Driver.
func (d *Driver) OpenedService(ctx context.Context, network string) (ordinal int, certificate string, err error) {
	err = d.refuseOlderCopy(ctx, network)
	if err != nil {
		return 0, "", err
	}
	best, err := d.furthestOfNodes(ctx, network, Service)
	if err != nil {
		return 0, "", err
	}
	return best.disk.ordinal, best.reach.Service, nil
}
