package plan

import (
	"slices"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// Nodes up to release 0.4.0 do not measure the state, so only a new voter can tell that it does not fit. That
// voter must leave again: as primary, it would refuse writes that the old nodes take.

// ChangesRelease reports whether the network is on its way to Target. This outlasts an upgrade that has failed.
func (o *Observed) ChangesRelease() bool { return !o.Fresh && o.Runs != o.Target }

// JudgeStateSize sets StateTooLarge, and returns the release for which the state is too large, or "". before is
// its last result: once the new voter has left, no node reports the size, and another one would join.
func (o *Observed) JudgeStateSize(before string) string {
	old := slices.DeleteFunc(slices.Clone(o.Nodes), func(n NodeView) bool { return n.Reader || n.Release == o.Target })
	unlimited := slices.ContainsFunc(old, func(n NodeView) bool { return n.Unlimited && n.Alive && n.Status == tables.NodeTrusted })
	found := unlimited && o.Headroom != nil && o.Headroom.Full != ""
	remembered := len(old) > 0 && before == o.Target
	o.StateTooLarge = o.ChangesRelease() && (found || remembered)
	if !o.StateTooLarge {
		return ""
	}
	return o.Target
}

// returnsToOldRelease reports whether the state is too large for the wanted release, and the one before can still join.
func (p *planner) returnsToOldRelease() bool {
	return p.o.StateTooLarge && p.o.Runs != "" && p.o.Service.Allowed.Has(p.o.RunsCode)
}

// releaseStays reports whether a node runs the release that the network is to keep for now.
func (p *planner) releaseStays(n NodeView) bool {
	if p.o.StateTooLarge {
		return n.Release != p.o.Target
	}
	return n.Release == p.o.Target
}

// planReturn adds a voter of the old release, so that planMembership retires a new one. Read replicas may
// stay, because they are never elected. It reports whether it has planned a step.
func (p *planner) planReturn(anyNew bool) bool {
	if p.readers || !anyNew || !p.returnsToOldRelease() {
		return false
	}
	p.start(model.ReasonStateTooLarge)
	return true
}

// planWaitForSmallerState keeps the upgrade from succeeding. It comes last, so that no repair waits for it.
func (p *planner) planWaitForSmallerState() {
	if p.o.StateTooLarge && NothingToDo(p.steps) {
		p.wait(model.ReasonStateTooLarge, "the state is too large for the nodes of release %s, which would refuse writes: "+
			"cancel the upgrade, delete data or give the nodes more memory, and start it again", p.o.Target)
	}
}
