package plan

import (
	"fmt"
	"slices"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/tables"
)

const (
	// FirstTries is the number of attempts to start the first node of a new network.
	FirstTries = 3
	// joinGrace is how long a new node may show no progress before it is in the network. It doubles for each
	// node that has not joined, at most joinDoublings times, because the driver may be unable to read its progress.
	joinGrace     = 45 * time.Second
	joinDoublings = 7
	// firstGrace is how long the first node may neither respond nor show progress. A node that recovers gets more time.
	firstGrace = 60 * time.Second
)

// Reasons of steps for nodes that run, but do not do their work. The driver explains them.
const (
	ReasonNoResponse = "NoAnswer"
	ReasonNotJoined  = "NotJoined"
)

// ReasonPrivateLedger is the reason of the wait after the members' last share. It has no time limit, so
// that their work is not thrown away.
const ReasonPrivateLedger = "PrivateLedger"

// Next returns the next steps that bring a network to its desired state, in order. They
// can be taken now, or say what the network waits for. It returns nothing if the network is
// in its desired state. The result depends on the arguments alone.
func Next(d model.Desired, o Observed) []Step {
	p := &planner{d: d, o: o}
	switch {
	case d.Deleted && slices.ContainsFunc(o.Nodes, o.isNewerThanRecord):
		p.wait(model.ReasonDisksFound, "%s", newerDisks)
	case d.Deleted:
		p.planTakeDown()
	case o.HasFoundDisks():
		p.planFoundDisks()
	case o.StatusLost:
		p.wait(model.ReasonStatusLost, "%s", statusLost)
	case o.HasOldNodes() && d.RunningState == model.RunningPaused:
		p.planPause()
	case o.HasOldNodes():
		p.planOldNodes()
	case o.TargetTooOld != "" && d.RunningState != model.RunningPaused:
		p.add(Step{Kind: StepFail, Ordinal: -1, Reason: model.CodeOperationNotAllowed, Message: o.TargetTooOld})
	case p.planEndOfMove():
	case d.RunningState == model.RunningPaused:
		p.planPause()
	case o.Restoring:
		p.planRestore()
	case p.recoveryBroken(), p.onlyJoinersRun():
		p.stopForRecovery()
	case p.recoversUnasked():
		p.planUnaskedRecovery()
	case !o.Service.Known:
		p.planFirstNode()
	case p.onlyReadersRun():
		p.stopForRecovery()
	default:
		p.planRunning()
	}
	return p.steps
}

type planner struct {
	d     model.Desired
	o     Observed
	steps []Step
	// readers: the voters are as wanted, and the plan is now about the read replicas.
	readers bool
	// staying is a node that would leave, but has the only copy of some entries.
	staying *NodeView
}

func (p *planner) add(s Step) { p.steps = append(p.steps, s) }

// independently marks the steps that plan adds as Independent.
func (p *planner) independently(plan func()) {
	first := len(p.steps)
	plan()
	for i := first; i < len(p.steps); i++ {
		p.steps[i].Independent = true
	}
}

// wait adds a wait, which ends the plan.
func (p *planner) wait(reason, format string, args ...any) {
	p.add(Step{Kind: StepWait, Ordinal: -1, Reason: reason, Message: fmt.Sprintf(format, args...)})
}

func nodeStep(kind StepKind, n NodeView, reason, message string) Step {
	return Step{Kind: kind, Ordinal: n.Ordinal, NodeID: n.NodeID, Zone: n.Zone, Release: n.Release, Reader: n.Reader, Reason: reason, Message: message}
}

func (p *planner) planTakeDown() {
	// Members get their recovery shares at the opening, so nobody could restore an earlier backup.
	mayHaveData := len(p.o.Nodes) > 0 && !p.o.Fresh && p.o.Service.Status != tables.ServiceOpening
	hasKeptDisks := p.o.KeptReason != "" // the step then ends the deletion, also if no node is left
	if p.o.OwesFinalBackup && (mayHaveData || hasKeptDisks) {
		p.add(Step{Kind: StepFinalBackup, Ordinal: -1, Reason: "Deleted"})
		return
	}
	for _, n := range p.o.Nodes {
		p.add(nodeStep(StepDiscard, n, "Deleted", "the network is deleted"))
	}
	p.add(Step{Kind: StepTakeDown, Ordinal: -1, Reason: "Deleted"})
}

// failIfLedgerLost plans to fail the operation if it would stop a voter whose ledger exists only while the
// node runs. format gets the node's ordinal. It reports whether it has planned the failure.
func (p *planner) failIfLedgerLost(nodes []NodeView, format string) bool {
	i := slices.IndexFunc(nodes, func(n NodeView) bool { return n.Alive && !n.Reader && n.Volatile != "" })
	if i >= 0 {
		p.add(Step{Kind: StepFail, Ordinal: -1, Reason: model.CodeOperationNotAllowed, Message: fmt.Sprintf(format, nodes[i].Ordinal) + " The cause: " + nodes[i].Volatile})
	}
	return i >= 0
}

func (p *planner) planPause() {
	if p.failIfLedgerLost(p.o.Nodes, "a pause would lose the ledger of node %d, so the nodes run on. Resume the network, so that lost nodes are replaced again.") {
		return
	}
	if p.o.AnyAlive() {
		p.add(Step{Kind: StepPause, Ordinal: -1, Reason: "Paused", Message: "the network is paused"})
	}
}

// planFirstNode starts a network of which no node responds. It creates a new service, or
// recovers the earlier one from the files of its nodes.
func (p *planner) planFirstNode() {
	for _, n := range p.o.Nodes {
		if !n.Alive {
			continue
		}
		if n.isWaitingSpare() {
			p.add(nodeStep(StepDiscard, n, "NotNeeded", "the network has no nodes that it could join"))
			return
		}
		if p.o.StartedBeforeRecovery(n) && n.Unresponsive >= SilentAfter {
			p.stopForRecovery()
			return
		}
		// Only these nodes have the network's data: keep them.
		if !p.o.Fresh && p.o.allUnresponsive() {
			p.wait(model.ReasonQuorumLost, "%s. If the nodes are lost for good, %s", p.describeVoters(), p.recoveryHint())
			return
		}
		if n.Waiting != "" {
			p.wait("FirstNode", "node %d is waiting to start: %s", n.Ordinal, n.Waiting)
			return
		}
		// Only a recovery starts a network again, and a node whose certificate was read has served.
		starts := p.o.Fresh || n.Kind == driver.KindRecover && n.CertificateNotAfter.IsZero()
		switch late := n.Quiet(p.o.Now) >= firstGrace; {
		case !starts: // as when the primary retires between two requests
			p.wait("NoPrimary", "no primary has responded")
		case late && n.Kind == driver.KindRecover: // another node would read the same ledger from its beginning
			p.add(nodeStep(StepWait, n, ReasonNoResponse, fmt.Sprintf("has not responded for %v, and may still be reading the ledger", firstGrace)))
		case late && p.o.Fresh:
			p.add(nodeStep(StepDiscard, n, ReasonNoResponse, fmt.Sprintf("no response for %v", firstGrace)))
		default:
			p.wait("FirstNode", "node %d is starting", n.Ordinal)
		}
		return
	}
	kind, message, rel := driver.KindStart, "", p.o.Target
	switch {
	case p.d.RestoreFrom != nil || !p.o.Fresh:
		kind = driver.KindRecover
		if p.failAfterRestores() {
			return
		}
		message = p.lastRecoveryError()
		if slices.ContainsFunc(p.o.Nodes, func(n NodeView) bool { return n.Release == p.o.Runs }) {
			rel = p.o.Runs
		}
	case !p.o.Recovering.IsZero(): // the disks that the network had found are gone
		p.add(Step{Kind: StepFail, Ordinal: -1, Reason: model.CodeOperationNotAllowed, Message: "the network has no disk to recover from. Put its disks back, or create it again to start empty"})
		return
	default:
		if p.discardFailedStarts() {
			return
		}
	}
	if rel == p.o.Target && !p.o.TargetKnown {
		p.failUnknownRelease()
		return
	}
	p.add(Step{Kind: StepStart, Ordinal: -1, NodeKind: kind, Zone: p.zone(), Release: rel, Reason: "FirstNode", Message: message})
}

// stopForRecovery stops the remaining nodes of a network without a majority, because a
// service recovers on a single node.
func (p *planner) stopForRecovery() {
	responding := slices.DeleteFunc(slices.Clone(p.o.Nodes), func(n NodeView) bool { return n.Unresponsive >= SilentAfter })
	if p.failIfLedgerLost(responding, "a recovery would lose the ledger of node %d, so it runs on. Restore a backup under another name.") {
		return
	}
	p.add(Step{Kind: StepPause, Ordinal: -1, Reason: "Recovery", Message: "stopping the remaining nodes; the service recovers from the longest ledger"})
}

// discardFailedStarts discards the nodes of failed attempts to start a new network. After
// FirstTries attempts the network fails.
func (p *planner) discardFailedStarts() bool {
	why, tries := "", 0
	for _, n := range p.o.Nodes {
		tries, why = n.Ordinal+1, n.End()
	}
	if tries >= FirstTries {
		p.add(Step{Kind: StepFail, Ordinal: -1, Reason: model.CodeFirstNodeFailed, Message: fmt.Sprintf("the first node stopped %d times; last cause: %s", tries, why)})
		return true
	}
	for _, n := range p.o.Nodes {
		p.add(nodeStep(StepDiscard, n, "Ended", n.End()))
	}
	return false
}

// planRunning plans the next steps for a network with a node that responds.
func (p *planner) planRunning() {
	// Nodes that fail at each start would pile up if their disks cannot be deleted. So with several of them, repairs wait.
	if p.o.unlistedEnded() < FirstTries {
		p.independently(p.planCleanUp)
	} else {
		p.planCleanUp()
	}
	s := p.o.Service
	asked, headless := !p.o.Recovering.IsZero(), s.Primary == "" && p.o.Leaderless >= SilentAfter
	switch {
	case asked && (p.lostForGood() || headless && slices.ContainsFunc(p.o.Nodes, p.o.StartedBeforeRecovery)):
		p.stopForRecovery()
		return
	case p.o.QuorumLost() && p.o.Fresh && p.d.RestoreFrom == nil:
		for _, n := range p.o.Nodes { // nothing in them is of value yet: it begins again
			p.add(nodeStep(StepDiscard, n, "Ended", n.End()))
		}
		return
	case p.o.QuorumLost():
		p.wait(model.ReasonQuorumLost, "%s. If the other nodes are lost for good, %s", p.describeVoters(), p.recoveryHint())
		return
	case p.planForeignRemoval():
		return
	case s.Primary == "":
		p.wait("NoPrimary", "the nodes have no primary")
		return
	case p.o.MissingOperator != nil:
		p.planWithoutOperator(*p.o.MissingOperator)
		return
	case p.o.Operator != tables.MemberActive:
		p.add(Step{Kind: StepActivate, Ordinal: -1, NodeID: s.Primary, Reason: "Operator"})
		return
	}
	p.independently(p.planRenewal)
	p.planFewerVoters()
	p.markForHost()
	if p.planWaitAfterDenial() || p.planMembership() {
		return
	}
	if s.Status == tables.ServiceOpen && p.staying == nil && p.planEndOfUpgrade() {
		return
	}
	if p.planEndpoint() {
		return
	}
	if p.o.Unvouched != "" { // only now, so that keepers do not open a service that still lacks nodes
		p.add(Step{Kind: StepVouch, Ordinal: -1, NodeID: s.Primary, Reason: "Recovery", Message: "the new key is " + p.o.Unvouched})
	}
	p.planOpening()
	if p.planWaitForVoters() {
		return
	}
	p.planStaying()
	p.planMove()
	p.planReaders()
}

// planEndpoint makes the network reachable for clients. It reports whether it has planned a step or a wait.
func (p *planner) planEndpoint() bool {
	switch {
	case !p.o.EndpointOpen:
		p.add(Step{Kind: StepEndpoint, Ordinal: -1, Reason: "Endpoint"})
		return true
	case !p.o.EndpointServes:
		p.wait("Endpoint", "the endpoint does not serve the service certificate yet")
		return true
	}
	return false
}

// planCleanUp removes nodes that are no longer needed. While a service recovers, it keeps the
// files of all nodes.
func (p *planner) planCleanUp() {
	recovering := p.o.Service.Status != tables.ServiceOpen && p.o.Service.Status != tables.ServiceOpening
	for _, n := range p.o.Nodes {
		switch {
		case n.Removable && !recovering:
			p.remove(StepForget, n, "Retired", "no longer part of the consensus")
		case n.isWaitingSpare() && p.spareIsUseless():
			p.add(nodeStep(StepDiscard, n, "NotNeeded", "there are no earlier ledger files that it could bring"))
		case n.Status != "" || recovering:
		case p.o.Service.Primary == "":
			// Keep it: the node that responds may be out of date, and this one may already vote.
		case n.Found:
			p.add(nodeStep(StepKeepDisk, n, "Found", "its disk is of another service"))
		case !n.Alive:
			p.remove(StepDiscard, n, "Ended", n.End())
		case !p.mayStillJoin(n) && p.hasWhatVotersLack(n): // anybody may delete the row of a retired node
			p.remove(StepDiscard, n, "Retired", "the service no longer lists it")
		case !p.mayStillJoin(n):
			p.add(nodeStep(StepDiscard, n, ReasonNotJoined, fmt.Sprintf("did not join, and showed no progress for %v", p.joinGrace())))
		}
	}
	for _, n := range p.o.Lost {
		if n.Removable && !recovering {
			p.add(nodeStep(StepForget, n, "Retired", "no longer part of the consensus"))
		}
	}
}

// lostForGood is QuorumLost after a recovery was requested. Nodes that the recovery started
// count as alive while they run, even if they do not respond: they may respond again, and they
// hold the members' decisions since then.
func (p *planner) lostForGood() bool {
	q := *p
	q.o.Nodes = slices.Clone(q.o.Nodes)
	for i, n := range q.o.Nodes {
		q.o.Nodes[i].Silent = n.Silent && p.o.StartedBeforeRecovery(n)
	}
	return q.o.QuorumLost()
}

// recoveryHint returns the advice for a user whose network has lost its majority.
func (p *planner) recoveryHint() string {
	if p.o.Recovering.IsZero() {
		return "recover the network"
	}
	return "cancel this recovery and start another one"
}

// describeVoters describes how many voting nodes are left.
func (p *planner) describeVoters() string {
	if !p.o.Service.Known {
		return fmt.Sprintf("no node has responded for at least %v", SilentAfter)
	}
	return fmt.Sprintf("%d of %d voting nodes are left: nothing can be committed", p.o.alive(p.o.Service.Voters), len(p.o.Service.Voters))
}

func (p *planner) failUnknownRelease() {
	message := fmt.Sprintf("this server has no release %q", p.o.Target)
	if p.d.Kind == model.KindLedger {
		message += " with synod-ledger"
	}
	p.add(Step{Kind: StepFail, Ordinal: -1, Reason: model.CodeReleaseUnknown, Message: message})
}

// planOpening opens a new service once enough members with recovery keys are active. A
// recovered service is opened by its members, or by the operator if only it holds a share.
func (p *planner) planOpening() {
	s := p.o.Service
	if s.CannotOpen != "" {
		p.failOpening()
		return
	}
	switch s.Status {
	case tables.ServiceOpen:
		if p.o.SetAside {
			p.add(Step{Kind: StepKeepAside, Ordinal: -1, Reason: "Restored", Message: "the restored service is open"})
		}
	case tables.ServiceOpening:
		if p.o.OpenRefused {
			actions := "transition_service_to_open"
			if p.d.Kind == model.KindLedger {
				actions = "install_sample_application, which sets the ledger up, and " + actions
			}
			p.add(Step{
				Kind: StepWaitMembers, Ordinal: -1, Reason: "MembersToOpen", Background: true,
				Message: "only members may open the service (" + actions + ")",
			})
			return
		}
		if s.ActiveHolders >= max(s.Threshold, 1) {
			p.add(Step{Kind: StepOpen, Ordinal: -1, NodeID: s.Primary, Reason: "Opening"})
			return
		}
		p.add(Step{Kind: StepWaitMembers, Ordinal: -1, Reason: "MembersToActivate", Background: true, Message: fmt.Sprintf(
			"the service opens when %d of the %d members with recovery keys are active; active now: %d (synod member activate)", s.Threshold, s.Holders, s.ActiveHolders)})
	case tables.ServiceRecovering:
		if s.Resumes {
			p.wait("Resuming", "the service resumes from sealed secrets when enough nodes are back")
			return
		}
		if p.o.operatorReopens() {
			p.add(Step{Kind: StepReopen, Ordinal: -1, NodeID: s.Primary, Reason: "Recovery"})
			return
		}
		p.waitForMembers("RecoveryVote")
	case tables.ServiceWaitingForRecoveryShares:
		if s.OperatorHolds && !s.ShareSent {
			p.add(Step{Kind: StepShare, Ordinal: -1, NodeID: s.Primary, Reason: "Recovery"})
			return
		}
		if s.needsNoShares() {
			p.wait("Recovery", "the nodes are reading the private part of the ledger")
			return
		}
		if s.SharesEnough {
			p.wait(ReasonPrivateLedger, "the nodes have enough shares, and are reading the private part of the ledger")
			return
		}
		p.waitForMembers("RecoveryShares")
	}
}

// planRestore plans to replace the network's data with a backup.
func (p *planner) planRestore() {
	if !p.o.Fresh && p.failIfLedgerLost(p.o.Nodes, "a restore in place could not keep the ledger of node %d, so nothing was changed. Restore under another name.") {
		return
	}
	if !p.o.Staged {
		p.add(Step{Kind: StepFetch, Ordinal: -1, Reason: "Restore", Message: "fetching and verifying the backup"})
		return
	}
	kind, message := StepSetAside, "replaced by a backup; its disk stays"
	if p.o.Fresh {
		kind, message = StepDiscard, "replaced by a backup"
	}
	for _, n := range slices.Backward(p.o.Nodes) {
		p.add(nodeStep(kind, n, "Restored", message))
	}
	p.add(Step{Kind: StepAdopt, Ordinal: -1, Reason: "Restore"})
}
