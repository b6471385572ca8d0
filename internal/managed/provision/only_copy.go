package provision

import (
	"context"

	"synod/internal/managed/provision/plan"
)

// keepOnlyCopy prepares the failure of an operation that would retire the only copy of some transactions. The node of a
// replacement loses its mark, so that it counts as healthy again, and the portal offers to force it.
func (w *worker) keepOnlyCopy(ctx context.Context, s plan.Step) {
	if w.seen.Replacing == nil {
		return
	}
	err := w.m.o.Driver.RequestReplacement(ctx, w.name, s.Ordinal, false)
	if err != nil { // the plan keeps the node all the same
		w.logError(ctx, "failed to remove the mark of a node that stays", err)
	}
}
