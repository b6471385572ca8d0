package observe

import (
	"fmt"
	"strings"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
	"synod/internal/node/nodewire/erasure"
	"synod/internal/store/tables"
)

// describeRetention sets o.Retention from the responses that ReadHistory has got. It leaves the last one unless the
// primary of an open service has responded: what was erased then is still erased.
func (w *Watcher) describeRetention(o *plan.Observed) {
	primary := w.ledgers[o.Service.Primary]
	if o.Service.Status != tables.ServiceOpen || !primary.responded {
		return
	}
	own := primary.retention
	if own == nil {
		o.Retention = nil
		return
	}
	var nodes []erasure.Node
	for _, n := range o.Nodes {
		l := w.ledgers[n.NodeID]
		node := erasure.Node{Name: fmt.Sprintf("node %d", n.Ordinal), Responded: n.Alive && !n.Silent && l.responded, Retention: l.retention}
		if !n.Alive {
			node.Name = "the disk of " + node.Name
		}
		nodes = append(nodes, node)
	}
	for _, f := range o.Foreign {
		if f.Status == tables.NodeTrusted {
			nodes = append(nodes, erasure.Node{Name: fmt.Sprintf("the foreign node %.8s", f.ID)})
		}
	}
	all := erasure.Of(nodes)
	if all == nil { // the primary has just become silent
		return
	}
	o.Retention = &model.Retention{
		VotedBy:       votedBy(o, own),
		PeriodSeconds: own.PeriodSeconds, UpTo: uint64(own.UpTo), Horizon: uint64(own.Horizon), RecordedAt: uint64(own.RecordedAt),
		Origin: o.Service.Origin, Pruned: uint64(own.Erased), PrunedTime: own.ErasedTime, Erased: uint64(all.Erased), ErasedTime: all.ErasedTime,
		Silent: len(all.Unknown) > 0, Obstacles: strings.Join(all.Obstacles(o.Erases), " "),
	}
}

// votedBy returns an entry by which the present vote for retention had passed. Nodes do not tell the entry of the vote.
func votedBy(o *plan.Observed, now *nodewire.Retention) (seqno uint64) {
	before := o.Retention
	hasChanged := before != nil && (before.PeriodSeconds != now.PeriodSeconds || before.UpTo != uint64(now.UpTo))
	if !hasChanged && before.OrZero().VotedBy != 0 {
		return before.VotedBy
	}
	if !hasChanged && now.RecordedAt != 0 {
		return uint64(now.RecordedAt)
	}
	for _, n := range o.Nodes {
		seqno = max(seqno, n.Seqno)
	}
	return seqno
}
