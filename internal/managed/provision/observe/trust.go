package observe

import (
	"context"
	"slices"

	"synod/client"
	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// trustState is what ReadTrust remembers between two observations.
type trustState struct {
	hides map[string]bool // nodewire.Version.HidesMembers, by node ID

	certificate string // of the service from which last was read
	commit      uint64 // its commit at that time
	last        plan.Trust
}

// ReadTrust reads what members still have to do to keep the operator out. After an error, o.Trust stays nil.
func (w *Watcher) ReadTrust(ctx context.Context, c *client.Client, o *plan.Observed) error {
	var commit uint64
	for _, n := range o.Nodes {
		if n.NodeID == o.Service.Primary {
			commit = n.Seqno
		}
	}
	t := &w.trust
	if t.certificate != o.Service.Certificate || t.commit != commit {
		members, err := c.Members(ctx)
		if err != nil {
			return err
		}
		t.last.OperatorVisible = slices.ContainsFunc(members, func(m client.MemberInfo) bool { return tables.IsVisibleOperator(m.Data) })
		t.last.NoMembers = len(operatorsOf(members)) == len(members)
		t.certificate, t.commit = o.Service.Certificate, commit
	}
	trust := t.last
	var err error
	if trust.OldNodes, err = w.hasOldNodes(ctx, o); err != nil {
		return err
	}
	o.Trust = &trust
	return nil
}

// hasOldNodes reports whether a node runs that shows hidden members to applications. It asks each node
// once, because a release's name says nothing about its code.
func (w *Watcher) hasOldNodes(ctx context.Context, o *plan.Observed) (old bool, err error) {
	running := map[string]bool{}
	for _, n := range o.Nodes {
		c := w.clients[n.Address]
		if c == nil || !n.Alive || n.Status != tables.NodeTrusted {
			continue
		}
		hides, known := w.trust.hides[n.NodeID]
		if !known && n.Missed > 0 {
			continue // waiting for it would delay its replacement
		}
		if !known {
			var version nodewire.Version
			if _, err := c.Get(ctx, "/node/version", &version); err != nil {
				return false, err
			}
			hides = version.HidesMembers
		}
		running[n.NodeID] = hides
		old = old || !hides
	}
	w.trust.hides = running
	return old, nil
}
