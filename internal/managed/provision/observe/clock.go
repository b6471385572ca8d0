package observe

import (
	"context"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/provision/plan"
)

// clockState has what a watcher needs after a clock was ahead, and has been corrected.
type clockState struct {
	notBefore map[string]time.Time    // of nodes' certificates, by node ID
	noticed   map[time.Time]time.Time // when a stored start was first seen to be in the future, by that start in UTC
}

func newClockState() clockState {
	return clockState{notBefore: map[string]time.Time{}, noticed: map[time.Time]time.Time{}}
}

// readCertificate reads the hosts and the start of the certificate that a node serves, which ends at notAfter. Nodes' metrics lack
// them, but all releases have the certificate in the node's record. After a failure the start is unknown until the next call.
func (w *Watcher) readCertificate(ctx context.Context, c *client.Client, n *plan.NodeView, notAfter time.Time) {
	n.CertificateNotBefore = time.Time{}
	delete(w.clock.notBefore, n.NodeID)
	var record struct {
		Certificate string `json:"certificate"`
	}
	err := c.Governance(ctx, "service/nodes/"+n.NodeID, &record)
	if err != nil {
		return
	}
	cert, err := identity.ParseCertPEM([]byte(record.Certificate))
	if err != nil {
		return
	}
	n.Hosts = append([]string{}, cert.DNSNames...)
	for _, ip := range cert.IPAddresses {
		n.Hosts = append(n.Hosts, ip.String())
	}
	w.hosts[n.NodeID] = n.Hosts
	if !cert.NotAfter.Equal(notAfter) { // a node serves a renewed one only after its commit
		return
	}
	n.CertificateNotBefore = cert.NotBefore
	w.clock.notBefore[n.NodeID] = cert.NotBefore
}

// correctStarts replaces each start in the future by the time at which that was noticed. Otherwise a node that hangs
// would not time out, and a recovery would take the nodes that it must replace for its own.
func (s clockState) correctStarts(o *plan.Observed) {
	requested := o.Recovering
	o.Recovering = s.corrected(requested, o.Now)
	for i := range o.Nodes {
		n := &o.Nodes[i]
		// Two times of the same wrong clock are noticed together, and must keep their order.
		earlier := n.StartedAt.After(o.Now) && n.StartedAt.Before(requested)
		n.StartedAt = s.corrected(n.StartedAt, o.Now)
		if earlier {
			n.StartedAt = o.Recovering.Add(-time.Nanosecond)
		}
	}
}

func (s clockState) corrected(start, now time.Time) time.Time {
	if !start.After(now) {
		return start
	}
	noticed, known := s.noticed[start.UTC()]
	if !known || noticed.After(now) {
		noticed = now.UTC()
		s.noticed[start.UTC()] = noticed
	}
	return noticed
}
