package provision

import (
	"context"
	"errors"
	"slices"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// removeForeign removes a foreign node. If only members can do this, it records that.
func (w *worker) removeForeign(ctx context.Context, s plan.Step) error {
	address := w.seen.PrimaryAddress()
	for _, n := range w.seen.Nodes { // under a foreign primary, another node forwards the proposal
		if address == "" && n.Alive && !n.Silent && n.Status == tables.NodeTrusted {
			address = n.Address
		}
	}
	if address == "" {
		return errors.New("no node of the network accepts proposals")
	}
	c, err := w.m.o.Operator.Dial(address, w.seen.Service.Certificate)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, actTimeout)
	defer cancel()
	err = w.m.o.Operator.Act(ctx, c, client.Action{Name: "remove_node", Args: map[string]any{"node_id": s.NodeID}})
	kept := errors.Is(err, member.ErrNeedsVotes)
	if kept {
		w.watcher.KeepForeign(s.NodeID)
		err = nil
	}
	if err == nil {
		w.m.o.Log.WarnContext(ctx, "found node that this server did not start", "network", w.name, "node", s.NodeID, "removed", !kept)
	}
	return err
}

// recordLeak records whether a foreign node knows the service's keys. Each Trusted node does, also
// after its removal. A recovered service has new keys, which this node does not know.
func (w *worker) recordLeak(o *plan.Observed) {
	s := &w.net.Status
	i := slices.IndexFunc(s.Leaks, func(l model.Leak) bool { return identity.SameKey(l.Certificate, o.Service.Certificate) })
	if i < 0 {
		k := slices.IndexFunc(o.Foreign, func(f plan.ForeignNode) bool { return f.Status == tables.NodeTrusted })
		if k < 0 {
			return
		}
		i = len(s.Leaks)
		s.Leaks = append(s.Leaks, model.Leak{Certificate: o.Service.Certificate, Node: o.Foreign[k].String()})
	}
	o.Leaked = s.Leaks[i].Node
}
