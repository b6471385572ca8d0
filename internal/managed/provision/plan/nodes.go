package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/release"
	"synod/internal/store/tables"
)

// census groups the nodes of a network by their state.
type census struct {
	healthy []NodeView // Trusted and voting, and nothing is wrong
	bad     []NodeView // in the network, to be replaced
	joining []NodeView // started, not voting yet
	pending []NodeView // of these, Pending
	leaving bool       // a node is Retired, but the others still depend on it
}

// mayStillJoin reports whether a running node that is not in the network yet has time left to join.
func (p *planner) mayStillJoin(n NodeView) bool {
	return n.Waiting != "" || n.Quiet(p.o.Now) <= p.joinGrace()
}

func (p *planner) joinGrace() time.Duration { return joinGrace << min(p.o.NotJoined, joinDoublings) }

// hangs reports whether a node that has joined, but has never served, is lost. It cannot respond while
// it loads its snapshot.
func (p *planner) hangs(n NodeView) bool {
	grace := RecoverGrace
	if p.targetMayHaveEnded(n) {
		grace = min(grace, p.joinGrace())
	}
	return n.Silent && n.Quiet(p.o.Now) > grace
}

// targetMayHaveEnded reports whether a voter has ended since a node's start. If the node joins through that voter,
// it never learns that it is trusted, because it asks only one address.
func (p *planner) targetMayHaveEnded(n NodeView) bool {
	return slices.ContainsFunc(p.o.Nodes, func(v NodeView) bool {
		return !v.Alive && !v.EndedAt.Before(n.StartedAt) && slices.Contains(p.o.Service.Voters, v.NodeID)
	})
}

// takeCensus groups the nodes that vote, or will vote.
func (p *planner) takeCensus() census {
	var c census
	for _, n := range slices.Concat(p.o.Nodes, p.o.Lost) {
		lost := !slices.ContainsFunc(p.o.Nodes, func(m NodeView) bool { return m.NodeID == n.NodeID && m.Ordinal == n.Ordinal })
		votes := slices.Contains(p.o.Service.Voters, n.NodeID)
		switch {
		case n.isWaitingSpare(), n.isWaitingToMove(), n.Reader:
		case n.Status == tables.NodeRetired:
			c.leaving = c.leaving || !n.Removable
		case n.Status == "" && n.Alive && p.mayStillJoin(n):
			c.joining = append(c.joining, n)
		case n.Status == "":
		case lost || !n.Alive || n.Replace || votes && n.Silent || p.hangs(n) || n.staysStalled():
			c.bad = append(c.bad, n)
		case n.Status == tables.NodePending:
			c.pending, c.joining = append(c.pending, n), append(c.joining, n)
		case !votes:
			c.joining = append(c.joining, n)
		default:
			c.healthy = append(c.healthy, n)
		}
	}
	return c
}

// planMembership replaces dead nodes, and brings the network to the wanted number of
// healthy nodes. It makes one change at a time, and adds a node before it retires one.
// It reports whether it has planned a step or a wait.
func (p *planner) planMembership() bool {
	c := p.takeCensus()
	for _, n := range c.bad {
		// These have no vote, so they need no replacement first. They would pile up if all new nodes fail.
		if n.Status == tables.NodePending || !n.Alive && !slices.Contains(p.o.Service.Voters, n.NodeID) {
			p.add(nodeStep(StepRetire, n, "Ended", n.End()))
			return true
		}
		if n.staysStalled() && !slices.Contains(p.o.Service.Voters, n.NodeID) {
			p.add(nodeStep(StepRetire, n, "Replaced", "it stores no new transactions"))
			return true
		}
	}
	if len(c.pending) > 0 {
		p.add(nodeStep(StepTrust, c.pending[0], "Joining", ""))
		return true
	}
	need := p.d.NodeCount
	missing := need - len(c.healthy) - len(c.joining)
	opening := p.o.Service.Status != tables.ServiceOpen
	c.bad = p.withoutStaying(c.bad) // such a node still gets a successor, which may be able to fetch its files
	switch {
	case opening && missing > 0:
		// Nodes that join from this machine are trusted at once, so all can start together.
		for range missing {
			p.start("Missing")
		}
		return true
	case len(c.joining) > 0:
		n := c.joining[0]
		if n.Waiting != "" {
			p.wait("Joining", "node %d is waiting to start: %s", n.Ordinal, n.Waiting)
			return true
		}
		p.wait("Joining", "node %d is joining", n.Ordinal)
		return true
	case c.leaving:
		p.wait("Retiring", "a node is being retired")
		return true
	case missing > 0:
		p.start("Missing")
		return true
	case len(c.bad) > 0:
		p.retire(p.nodeToRetire(c.bad), reasonToReplace(c.bad))
		return true
	case len(c.healthy) > need:
		return p.retireSurplus(c.healthy)
	case IsRecovering(p.o.Service.Status):
		return false // an upgrade may wait for members for days, so it continues once the service is open
	}
	return p.planUpgrade(c.healthy) || p.planSpare()
}

func reasonToReplace(bad []NodeView) string {
	if slices.ContainsFunc(bad, func(n NodeView) bool { return !n.Alive }) {
		return "Ended"
	}
	return "Replaced"
}

// start plans to start a node. It runs the wanted release if the join policy allows
// that, else the release of the other nodes. During a recovery it runs theirs too: on hardware, no other
// code can join then.
func (p *planner) start(reason string) {
	rel, recovering := p.o.Target, IsRecovering(p.o.Service.Status)
	if !p.mayJoin() || recovering {
		for _, n := range p.o.Nodes {
			if n.Status == tables.NodeTrusted && n.Alive && !n.Reader {
				rel = n.Release
			}
		}
	}
	p.add(Step{Kind: StepStart, Ordinal: -1, NodeKind: driver.KindJoin, Zone: p.zone(), Release: rel, Reader: p.readers, Reason: reason})
}

// mayJoin reports whether the join policy allows the wanted release. If all nodes already run
// the wanted release, the join policy is not read. Allowed is then empty, which counts as
// permission.
func (p *planner) mayJoin() bool {
	return p.o.TargetKnown && (len(p.o.Service.Allowed) == 0 || p.o.Service.Allowed.Has(p.o.TargetCode))
}

// zone returns the zone with the fewest nodes, including those that are about to start. Voters and
// read replicas are counted apart.
func (p *planner) zone() string {
	if len(p.d.Zones) == 0 {
		return ""
	}
	in := map[string]int{}
	for _, n := range p.o.Nodes {
		if n.Alive && n.Status != tables.NodeRetired && !n.Replace && !n.Silent && !n.staysStalled() && n.Reader == p.readers {
			in[n.Zone]++
		}
	}
	for _, s := range p.steps {
		if s.Kind == StepStart && s.Reader == p.readers {
			in[s.Zone]++
		}
	}
	return slices.MinFunc(p.d.Zones, func(a, b string) int { return cmp.Compare(in[a], in[b]) })
}

// nodeToRetire returns the node to retire first. Dead and stalled nodes come first, then nodes that brought earlier
// ledger files for the others, then nodes with a damaged ledger, then nodes that lack the host, then nodes that do not
// run the wanted release, then nodes without the only copy of a file, then followers before the primary, then
// nodes on the fullest machine or in the fullest zone, then the newest.
func (p *planner) nodeToRetire(from []NodeView) NodeView {
	in := map[string]int{}
	var peers []NodeView
	for _, n := range p.o.Nodes {
		if n.Status == tables.NodeTrusted && n.Alive && n.Reader == p.readers {
			in[n.Zone]++
			peers = append(peers, n)
		}
	}
	return slices.MinFunc(from, func(a, b NodeView) int {
		return cmp.Or(
			cmp.Compare(flag(a.Alive), flag(b.Alive)),
			cmp.Compare(flag(b.Stalled), flag(a.Stalled)),
			cmp.Compare(flag(b.Spare), flag(a.Spare)),
			cmp.Compare(flag(b.LedgerDamaged), flag(a.LedgerDamaged)),
			cmp.Compare(flag(p.o.lacksHost(b)), flag(p.o.lacksHost(a))),
			// Nodes of the release that is being replaced go first, the primary last among them.
			cmp.Compare(flag(a.Release == p.o.Target), flag(b.Release == p.o.Target)),
			cmp.Compare(flag(p.hasOnlyCopy(a)), flag(p.hasOnlyCopy(b))),
			cmp.Compare(flag(a.NodeID == p.o.Service.Primary), flag(b.NodeID == p.o.Service.Primary)),
			slices.Compare(imbalanceWithout(peers, a), imbalanceWithout(peers, b)),
			cmp.Compare(in[b.Zone], in[a.Zone]),
			cmp.Compare(b.Ordinal, a.Ordinal),
		)
	})
}

// retire plans to retire a node, or to wait if the remaining nodes would have no majority.
func (p *planner) retire(n NodeView, reason string) {
	voters := p.o.Service.Voters
	alive, total := p.o.alive(voters), len(voters)
	lives := n.Alive && !n.Silent
	if slices.Contains(voters, n.NodeID) {
		total--
		if lives {
			alive--
		}
	}
	storing := slices.DeleteFunc(p.o.storing(voters...), func(id string) bool { return id == n.NodeID })
	switch {
	case lives && n.NodeID == p.o.Service.Primary && alive < total:
		p.wait("QuorumAtRisk", "node %d is the primary, and other nodes do not respond; retiring it later", n.Ordinal)
	case lives && p.o.alive(storing)*2 <= total:
		p.wait("QuorumAtRisk", "retiring node %d would leave no majority", n.Ordinal)
	case lives && p.onlyHistory(n):
		p.wait(ReasonHistory, "node %d leaves when another node has fetched the earlier ledger files", n.Ordinal)
	case lives && !n.Reader && p.othersRegister(n):
		p.wait("LoadBalancer", "node %d leaves when the load balancer has had time to register the new nodes", n.Ordinal)
	default:
		p.add(nodeStep(StepRetire, n, reason, n.End()))
	}
}

// othersRegister reports whether a load balancer may not know all voters yet that stay when n leaves.
func (p *planner) othersRegister(n NodeView) bool {
	return slices.ContainsFunc(p.o.Nodes, func(m NodeView) bool {
		return m.Registering && m.Ordinal != n.Ordinal && !m.Silent && slices.Contains(p.o.Service.Voters, m.NodeID)
	})
}

// planUpgrade plans one step of an upgrade. Members first allow the release to join. Then a
// node of this release is added, and planMembership retires an old one.
func (p *planner) planUpgrade(healthy []NodeView) bool {
	old := 0
	for _, n := range healthy {
		if n.Release != p.o.Target {
			old++
		}
	}
	switch {
	case old == 0:
		return false
	case !p.o.TargetKnown:
		p.failUnknownRelease()
	case p.o.Service.Allowed.HardwareOnly() && len(p.o.TargetCode[release.SNPHostData]) == 0:
		lack := "was added without a policy file: add the binary under a new name with synod server releases add --policy"
		if healthy[0].Platform != "" {
			lack = "has virtual machines: start the server with SEV-SNP, and add the image under a new name"
		}
		p.add(Step{
			Kind: StepFail, Ordinal: -1, Release: p.o.Target, Reason: model.CodeReleaseWithoutPolicy,
			Message: fmt.Sprintf("the network admits only nodes on confidential hardware, but release %s %s", p.o.Target, lack),
		})
	case p.mayJoin():
		p.start("Upgrade")
	case p.o.Approving:
		p.add(Step{
			Kind: StepWaitMembers, Ordinal: -1, Release: p.o.Target, Reason: "ReleaseApproval",
			Message: fmt.Sprintf("members vote on the operator's proposal to allow release %s", p.o.Target),
		})
	case p.d.UpgradeStrategy == model.Unsupervised:
		p.add(Step{
			Kind: StepFail, Ordinal: -1, Release: p.o.Target, Reason: model.CodeReleaseNotApproved,
			Message: fmt.Sprintf("the join policy does not allow release %s: have members approve it first, or use the strategy Supervised", p.o.Target),
		})
	default:
		p.add(Step{Kind: StepApprove, Ordinal: -1, NodeID: p.o.Service.Primary, Release: p.o.Target, Reason: "Upgrade"})
	}
	return true
}

// planEndOfUpgrade ends an upgrade: nodes of the replaced release can no longer join.
func (p *planner) planEndOfUpgrade() bool {
	switch {
	case !p.o.Upgrading:
		return false
	case len(p.o.Service.Allowed.Without(p.o.TargetCode)) > 0:
		p.add(Step{Kind: StepDisallow, Ordinal: -1, NodeID: p.o.Service.Primary, Release: p.o.Target, Reason: "Upgrade"})
	case p.o.Service.AllowedPending:
		p.wait("Upgrade", "the join policy without the replaced release is not committed yet")
	default:
		return false
	}
	return true
}

// flag orders false before true.
func flag(b bool) int {
	if b {
		return 1
	}
	return 0
}
