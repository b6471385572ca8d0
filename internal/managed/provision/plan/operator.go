package plan

import (
	"fmt"
	"slices"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// MissingOperator describes a service in which this server's operator is no member. That is so after the
// restore of another server's backup.
type MissingOperator struct {
	ID     string   // of this server's operator
	Others []string // the service's operator members
	// Unrecoverable: the members who are not operators hold too few shares for the recovery.
	Unrecoverable bool
	// NoShares: none of these members holds a share. NoMembers: there are no such members.
	NoShares, NoMembers bool
}

// operatorKeys says where the keys of an operator member are.
const operatorKeys = "operator/ in its data directory, or the Secret synod-operator-member"

// lostShare describes a recovered service that waits for the share of another server's operator.
const lostShare = "the members hold too few recovery shares to open this service. If they have no encryption keys, the operator member of an " +
	"earlier server holds the only share, and only a copy of its keys helps (" + operatorKeys + "): start this server with them"

// describe says what lets this server manage the open service.
func (m MissingOperator) describe() string {
	if m.NoMembers {
		return "this server cannot repair, recover or back up the network, because its only member is the operator member of an earlier server. " +
			"Only a copy of that server's keys helps (" + operatorKeys + "): start this server with them. Until then, do not stop the nodes"
	}
	message := fmt.Sprintf("this server cannot repair or back up the network until members add its operator member %s "+
		`(synod member add CERTIFICATE --data '{"is_operator":true,"hidden_from_applications":true}')`, m.ID)
	for _, id := range m.Others {
		message += fmt.Sprintf("; first remove the previous one (synod member remove %s)", id)
	}
	if m.NoShares {
		message = "the operator member of an earlier server holds the only recovery share. If all nodes stop, only a copy of its keys helps (" + operatorKeys +
			"), so let members take over the shares first (synod member take-shares). Also, " + message
	}
	return message
}

// planWithoutOperator plans for a service in which this server cannot propose anything. The server makes it
// reachable. Its members then open it as after any recovery, and decide whether this server may manage it.
func (p *planner) planWithoutOperator(missing MissingOperator) {
	status := p.o.Service.Status
	recovering := status == tables.ServiceRecovering || status == tables.ServiceWaitingForRecoveryShares
	if missing.Unrecoverable {
		p.add(Step{
			Kind: StepFail, Ordinal: -1, Reason: model.CodeRecoverySharesMissing,
			Message: "the members hold too few recovery shares to open this backup. If they have no encryption keys, the operator member of the " +
				"server that made it holds the only share: restore on a server that has its keys (" + operatorKeys + "). If the service was not open yet, restore a later backup",
		})
		return
	}
	if recovering && p.planLocalJoins() {
		return
	}
	if p.planEndpoint() {
		return
	}
	if recovering {
		p.planOpening()
		return
	}
	p.add(Step{Kind: StepWaitMembers, Ordinal: -1, Reason: model.ReasonOperatorApproval, Background: p.o.Restored, Message: missing.describe()})
}

// planLocalJoins starts the missing nodes of a recovering service, as far as this needs no proposal: nodes
// that join from this machine are trusted at once. It reports whether it has planned a step or a wait.
func (p *planner) planLocalJoins() bool {
	trial := planner{d: p.d, o: p.o}
	if !p.o.Local || !trial.planMembership() {
		return false
	}
	if slices.ContainsFunc(trial.steps, func(s Step) bool { return s.Kind != StepStart && s.Kind != StepWait }) {
		return false
	}
	p.steps = append(p.steps, trial.steps...)
	return true
}
