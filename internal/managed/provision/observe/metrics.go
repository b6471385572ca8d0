package observe

import (
	"context"
	"time"

	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// metricsEvery is the shortest time between two requests for a node's metrics.
const metricsEvery = IdleInterval

// lastReport is what a node has last reported in its metrics. It outlasts the node, because a
// disk is not repaired when its node stops responding.
type lastReport struct {
	damaged, scrubbed bool
	metrics           nodewire.SynodMetrics // the whole response
	reported          time.Time
}

// ReadMetrics asks the nodes for their metrics, which tell of damaged ledger files, refused batches and the
// limit of the state. It needs no primary.
func (w *Watcher) ReadMetrics(ctx context.Context, o *plan.Observed) {
	for i := range o.Nodes {
		n := &o.Nodes[i]
		c, l := w.clients[n.Address], w.lastReports[n.NodeID]
		responds := c != nil && n.Alive && n.Status == tables.NodeTrusted && n.Missed == 0
		if responds && time.Since(l.reported) >= metricsEvery {
			var out nodewire.Metrics
			if _, err := c.Get(ctx, "/node/metrics", &out); err == nil {
				scrubbed := out.Synod.LedgerScrubbed == nil || *out.Synod.LedgerScrubbed
				l = lastReport{damaged: out.Synod.LedgerDamaged, scrubbed: scrubbed, metrics: out.Synod, reported: time.Now()}
				w.lastReports[n.NodeID] = l
			}
		}
		n.LedgerDamaged, n.LedgerScrubbed = l.damaged, l.scrubbed
		n.RefusedBatchStatus = l.metrics.RefusedBatchStatus
	}
}

// AppChecksum returns the checksum of the application, as a node has last reported it to ReadMetrics.
func (w *Watcher) AppChecksum(nodeID string) uint32 { return w.lastReports[nodeID].metrics.AppChecksum }
