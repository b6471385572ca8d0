package observe

import (
	"context"
	"time"

	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

const (
	// spaceEvery is the time between two checks of the nodes' free space, while all have some.
	spaceEvery = 10 * time.Second
	// freeBytesMin is the free space below which a disk counts as full. File systems refuse writes before
	// their last block is used.
	freeBytesMin = 256 << 10
)

// ReadFreeSpace marks the nodes whose disks have no room left. Like ReadCertificates, it leaves out
// nodes that did not respond.
func (w *Watcher) ReadFreeSpace(ctx context.Context, o *plan.Observed) {
	if o.Now.Sub(w.spaceSeen).Abs() < spaceEvery {
		return
	}
	w.spaceSeen = o.Now
	for i := range o.Nodes {
		n := &o.Nodes[i]
		c := w.clients[n.Address]
		if c == nil || !n.Alive || n.Status != tables.NodeTrusted || n.Missed > 0 {
			continue
		}
		var out nodewire.Metrics
		if _, err := c.Get(ctx, "/node/metrics", &out); err != nil {
			continue
		}
		disk := out.Synod.Process
		n.NoFreeSpace = disk.DiskSize > 0 && disk.DiskFree < freeBytesMin
		if n.NoFreeSpace {
			w.spaceSeen = time.Time{} // each observation asks again until there is room
		}
	}
}
