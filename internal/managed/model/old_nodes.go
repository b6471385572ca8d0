package model

import (
	"fmt"

	"synod/internal/base/oldest"
)

// ReasonReleaseTooOld is the reason of ConditionStalled while nodes run that are too old for this server.
// It has no condition of its own, because a server that the user goes back to would never remove that one.
const ReasonReleaseTooOld = "ReleaseTooOld"

// OldNodesAdvice says what to do about a network whose running nodes are too old.
const OldNodesAdvice = "To avoid an outage, go back to the server or operator of " + oldest.Release + ", and upgrade the network to " + oldest.Release +
	" first. Or pause the network and resume it: it then recovers on present nodes, with a new key, and needs its recovery shares"

// HasOldNodes reports whether nodes of the network run that are too old for this server.
func (n Network) HasOldNodes() bool {
	return n.Condition(ConditionStalled).Reason == ReasonReleaseTooOld
}

// CheckOldNodes returns an *Error if an operation of a kind would change nodes that are too old for this server.
// n has the desired state that the operation asks for. A pause and a deletion are the ways out, and a rehearsal
// starts a node of its own.
func (n Network) CheckOldNodes(kind string) error {
	pauses := kind == KindUpdate && n.Desired.RunningState == RunningPaused
	if !n.HasOldNodes() || pauses || kind == KindDelete || kind == KindRehearse {
		return nil
	}
	return &Error{Code: CodeOperationNotAllowed, Message: fmt.Sprintf(
		"The nodes of the network %q run a release before %s, so nothing was changed. %s.", n.ID.Name, oldest.Release, OldNodesAdvice)}
}
