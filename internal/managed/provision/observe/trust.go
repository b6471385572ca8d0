package observe

import (
	"context"
	"slices"

	"synod/client"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// trustState is what ReadTrust remembers between two observations.
type trustState struct {
	last   plan.Trust
	readAt trustSource
}

// trustSource is all that the tables' part of plan.Trust depends on. So an idle network gets no request.
type trustSource struct {
	certificate, unsignedKey string
	status                   tables.ServiceStatus
	commit                   uint64
}

func sourceOf(o *plan.Observed) trustSource {
	source := trustSource{certificate: o.Service.Certificate, status: o.Service.Status}
	for _, n := range o.Nodes {
		if n.NodeID == o.Service.Primary {
			source.commit = n.Seqno
		}
	}
	return source
}

// ReadTrust reads o.Trust, which stays nil after an error. unsignedKey is the service's key if it may
// still lack a succession, and otherwise "".
func (w *Watcher) ReadTrust(ctx context.Context, c *client.Client, o *plan.Observed, unsignedKey string) error {
	source := sourceOf(o)
	source.unsignedKey = unsignedKey
	if source != w.trust.readAt {
		trust, err := w.readTrustTables(ctx, c, unsignedKey)
		if err != nil {
			return err
		}
		w.trust.last, w.trust.readAt = trust, source
	}
	o.Trust = new(w.trust.last)
	return nil
}

func (w *Watcher) readTrustTables(ctx context.Context, c *client.Client, unsignedKey string) (t plan.Trust, err error) {
	members, err := c.Members(ctx)
	if err != nil {
		return t, err
	}
	// A proposal that sets the operator again, as to take its share away, leaves it inactive. ReadMembers must see that.
	if slices.ContainsFunc(members, func(m client.MemberInfo) bool { return m.ID == w.op.ID() && m.Status != string(tables.MemberActive) }) {
		w.operatorActive = false
	}
	t.OperatorVisible = slices.ContainsFunc(members, func(m client.MemberInfo) bool { return tables.IsVisibleOperator(m.Data) })
	t.NoMembers = len(operatorsOf(members)) == len(members)
	if unsignedKey != "" && !t.NoMembers {
		t.Succession, err = readSuccession(ctx, c, unsignedKey, members)
	}
	return t, err
}
