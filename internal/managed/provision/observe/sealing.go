package observe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"synod/client"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
)

// sealWithin is how long a node may take to seal, after it has joined or members have allowed that.
const sealWithin = 20 * time.Second

// coveredWithin replaces sealWithin while the files of other nodes would bring the service back. It also holds
// for errors, which a new node can report until it has caught up.
const coveredWithin = 2 * time.Minute

// unsealed is a voter without sealed keys.
type unsealed struct {
	ordinal int
	fault   string
	failed  bool // it has tried
	lasted  time.Duration
}

// overdue returns a sentence for each node that should have sealed by now.
func overdue(nodes []unsealed, covered bool) (faults []string) {
	for _, n := range nodes {
		late := n.failed || n.lasted >= sealWithin
		if covered {
			late = n.lasted >= coveredWithin
		}
		if late {
			faults = append(faults, fmt.Sprintf("node %d has not sealed: %s", n.ordinal, driver.ShortLine(n.fault)))
		}
	}
	return faults
}

// sealingState is what ReadSealing remembers between two observations.
type sealingState struct {
	forbiddenAt   trustSource          // only a transaction can allow sealing, so an idle network gets no request
	unsealedSince map[string]time.Time // by node ID
}

// ReadSealing reads o.Sealing, which stays nil after an error. c is the primary's client.
func (w *Watcher) ReadSealing(ctx context.Context, d driver.Driver, c *client.Client, o *plan.Observed) error {
	if w.sealing.forbiddenAt == sourceOf(o) {
		o.Sealing = &plan.Sealing{}
		return nil
	}
	policy, err := c.Sealing(ctx)
	if err != nil {
		return err
	}
	o.Sealing = &plan.Sealing{Allowed: policy.Allowed}
	if !policy.Allowed {
		w.sealing = sealingState{forbiddenAt: sourceOf(o)}
		return nil
	}
	unsealedSince := map[string]time.Time{}
	var missing []unsealed
	for _, n := range o.Nodes {
		node := w.clients[n.Address]
		if node == nil || !n.Alive || n.Missed > 0 || !slices.Contains(o.Service.Voters, n.NodeID) {
			continue // waiting for it would delay its replacement
		}
		fault, failed := sealingFault(ctx, node)
		if fault == "" {
			o.Sealing.Sealed++
			continue
		}
		unsealedSince[n.NodeID] = cmp.Or(w.sealing.unsealedSince[n.NodeID], o.Now)
		missing = append(missing, unsealed{ordinal: n.Ordinal, fault: fault, failed: failed, lasted: o.Now.Sub(unsealedSince[n.NodeID])})
	}
	// Only on one machine can a ledger be opened with the sealed files of another node; see driver.Disk.Sealed.
	_, oneMachine := d.(driver.Local)
	o.Sealing.Faults = overdue(missing, oneMachine && o.Sealing.Sealed > 0)
	w.sealing.unsealedSince = unsealedSince
	return nil
}

// sealingFault says why a node has no sealed keys, or returns "". failed is true if the node has tried.
func sealingFault(ctx context.Context, node *client.Client) (fault string, failed bool) {
	s, err := node.Sealing(ctx)
	switch {
	case err != nil:
		return err.Error(), false
	case s.Error != "":
		return s.Error, true
	case s.At.SeqNo == 0:
		return "its sealing key is: " + s.Key, false
	}
	return "", false
}
