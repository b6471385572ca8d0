package provision

import (
	"context"
	"slices"
	"strings"

	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// recoverFrom returns the files from which to recover a network without running nodes: a restored
// backup, or the ledger of a stopped node. The longest ledger could be the wrong one: it may have
// entries that were never committed, or come from before the last recovery.
func (w *worker) recoverFrom(ctx context.Context) (driver.Recover, error) {
	if r, ok := w.fromStage(); ok {
		if r.Retained == "" {
			return r, nil
		}
		disk, err := w.retainedDisk(ctx, r.Retained)
		r.Retained = disk.Name
		return r, err
	}
	previous := w.identityToRecover()
	disk, err := w.m.o.Driver.Furthest(ctx, w.name)
	return driver.Recover{Node: disk.Ordinal, Sealed: disk.Sealed && !triedSealed(w.seen.Nodes), PreviousCertificate: previous}, err
}

// identityToRecover returns the certificate of the service that the next recovery continues.
func (w *worker) identityToRecover() string {
	status := w.net.Status
	if s := tables.ServiceStatus(status.ServiceStatus); (s == tables.ServiceRecovering || s == tables.ServiceWaitingForRecoveryShares) && len(status.PreviousIdentities) > 0 {
		// The last recovery did not end, so the service before it has to be recovered.
		return status.PreviousIdentities[len(status.PreviousIdentities)-1].Certificate
	}
	return status.ServiceCertificate
}

// triedSealed reports whether a node has already failed to resume from sealed secrets. Then
// members' shares are needed.
func triedSealed(nodes []plan.NodeView) bool {
	return slices.ContainsFunc(nodes, func(n plan.NodeView) bool {
		return n.Kind == driver.KindRecover && !n.Alive && strings.Contains(n.End(), "sealed resume")
	})
}
