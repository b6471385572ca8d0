package plan

import (
	"fmt"
	"slices"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// onlyReadersRun reports whether all voters have ended. The network then recovers as if no node ran,
// because read replicas cannot keep it alive.
func (p *planner) onlyReadersRun() bool {
	runs := func(reader bool) bool {
		return slices.ContainsFunc(p.o.Nodes, func(n NodeView) bool { return n.Alive && n.Reader == reader })
	}
	return !p.o.Fresh && runs(true) && !runs(false) && p.o.alive(p.o.Service.Voters) == 0
}

// countReaders groups the read replicas by their state.
func (p *planner) countReaders() census {
	var c census
	for _, n := range slices.Concat(p.o.Nodes, p.o.Lost) {
		// A read replica responds only once it has caught up. Its certificate is read then.
		silent := n.Silent && !n.CertificateNotAfter.IsZero() || p.hangs(n)
		switch {
		case !n.Reader:
		case n.Status == tables.NodeRetired:
			c.leaving = c.leaving || !n.Removable
		case n.Status == "" && n.Alive && p.mayStillJoin(n):
			c.joining = append(c.joining, n)
		case n.Status == "":
		case !n.Alive || n.Replace || silent || n.staysStalled():
			c.bad = append(c.bad, n)
		case n.Status == tables.NodePending:
			c.pending, c.joining = append(c.pending, n), append(c.joining, n)
		case !n.Serves:
			c.joining = append(c.joining, n)
		default:
			c.healthy = append(c.healthy, n)
		}
	}
	return c
}

// planReaders brings the network to the wanted number of healthy read replicas. New read replicas join
// together. A read replica that still serves leaves only when its successor serves.
func (p *planner) planReaders() {
	if s := p.o.Service.Status; s != tables.ServiceOpen && s != tables.ServiceOpening {
		return
	}
	p.readers = true
	c, need := p.countReaders(), p.d.Readers
	missing := need - len(c.healthy) - len(c.joining)
	useless := slices.IndexFunc(c.bad, func(n NodeView) bool { return !n.Alive || !n.Serves })
	switch {
	case useless >= 0:
		p.add(nodeStep(StepRetire, c.bad[useless], reasonToReplace(c.bad[useless:useless+1]), c.bad[useless].End()))
	case len(c.healthy) >= need && len(c.joining) > 0 && !p.upgradesReader(c):
		p.dismissReader(c.joining[0])
	case len(c.pending) > 0:
		p.add(nodeStep(StepTrust, c.pending[0], "Joining", ""))
	case missing > 0:
		for range missing {
			p.start("Missing")
		}
	case need > 0 && !p.o.ReadersOpen:
		p.add(Step{Kind: StepEndpoint, Ordinal: -1, Reader: true, Reason: "Readers"})
	case len(c.joining) > 0 && c.joining[0].Waiting != "":
		p.wait("Joining", "read replica %d is waiting to start: %s", c.joining[0].Ordinal, c.joining[0].Waiting)
	case len(c.joining) > 0:
		p.wait("Joining", "read replica %d does not serve yet", c.joining[0].Ordinal)
	case c.leaving:
		p.wait("Retiring", "a read replica is being retired")
	case len(c.bad) > 0:
		p.retire(p.nodeToRetire(c.bad), "Replaced")
	case len(c.healthy) > need:
		p.retire(p.nodeToRetire(c.healthy), "TooMany")
	default:
		p.planUpgrade(c.healthy)
	}
}

// upgradesReader reports whether a new read replica is to replace one of another release.
func (p *planner) upgradesReader(c census) bool {
	return p.d.Readers > 0 && c.joining[0].Release == p.o.Target && slices.ContainsFunc(c.healthy, func(n NodeView) bool { return n.Release != p.o.Target })
}

// dismissReader removes a read replica that is no longer wanted before it serves.
func (p *planner) dismissReader(n NodeView) {
	kind := StepRetire
	if n.Status == "" {
		kind = StepDiscard
	}
	p.add(nodeStep(kind, n, "TooMany", ""))
}

// missingReaders describes how many read replicas serve, or returns "" if enough of them do.
func missingReaders(d model.Desired, o Observed) string {
	serving := len(o.ReaderAddresses())
	if o.Service.Status != tables.ServiceOpen || serving >= d.Readers {
		return ""
	}
	return fmt.Sprintf("%d of %d read replicas serve clients", serving, d.Readers)
}
