package plan

import (
	"slices"

	"synod/internal/base/reboot"
	"synod/internal/managed/provision/driver"
)

// EndedMajority returns the ordinals of the voters that have ended, if the others can never commit again, and
// else nil. A node that only does not respond may return, so it does not count.
//
// These are at least half of the voters, and a commit needs more than half. So each committed transaction was
// written to one of their disks, and a recovery loses nothing if it can read them all.
func (o *Observed) EndedMajority() (ordinals []int) {
	voters := o.Service.Voters
	if !o.Service.Known {
		voters = o.LastVoters
	}
	for _, n := range slices.Concat(o.Nodes, o.Lost) {
		if !n.Alive && slices.Contains(voters, n.NodeID) {
			ordinals = append(ordinals, n.Ordinal)
		}
	}
	if len(ordinals)*2 < len(voters) {
		return nil
	}
	return ordinals
}

// unattended reports whether the founders want the service to return without people.
func (p *planner) unattended() bool {
	return p.d.AfterReboot == reboot.Keepers || p.d.AfterReboot == reboot.SealedResume
}

// recoversUnasked reports whether the server recovers a lost quorum without a user's request.
func (p *planner) recoversUnasked() bool {
	o := &p.o
	volatile := func(n NodeView) bool { return n.Volatile != "" }
	recovers := func(n NodeView) bool {
		return n.Alive && n.Kind == driver.KindRecover && !slices.Contains(o.LastVoters, n.NodeID)
	}
	switch {
	case !p.unattended():
		return false
	case o.Fresh || !o.Recovering.IsZero() || len(o.EndedMajority()) == 0:
		return false
	case len(o.Foreign) > 0 || slices.ContainsFunc(o.Nodes, volatile): // their ledgers are on no disk of this server
		return false
	case !o.Service.Known:
		return o.allUnresponsive() && !slices.ContainsFunc(o.Nodes, recovers)
	}
	// An election can still undo a change of the voters that was not committed.
	return o.Service.Primary == "" && o.Leaderless >= SilentAfter
}

// planUnaskedRecovery stops the remaining nodes, unless the check of the disks fails.
func (p *planner) planUnaskedRecovery() {
	p.add(Step{Kind: StepCheckDisks, Ordinal: -1, Reason: "Recovery", Message: "the quorum cannot return; checking that a recovery would lose nothing"})
	p.stopForRecovery()
}

// describeLostQuorum also says why the server does not recover the network by itself.
func (p *planner) describeLostQuorum() string {
	if p.o.DiskFault == "" || !p.recoversUnasked() {
		return p.describeVoters()
	}
	return p.describeVoters() + ". A recovery might lose committed transactions, so a person must request it: " + p.o.DiskFault
}
