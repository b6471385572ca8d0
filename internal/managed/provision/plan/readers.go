package plan

import (
	"fmt"
	"slices"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// onlyReadersRun reports whether all voters have ended. The network then recovers as if no node ran,
// because readers cannot keep it alive.
func (p *planner) onlyReadersRun() bool {
	runs := func(reader bool) bool {
		return slices.ContainsFunc(p.o.Nodes, func(n NodeView) bool { return n.Alive && n.Reader == reader })
	}
	return !p.o.Fresh && runs(true) && !runs(false) && p.o.alive(p.o.Service.Voters) == 0
}

// countReaders groups the readers by their state.
func (p *planner) countReaders() census {
	var c census
	for _, n := range slices.Concat(p.o.Nodes, p.o.Lost) {
		// A reader answers only once it has caught up. Its certificate is read then.
		silent := n.Silent && (!n.CertificateNotAfter.IsZero() || p.o.Now.Sub(n.StartedAt) > RecoverGrace)
		switch {
		case !n.Reader:
		case n.Status == tables.NodeRetired:
			c.going = c.going || !n.Removable
		case n.Status == "" && n.Alive && n.mayStillJoin(p.o.Now):
			c.coming = append(c.coming, n)
		case n.Status == "":
		case !n.Alive || n.Replace || silent:
			c.bad = append(c.bad, n)
		case n.Status == tables.NodePending:
			c.pending, c.coming = append(c.pending, n), append(c.coming, n)
		case !n.Serves:
			c.coming = append(c.coming, n)
		default:
			c.well = append(c.well, n)
		}
	}
	return c
}

// planReaders brings the network to the wanted number of healthy readers. New readers join
// together. A reader that still serves leaves only when its successor serves.
func (p *planner) planReaders() {
	if s := p.o.Service.Status; s != tables.ServiceOpen && s != tables.ServiceOpening {
		return
	}
	p.readers = true
	c, need := p.countReaders(), p.d.Readers
	missing := need - len(c.well) - len(c.coming)
	useless := slices.IndexFunc(c.bad, func(n NodeView) bool { return !n.Alive || !n.Serves })
	switch {
	case need > 0 && p.o.Service.Readers == nil:
		p.add(Step{
			Kind: StepFail, Ordinal: -1, Reason: model.CodeReadersNotSupported,
			Message: fmt.Sprintf("release %s has no readers: upgrade the network, or set the number of readers to 0", p.o.Target),
		})
	case useless >= 0:
		p.add(nodeStep(StepRetire, c.bad[useless], reasonToReplace(c.bad[useless:useless+1]), c.bad[useless].End()))
	case len(c.well) >= need && len(c.coming) > 0 && !p.upgradesReader(c):
		p.dismissReader(c.coming[0])
	case len(c.pending) > 0:
		p.add(nodeStep(StepTrust, c.pending[0], "Joining", ""))
	case missing > 0:
		for range missing {
			p.start("Missing")
		}
	case need > 0 && !p.o.ReadersOpen:
		p.add(Step{Kind: StepEndpoint, Ordinal: -1, Reader: true, Reason: "Readers"})
	case len(c.coming) > 0 && c.coming[0].Waiting != "":
		p.wait("Joining", "reader %d is waiting to start: %s", c.coming[0].Ordinal, c.coming[0].Waiting)
	case len(c.coming) > 0:
		p.wait("Joining", "reader %d does not serve yet", c.coming[0].Ordinal)
	case c.going:
		p.wait("Retiring", "a reader is being retired")
	case len(c.bad) > 0:
		p.retire(p.nodeToRetire(c.bad), "Replaced")
	case len(c.well) > need:
		p.retire(p.nodeToRetire(c.well), "TooMany")
	default:
		p.planUpgrade(c.well)
	}
}

// upgradesReader reports whether a new reader is to replace one of another release.
func (p *planner) upgradesReader(c census) bool {
	return p.d.Readers > 0 && c.coming[0].Release == p.o.Target && slices.ContainsFunc(c.well, func(n NodeView) bool { return n.Release != p.o.Target })
}

// dismissReader removes a reader that is no longer wanted before it serves.
func (p *planner) dismissReader(n NodeView) {
	kind := StepRetire
	if n.Status == "" {
		kind = StepDiscard
	}
	p.add(nodeStep(kind, n, "TooMany", ""))
}

// missingReaders describes how many readers serve, or returns "" if enough of them do.
func missingReaders(d model.Desired, o Observed) string {
	serving := len(o.ReaderAddresses())
	if o.Service.Status != tables.ServiceOpen || serving >= d.Readers {
		return ""
	}
	return fmt.Sprintf("%d of %d readers serve clients", serving, d.Readers)
}
