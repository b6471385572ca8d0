package observe

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

const (
	// workShown is how long a node counts as advancing after its last progress.
	workShown = 10 * time.Second
	// quietAfter is the time without progress after which a node's log is read only once in workShown.
	// Members may need days for a recovery.
	quietAfter = time.Minute
)

// work is the progress of a node that does not serve yet. It decides only how long this server waits, so
// the node need not prove it.
type work struct {
	log            progress.Follower
	status         progress.Status // the last one in its log, or how far it has caught up
	asked, changed time.Time

	first, last uint64    // entries that it has acknowledged
	firstAt     time.Time // when first was seen
}

// describeWork sets what is known of a node's progress.
func (w *Watcher) describeWork(n *plan.NodeView, now time.Time) {
	n.ProgressAt, n.Work = time.Time{}, nil
	if k := w.work[n.Ordinal]; k != nil && n.Alive && !k.changed.IsZero() {
		if n.ProgressAt = k.changed; now.Sub(k.changed) <= workShown {
			n.Work = model.ProgressOf(k.status)
		}
	}
}

// ReadProgress finds out how far the nodes have come that do not serve yet. They accept no requests while
// they fetch and load a snapshot or read a ledger, so the driver reads their logs. network is the driver's name
// for the network.
func (w *Watcher) ReadProgress(ctx context.Context, d driver.Driver, network string, o *plan.Observed) {
	maps.DeleteFunc(w.work, func(ordinal int, _ *work) bool {
		return !slices.ContainsFunc(o.Nodes, func(n plan.NodeView) bool { return n.Ordinal == ordinal && prepares(o, n) })
	})
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for _, n := range o.Nodes {
		if !prepares(o, n) || o.Now.Sub(n.StartedAt) < progress.LogEvery {
			continue
		}
		if w.work[n.Ordinal] == nil {
			w.work[n.Ordinal] = &work{}
		}
		k, every := w.work[n.Ordinal], progress.LogEvery
		if n.Quiet(o.Now) > quietAfter {
			every = workShown
		}
		if o.Now.Sub(k.asked).Abs() < every {
			continue
		}
		if k.asked = o.Now; k.catchesUp(o, n) {
			continue
		}
		// Goroutines: one request to the driver for each node, with a timeout. The caller waits.
		asking.Go(func() {
			if s, ok := d.Progress(ctx, network, n.Ordinal); ok && k.log.Advanced(s) {
				k.status, k.changed = s, o.Now
			}
		})
	}
	asking.Wait()
	for i := range o.Nodes {
		w.describeWork(&o.Nodes[i], o.Now)
	}
}

// prepares reports whether a node runs, and may have long work before it serves.
func prepares(o *plan.Observed, n plan.NodeView) bool {
	switch {
	case !n.Alive, n.Status == tables.NodeRetired:
		return false
	case !o.Service.Known:
		return n.CertificateNotAfter.IsZero() // else it has served, and an old line in its log must not excuse its silence
	case o.Service.Status == tables.ServiceWaitingForRecoveryShares:
		return true // it reads the private ledger after the last share
	case n.Reader:
		return !n.Serves && n.CertificateNotAfter.IsZero()
	}
	return !slices.Contains(o.Service.Voters, n.NodeID)
}

// catchesUp reports whether a node has acknowledged more entries, and records this. It works with all releases.
func (k *work) catchesUp(o *plan.Observed, n plan.NodeView) bool {
	i := slices.IndexFunc(o.Nodes, func(m plan.NodeView) bool { return m.NodeID == o.Service.Primary })
	if o.Service.Primary == "" || i < 0 || n.Seqno <= k.last || slices.Contains(o.Service.Voters, n.NodeID) {
		return false
	}
	if k.last = n.Seqno; k.first == 0 {
		k.first, k.firstAt = n.Seqno, o.Now
		return false
	}
	done, total := int64(n.Seqno-k.first), int64(max(o.Nodes[i].Seqno, n.Seqno)-k.first) //nolint:gosec // only shown
	k.status = progress.Status{Step: "catching up", Done: done, Total: total, Left: progress.Estimate(done, total, o.Now.Sub(k.firstAt)), Entries: true}
	k.changed = o.Now
	return true
}
