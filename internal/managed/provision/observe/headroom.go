package observe

import (
	"context"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire/headroom"
	"synod/internal/store/tables"
)

// sampleEvery is the time between two samples of a network's sizes.
const sampleEvery = 10 * time.Minute

// RecallSizes gives a new watcher the samples from before its start, the oldest first.
func (w *Watcher) RecallSizes(past []headroom.Sample) { w.sizes = past }

// ReadHeadroom judges the memory and the disks by the responses that ReadMetrics has got. The error is
// the driver's: the nodes are judged all the same.
func (w *Watcher) ReadHeadroom(ctx context.Context, d driver.Driver, o *plan.Observed) (err error) {
	if sharing, ok := d.(driver.Sharing); ok {
		o.MachineMemory, err = sharing.Memory(ctx)
	}
	var nodes []headroom.Node
	for _, n := range o.Nodes {
		last, ok := w.lastReports[n.NodeID]
		if !ok || !n.Alive || n.Status != tables.NodeTrusted {
			continue
		}
		at := len(nodes)
		if n.NodeID == o.Service.Primary {
			at = 0
		}
		nodes = slices.Insert(nodes, at, headroom.Node{ID: synod.NodeID(n.NodeID), Name: fmt.Sprintf("node %d", n.Ordinal), Metrics: last.metrics})
	}
	if len(nodes) == 0 {
		return err
	}
	now := time.Now()
	w.sizes = slices.DeleteFunc(w.sizes, func(s headroom.Sample) bool { return now.Sub(s.At) > headroom.Window || s.At.After(now) })
	o.Headroom = new(headroom.Check(nodes, w.sizes, now))
	if len(w.sizes) == 0 || now.Sub(w.sizes[len(w.sizes)-1].At) >= sampleEvery {
		w.sizes = append(w.sizes, o.Headroom.Now)
	}
	return err
}
