package observe

import (
	"context"
	"slices"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
)

const (
	// historyEvery is the time between two requests to a node whose ledger is whole.
	historyEvery = time.Minute
	// voteEvery replaces it for a primary with new entries, which may be a vote for retention, and retentionEvery
	// for all nodes after such a vote.
	voteEvery      = 5 * time.Second
	retentionEvery = IdleInterval / 2
	// historyStall is how long a node may fetch nothing before it counts as unable to. It asks the
	// other nodes at least once a minute.
	historyStall = 2 * time.Minute
)

// ledgerStart is the first entry from which on the ledger of a node has no gap.
type ledgerStart struct {
	entry          uint64    // 0 if the node has not reported it
	stored         uint64    // the same for the status of the network
	asked, changed time.Time // when the node responded last, and when entry changed last

	responded bool                // to the last request
	seqno     uint64              // the node's last entry at that time
	retention *nodewire.Retention // in its last response
}

// set records the response of a node. The status of the network gets the first entry and the last one, 1,
// because each change of a status is written to the store.
func (l *ledgerStart) set(entry uint64) {
	if l.asked = time.Now(); l.entry != entry || l.changed.IsZero() {
		l.changed = l.asked
	}
	if l.entry = entry; entry <= 1 || entry > l.stored {
		l.stored = entry
	}
}

// Recall takes over what an earlier process has stored about the nodes' ledgers.
func (w *Watcher) Recall(nodes []model.NodeStatus) {
	for _, s := range nodes {
		if _, known := w.lastReports[s.NodeID]; !known && s.LedgerDamaged {
			w.lastReports[s.NodeID] = lastReport{damaged: true}
		}
		if _, known := w.ledgers[s.NodeID]; !known && s.LedgerFrom != 0 {
			w.ledgers[s.NodeID] = ledgerStart{entry: s.LedgerFrom, stored: s.LedgerFrom, changed: time.Now()}
		}
	}
}

// describeLedger sets what is known of a node's ledger.
func (w *Watcher) describeLedger(n *plan.NodeView) {
	l, known := w.ledgers[n.NodeID]
	n.LedgerFrom = l.entry
	if !n.Alive && n.DiskFrom != 0 {
		n.LedgerFrom = n.DiskFrom
	}
	n.Fetching = n.Alive && (!known || l.entry > 1 && time.Since(l.changed) < historyStall)
}

// HistoryWork returns how far the nodes have come that fetch earlier ledger files; nil if none does.
func (w *Watcher) HistoryWork(o *plan.Observed) *model.Progress {
	var done, total uint64
	for _, n := range o.Nodes {
		if l := w.ledgers[n.NodeID]; n.Fetching && l.entry > 1 {
			done, total = done+l.stored-l.entry, total+l.stored-1
		}
	}
	if total == 0 {
		return nil
	}
	return model.ProgressOf(progress.Status{Step: "fetching earlier ledger files", Done: int64(done), Total: int64(total), Entries: true}) //nolint:gosec // only shown
}

// ReadHistory asks the voters and the read replicas which part of the ledger they have, and which they have erased.
func (w *Watcher) ReadHistory(ctx context.Context, o *plan.Observed) {
	for i := range o.Nodes {
		n := &o.Nodes[i]
		c, l := w.clients[n.Address], w.ledgers[n.NodeID]
		wait := historyEvery
		switch {
		case l.entry > 1:
			wait = 0
		case o.Retention != nil:
			wait = retentionEvery
		case n.NodeID == o.Service.Primary && n.Seqno != l.seqno:
			wait = voteEvery
		}
		if c != nil && n.Alive && !n.Silent && (n.Serves || slices.Contains(o.Service.Voters, n.NodeID)) && time.Since(l.asked) >= wait {
			var state nodewire.NodeState
			_, err := c.Get(ctx, "/node/state", &state)
			wasKnown := l.responded
			l.responded = err == nil
			if l.responded {
				l.set(uint64(state.LedgerFirstSeqno))
				l.seqno = n.Seqno
				l.retention = state.Retention
			}
			if l.responded || wasKnown {
				w.ledgers[n.NodeID] = l
			}
		}
		w.describeLedger(n)
	}
	w.describeRetention(o)
	if first := o.LedgerFrom(); first != 0 {
		if first < w.ledgerFrom { // there is something new to fetch
			for id, l := range w.ledgers {
				l.changed = time.Now()
				w.ledgers[id] = l
			}
			for i := range o.Nodes {
				w.describeLedger(&o.Nodes[i])
			}
		}
		w.ledgerFrom = first
	}
}
