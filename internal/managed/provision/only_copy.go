package provision

import (
	"context"
	"slices"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// keepOnlyCopy prepares the failure of an operation that would retire the only copy of some transactions. The node of a
// replacement loses its mark, so that it counts as healthy again, and the portal offers to force it. An upgrade goes on
// without its operation, or the old release could join for ever.
func (w *worker) keepOnlyCopy(ctx context.Context, s plan.Step) {
	if w.op != nil && w.op.Kind == model.KindUpgrade {
		w.net.Status.UnfinishedUpgrade = w.seen.Target
	}
	if w.seen.Replacing == nil {
		return
	}
	err := w.m.o.Driver.RequestReplacement(ctx, w.name, s.Ordinal, false)
	if err != nil { // the plan keeps the node all the same
		w.logError(ctx, "failed to remove the mark of a node that stays", err)
	}
}

// isUpgrading reports whether the replaced release must leave the join policy, once all nodes run the target.
func (w *worker) isUpgrading(target string) bool {
	isUnfinished := target != "" && w.net.Status.UnfinishedUpgrade == target
	return isUnfinished || w.op != nil && w.op.Kind == model.KindUpgrade
}

// recordEndOfUpgrade forgets an unfinished upgrade that has ended, or that a user has given up. Otherwise the operator would
// also remove the code that members allow later.
func (w *worker) recordEndOfUpgrade() {
	status, o := &w.net.Status, w.seen
	isOld := func(n plan.NodeView) bool { return n.Status == tables.NodeTrusted && n.Release != o.Target }
	isReplaced := o.Service.Status == tables.ServiceOpen && o.Service.Primary != "" && !slices.ContainsFunc(o.Nodes, isOld)
	isOnlyCode := o.Service.Allowed.Has(o.TargetCode) && len(o.Service.Allowed.Without(o.TargetCode)) == 0 && !o.Service.AllowedPending
	switch {
	case status.UnfinishedUpgrade == "":
	case status.UnfinishedUpgrade != o.Target:
		status.UnfinishedUpgrade = ""
	case isReplaced && (isOnlyCode || w.keepPolicy):
		status.Release = o.Target
		status.UnfinishedUpgrade = ""
		w.keepPolicy = false
	}
}
