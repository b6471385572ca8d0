package plan

import (
	"fmt"
	"slices"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// ForeignNode is a node in the network that this server did not start, and that is not Retired.
type ForeignNode struct {
	ID, Address string
	Status      tables.NodeStatus
	// Kept: by the constitution, only members can remove the node.
	Kept bool
}

// String describes the node for users.
func (f ForeignNode) String() string { return fmt.Sprintf("%s at %q (%s)", f.ID, f.Address, f.Status) }

// planForeignRemoval plans to remove a foreign node. This comes before all other changes of nodes,
// because a Trusted node receives all new entries, and may even be the primary.
func (p *planner) planForeignRemoval() bool {
	i := slices.IndexFunc(p.o.Foreign, func(f ForeignNode) bool { return !f.Kept })
	if i < 0 || p.o.Service.Primary != "" && p.o.Operator != tables.MemberActive {
		return false
	}
	f := p.o.Foreign[i]
	p.add(Step{Kind: StepEvict, Ordinal: -1, NodeID: f.ID, Reason: "Foreign", Message: "this service did not start node " + f.String()})
	return true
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
