package provision

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
)

// StepEvict removes a node that this server did not start. Such a node must not stay in the
// network, because each Trusted node receives the service's keys.
const StepEvict StepKind = "RemoveForeignNode"

// foreign is a node in the network that this server did not start, and that is not Retired.
type foreign struct {
	ID, Status, Address string
	// Kept: by the constitution, only members can remove the node.
	Kept bool
}

func (f foreign) String() string { return fmt.Sprintf("%s at %q (%s)", f.ID, f.Address, f.Status) }

// isStarting reports whether a row may belong to a node that the driver has just started, and whose
// ID it does not know yet.
func (o *Observed) isStarting(row nodeRow) bool {
	return slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.Alive && n.NodeID == "" && n.Ordinal == row.Data.Ordinal })
}

// claimsUsedOrdinal reports whether a node claims the ordinal of another node. Nodes choose the
// data in their rows, so it cannot be trusted.
func (o *Observed) claimsUsedOrdinal(row nodeRow) bool {
	return slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.NodeID != "" && n.Ordinal == row.Data.Ordinal })
}

// planForeignRemoval plans to remove a foreign node. This comes before all other changes of nodes,
// because a Trusted node receives all new entries, and may even be the primary.
func (p *planner) planForeignRemoval() bool {
	i := slices.IndexFunc(p.o.Foreign, func(f foreign) bool { return !f.Kept })
	if i < 0 || p.o.Service.Primary != "" && p.o.Operator != "Active" {
		return false
	}
	f := p.o.Foreign[i]
	p.add(Step{Kind: StepEvict, Ordinal: -1, NodeID: f.ID, Reason: "Foreign", Message: "this service did not start node " + f.String()})
	return true
}

// removeForeign removes a foreign node. If only members can do this, it records that.
func (w *worker) removeForeign(ctx context.Context, s Step) error {
	address := w.seen.primaryAddress()
	for _, n := range w.seen.Nodes { // under a foreign primary, another node forwards the proposal
		if address == "" && n.Alive && !n.Silent && n.Status == "Trusted" {
			address = n.Address
		}
	}
	if address == "" {
		return errors.New("no node of the network accepts proposals")
	}
	c, err := dial(address, w.seen.Service.Certificate, w.m.o.Operator.polling)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, actTimeout)
	defer cancel()
	err = w.m.o.Operator.act(ctx, c, client.Action{Name: "remove_node", Args: map[string]any{"node_id": s.NodeID}})
	if errors.Is(err, errNotAlone) {
		w.watcher.kept[s.NodeID] = true
		err = nil
	}
	if err == nil {
		w.m.o.Log.WarnContext(ctx, "found node that this server did not start", "network", w.name, "node", s.NodeID, "removed", !w.watcher.kept[s.NodeID])
	}
	return err
}

// recordLeak records whether a foreign node knows the service's keys. Each Trusted node does, also
// after its removal. A recovered service has new keys, which this node does not know.
func (w *worker) recordLeak(o *Observed) {
	s := &w.net.Status
	i := slices.IndexFunc(s.Leaks, func(l model.Leak) bool { return identity.SameKey(l.Certificate, o.Service.Certificate) })
	if i < 0 {
		k := slices.IndexFunc(o.Foreign, func(f foreign) bool { return f.Status == "Trusted" })
		if k < 0 {
			return
		}
		i = len(s.Leaks)
		s.Leaks = append(s.Leaks, model.Leak{Certificate: o.Service.Certificate, Node: o.Foreign[k].String()})
	}
	o.Leaked = s.Leaks[i].Node
}

// foreignNodes returns the condition ForeignNodes: whether the network has foreign nodes, or such a
// node knows its keys, and what to do. It returns false if there never was one.
func foreignNodes(old []model.Condition, o Observed) (model.Condition, bool) {
	const howTo = " (docs/operate/nodes.md, Nodes that no member approved)"
	i := slices.IndexFunc(old, func(c model.Condition) bool { return c.Type == model.ConditionForeignNodes })
	c := model.Condition{Type: model.ConditionForeignNodes, Status: "True"}
	switch {
	case len(o.Foreign) > 0:
		f := o.Foreign[0]
		c.Reason, c.Message = "BeingRemoved", "this service did not start node "+f.String()+"; it is being removed"
		if f.Kept {
			c.Reason, c.Message = "MembersToRemove", "this service did not start node "+f.String()+"; members have to remove it (remove_node)"
		}
		if o.Leaked != "" {
			c.Message += ". It knows the service's keys: replace them after its removal" + howTo
		}
	case i >= 0 && !o.Service.Known:
		return old[i], true
	case o.Leaked != "":
		c.Reason = "KeysKnown"
		c.Message = "this service did not start node " + o.Leaked + "; it was removed, but still knows the service's keys. To replace them, " +
			"members first replace the ledger secret (trigger_ledger_rekey). Then pause the network, and resume it without sealed resume" + howTo
	case i >= 0:
		c.Status, c.Reason, c.Message = "False", "AllWell", "all nodes of the network were started by this service, and no other node knows its keys"
	default:
		return c, false
	}
	return c, true
}
