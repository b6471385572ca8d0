package plan

import (
	"fmt"
	"slices"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/tables"
)

// IsRecovering reports whether a service with this status was recovered or resumed, and is not open yet.
func IsRecovering(status tables.ServiceStatus) bool {
	return status == tables.ServiceRecovering || status == tables.ServiceWaitingForRecoveryShares
}

// AttemptsAfter returns the ordinals of the nodes that unfinished recoveries have left, in ascending order.
// furthest is the node with the longest ledger. No recovery that began after this node has opened its
// service, or one of its nodes would have a longer ledger.
func (o *Observed) AttemptsAfter(furthest int) (ordinals []int) {
	recovered := false
	for _, n := range o.Nodes {
		if n.Ordinal <= furthest || n.Alive {
			continue
		}
		recovered = recovered || n.Kind == driver.KindRecover
		neverStarted := n.Kind == "" && n.NodeID == ""
		if recovered || neverStarted {
			ordinals = append(ordinals, n.Ordinal)
		}
	}
	return ordinals
}

// recoveryBroken reports whether some nodes of a recovery still run, but so many have ended that it cannot open
// its service. It has accepted no writes, so it begins again without a user's request.
func (p *planner) recoveryBroken() bool {
	if p.o.Fresh {
		return false
	}
	if p.o.Service.Known {
		ended := 0
		for _, n := range p.o.Nodes {
			if !n.Alive && slices.Contains(p.o.Service.Voters, n.NodeID) {
				ended++
			}
		}
		return IsRecovering(p.o.Service.Status) && ended > 0 && ended*2 >= len(p.o.Service.Voters)
	}
	// Nodes that have not joined yet wait for the first node for ever, and do not respond.
	firstRuns := slices.ContainsFunc(p.o.Nodes, func(n NodeView) bool { return n.Alive && n.Kind == driver.KindRecover })
	return p.o.WasRecovering && !firstRuns && p.o.allUnresponsive()
}

// onlyJoinersRun reports whether all nodes have ended, except new ones that have never served. These wait for the
// ended nodes for ever, and do not respond. They are no majority, so the recovery begins without a user's request.
func (p *planner) onlyJoinersRun() bool {
	running := slices.DeleteFunc(slices.Clone(p.o.Nodes), func(n NodeView) bool { return !n.Alive })
	hasServed := func(n NodeView) bool {
		return n.Kind != driver.KindJoin || n.LedgerFrom != 0 || !n.CertificateNotAfter.IsZero()
	}
	// Nodes of the earliest releases report no LedgerFrom, so a restarted server cannot tell whether they have served.
	mostHaveEnded := 2*len(running) <= len(p.o.Nodes)
	return !p.o.Service.Known && p.o.allUnresponsive() && mostHaveEnded && !slices.ContainsFunc(running, hasServed)
}

// lastRecoveries returns the newest nodes, as far as each was started to recover.
func (p *planner) lastRecoveries() []NodeView {
	first := len(p.o.Nodes)
	for first > 0 && p.o.Nodes[first-1].Kind == driver.KindRecover {
		first--
	}
	return p.o.Nodes[first:]
}

// failAfterRestores plans to fail the restore of a new network after FirstTries attempts. It reports whether
// it has planned the failure.
func (p *planner) failAfterRestores() bool {
	tries := p.lastRecoveries()
	if !p.o.Fresh || len(tries) < FirstTries {
		return false
	}
	message := fmt.Sprintf("the first node stopped %d times; last cause: %s", len(tries), tries[len(tries)-1].End())
	p.add(Step{Kind: StepFail, Ordinal: -1, Reason: model.CodeFirstNodeFailed, Message: message})
	return true
}

// lastRecoveryError says why the last attempt to recover has ended, or returns "" if there was none. The only
// node of a network may have run the service since its recovery.
func (p *planner) lastRecoveryError() string {
	tries := p.lastRecoveries()
	if len(tries) == 0 || (len(p.o.Nodes) == 1 && !p.o.Fresh && !p.o.Restored) {
		return ""
	}
	return "last attempt failed: " + tries[len(tries)-1].End()
}

// failOpening fails an operation that would wait for ever for the opening. A restore does not wait for it.
//
// The server founds no new service in its place: a damaged ledger can look the same, and members have checked
// and pinned this one.
func (p *planner) failOpening() {
	if p.o.Restored {
		return
	}
	p.add(Step{Kind: StepFail, Ordinal: -1, Reason: model.CodeRecoverySharesMissing, Message: p.o.Service.CannotOpen})
}
