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

// sealingState is what ReadSealing remembers between two observations.
type sealingState struct {
	forbiddenAt   trustSource          // only a transaction can allow sealing, so an idle network gets no request
	unsealedSince map[string]time.Time // by node ID
}

// ReadSealing reads o.Sealing, which stays nil after an error. c is the primary's client.
func (w *Watcher) ReadSealing(ctx context.Context, c *client.Client, o *plan.Observed) error {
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
		if failed || o.Now.Sub(unsealedSince[n.NodeID]) >= sealWithin {
			o.Sealing.Faults = append(o.Sealing.Faults, fmt.Sprintf("node %d has not sealed: %s", n.Ordinal, driver.ShortLine(fault)))
		}
	}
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
