package plan

import (
	"fmt"
	"slices"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// A network's status can be lost, or be older than its disks: Velero restores resources without their status, and
// server.db can come from a backup. So the disks say themselves whether they may have data. The first nodes of
// a new network are provisional until clients can reach them. Every other disk counts as a copy of a ledger.

// statusLost describes a Network that a tool has restored without its disks, or before them.
const statusLost = "the network was restored without its status, and has no disks. Restore its disks. To start empty, delete the network and create it again"

const newerDisks = "the disks are of a network with this name that was created later, so this deletion was not meant for them. Cancel it, or move the disks elsewhere"

// MayDelete reports whether the disk of a node may be deleted. It is the only place that decides this, for all drivers.
func (o *Observed) MayDelete(d model.Desired, n NodeView) bool {
	switch {
	case d.Deleted: // a person has asked for it
		return !o.isNewerThanRecord(n)
	case n.Found:
		return false
	case !n.MayHaveData(), o.NeverOpened:
		return true
	case slices.Contains(o.Attempts, n.Ordinal): // the longest ledger is on another disk
		return true
	}
	// The service runs without the node, so its voters have the ledger. remove waits for them to fetch its beginning.
	runs := o.Service.Status == tables.ServiceOpen || o.Service.Status == tables.ServiceOpening
	return runs && o.Service.Primary != "" && !slices.Contains(o.Service.Voters, n.NodeID)
}

// isNewerThanRecord reports whether a disk is of a later network with this name. The record then comes from a backup.
func (o *Observed) isNewerThanRecord(n NodeView) bool {
	return n.Found && n.NetworkSince.After(o.CreatedAt)
}

// unlistedEnded counts the stopped nodes that the service does not list.
func (o *Observed) unlistedEnded() (count int) {
	for _, n := range o.Nodes {
		count += flag(!n.Alive && n.Status == "")
	}
	return count
}

// HasFoundDisks reports whether the network has found disks, and no service of its own that runs.
func (o *Observed) HasFoundDisks() bool {
	found := slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.Found })
	ownRuns := slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return !n.Found && n.Alive && n.MayHaveData() })
	return found && !ownRuns
}

// RunningService returns the certificate of the service that a running node has started, or "".
func (o *Observed) RunningService() string {
	for _, n := range slices.Backward(o.Nodes) {
		if n.Alive && n.Address != "" && n.ServiceCertificate != "" {
			return n.ServiceCertificate
		}
	}
	return ""
}

// planFoundDisks waits for a person. The disks may be an old copy, or the original network may still run, and
// then a recovery would make a second service from the same ledger.
func (p *planner) planFoundDisks() {
	for _, n := range p.o.Nodes {
		if !n.Found && !n.MayHaveData() { // the network was restored before its disks, and has begun to start empty
			p.add(nodeStep(StepDiscard, n, "NotNeeded", "the network has found the disks of an earlier service"))
		}
	}
	switch {
	case len(p.steps) > 0:
	case p.o.Recovering.IsZero():
		p.wait(model.ReasonDisksFound, "%s", p.o.describeFoundDisks())
	case p.o.Recovering.Before(p.o.CreatedAt):
		p.add(Step{
			Kind: StepFail, Ordinal: -1, Reason: model.CodeOperationNotAllowed,
			Message: "this recovery was requested before the network was restored. To recover from the disks that it has found, request a new one",
		})
	case p.o.AnyAlive() && p.o.RunningService() == "": // only the disks can say which service this is
		p.stopForRecovery()
	default:
		p.add(Step{Kind: StepAdoptDisks, Ordinal: -1, Reason: "Recovery", Message: "reading which service the disks belong to"})
	}
}

func (o *Observed) describeFoundDisks() string {
	found := slices.DeleteFunc(slices.Clone(o.Nodes), func(n NodeView) bool { return !n.Found })
	return fmt.Sprintf("the network has found disks that it did not create (%s). They may be an old copy, or their service may still run elsewhere. "+
		"If neither is so, recover the network from them with synod network recover, or kubectl synod recover. To start empty, move these disks elsewhere, or use another name", nodeNames(found))
}
