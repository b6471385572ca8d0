package model

import (
	"fmt"
	"strings"
	"time"
)

// KeepersTime is how long keepers may work on a recovery before people are called all the same.
const KeepersTime = 10 * time.Minute

// Values of Reboot.Outcome.
const (
	OutcomeSealedResume = "SealedResume" // nodes have sealed the service's keys
	OutcomeOperator     = "Operator"     // the operator holds the only recovery share
	OutcomeKeepers      = "Keepers"      // enough keepers are alive and current
	OutcomePeople       = "People"
)

// Reboot says what would happen if all nodes of an open service stopped now. It comes from the state
// of the service, whatever the founder has chosen.
type Reboot struct {
	// Outcome says who would open the service again.
	Outcome string `json:"outcome" enum:"SealedResume,Operator,Keepers,People"`
	Message string `json:"message"`
	// Members are all members but operators. The list is empty while none of them has a keeper.
	Members []MemberStatus `json:"members,omitempty"`
}

// MemberStatus names a member, and says how its keeper is.
type MemberStatus struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// HasKeeper: the member has set up a keeper. KeeperReady: this keeper is alive, and would act or is acting.
	HasKeeper   bool `json:"hasKeeper"`
	KeeperReady bool `json:"keeperReady"`
	// Reason says why no keeper acts for the member, or what it is doing.
	Reason string `json:"reason,omitempty"`
}

// Values of Waiting.For, in the order of a recovery.
const (
	WaitingForVotes       = "Votes"
	WaitingForShares      = "Shares"
	WaitingForSuccessions = "Successions" // the service is open, but clients with a trust file refuse it
)

// Waiting says what a recovered service still needs from its members or their keepers.
type Waiting struct {
	For string `json:"for" enum:"Votes,Shares,Successions"`
	// Candidate is the key of the recovered service, as ServiceKey returns it.
	Candidate string `json:"candidate"`
	// Since is when this candidate began to wait for this.
	Since time.Time `json:"since"`
	// People is true if people have to act, and false while keepers are expected to.
	People bool `json:"people"`
	// Members have not done their part yet. Operators are never among them.
	Members []MemberStatus `json:"members,omitempty"`
	// Message says all this in a sentence, and Command is what each of the members runs.
	Message string `json:"message"`
	Command string `json:"command"`
}

// ForKeepers reports whether the service is down until keepers have opened it. w may be nil.
func (w *Waiting) ForKeepers() bool { return w != nil && !w.People && w.For != WaitingForSuccessions }

// RecoveryObstacle returns the condition that shows a fault which keepers cannot end, such as a full disk. It reports
// false if the network is down only because its recovery has not ended. Status.Waiting cannot tell: it still names
// the keepers while no node takes their votes.
func (n Network) RecoveryObstacle() (Condition, bool) {
	available, degraded, stalled := n.Condition(ConditionAvailable), n.Condition(ConditionDegraded), n.Condition(ConditionStalled)
	switch {
	case !IsRecovering(available.Reason):
		return available, true
	case degraded.Reason == ReasonDiskFull, degraded.Reason == ReasonNodesStalled:
		return degraded, true
	}
	return stalled, stalled.Status == "True"
}

// ForPeople reports whether people have to act. w may be nil.
func (w *Waiting) ForPeople() bool { return w != nil && w.People }

// Names lists the members, or the first ten of a large consortium.
func (w *Waiting) Names() string {
	const namesMax = 10
	var names []string
	for _, m := range w.Members[:min(len(w.Members), namesMax)] {
		names = append(names, m.Name)
	}
	if len(w.Members) > namesMax {
		names = append(names, fmt.Sprintf("and %d more", len(w.Members)-namesMax))
	}
	return strings.Join(names, ", ")
}
