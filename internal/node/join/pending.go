package join

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"synod"
	"synod/internal/consensus"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// PendingNodes removes Pending nodes that no longer ask to join (pending_node_timeout). The times
// are in memory only, so that waiting nodes do not fill the ledger. A new primary counts from
// its election.
type PendingNodes struct {
	PendingNodesDeps

	mu      sync.Mutex
	view    synod.View                 // guarded by mu
	leading bool                       // guarded by mu
	since   map[synod.NodeID]time.Time // last request on a primary, first one on a follower; guarded by mu
}

// PendingNodesDeps has what the PendingNodes uses of its node. All fields are required.
type PendingNodesDeps struct {
	Config   *config.Config
	Log      core.Logger
	State    *core.State
	Replica  *consensus.Replica
	Transact core.Transact
}

// NewPendingNodes returns the part that removes silent Pending nodes.
func NewPendingNodes(deps PendingNodesDeps) *PendingNodes {
	return &PendingNodes{PendingNodesDeps: deps, since: map[synod.NodeID]time.Time{}}
}

// asks records the request of a Pending node. It returns true if this is a follower, and it is time
// that the primary hears from the node.
func (p *PendingNodes) asks(id synod.NodeID) (redirect bool) {
	if p.Config.PendingNodeTimeout == 0 {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, known := p.since[id]; !known || p.Replica.Role().Leading {
		p.since[id] = time.Now()
		return false
	}
	return time.Since(p.since[id]) > p.Config.PendingNodeTimeout/4
}

// silent returns the nodes that this node must remove, and forgets those that are not Pending.
func (p *PendingNodes) silent(tx *kv.Tx) []synod.NodeID {
	pending := map[synod.NodeID]bool{}
	tx.ForEach(tables.Nodes, func(id, row []byte) bool {
		pending[synod.NodeID(id)] = isPendingRow(row)
		return true
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	if view, leading := p.Replica.Committed().View, p.Replica.Role().Leading; view != p.view || leading != p.leading {
		p.view, p.leading = view, leading
		clear(p.since)
	}
	maps.DeleteFunc(p.since, func(id synod.NodeID, _ time.Time) bool { return !pending[id] })
	var silent []synod.NodeID
	for id, waits := range pending {
		switch since, known := p.since[id]; {
		case !waits || !p.leading:
		case !known:
			p.since[id] = time.Now()
		case time.Since(since) > p.Config.PendingNodeTimeout:
			// The data of a trusted node can look like a status to isPendingRow.
			if info, _ := core.Readable[tables.NodeInfo](tx, tables.Nodes, string(id)); info.Status == tables.NodePending {
				silent = append(silent, id)
			}
		}
	}
	return silent
}

// Run removes silent nodes until ctx ends.
func (p *PendingNodes) Run(ctx context.Context) error {
	p.State.Watch(ctx, p.Config.PendingNodeTimeout, func() {
		var removed []synod.NodeID
		err := p.Transact(func(tx *kv.Tx) error {
			removed = p.silent(tx)
			if len(removed) == 0 {
				return nil
			}
			for _, id := range removed {
				tx.Delete(tables.Nodes, []byte(id))
			}
			forgetRemoved(tx)
			return nil
		})
		if err != nil {
			p.Log.LogAttrs(ctx, slog.LevelWarn, "failed to remove Pending nodes; retrying", slog.String("err", err.Error()))
			return
		}
		for _, id := range removed {
			p.Log.Info(ctx, "Removed a Pending node that has not asked to join within pending_node_timeout", slog.String("node", string(id)))
		}
	})
	return nil
}
