package plan

import (
	"slices"

	"synod/internal/managed/model"
)

// Trust says what a network lacks, so that its users rely on its members and not on its operator.
type Trust struct {
	// NoMembers: the service has only operator members, so nobody can vote or sign.
	NoMembers bool
	// OperatorVisible: an operator member lacks the mark that hides it from applications.
	OperatorVisible bool
	// OldNodes: a node runs that ignores this mark.
	OldNodes bool
}

// withoutSolved returns old without the conditions that have ended. Those of Trust exist only while they are true.
func (t *Trust) withoutSolved(old []model.Condition) []model.Condition {
	solved := map[string]bool{model.ConditionOperatorInApplications: true}
	for _, c := range t.conditions() {
		solved[c.Type] = false
	}
	return slices.DeleteFunc(slices.Clone(old), func(c model.Condition) bool { return solved[c.Type] })
}

func (t *Trust) conditions() (all []model.Condition) {
	if t.OperatorVisible || t.OldNodes {
		all = append(all, t.operatorInApplications())
	}
	return all
}

func (t *Trust) operatorInApplications() model.Condition {
	c := model.Condition{Type: model.ConditionOperatorInApplications, Status: "True"}
	const fault = "the operator can call the application as a member; "
	switch {
	case t.NoMembers:
		c.Reason, c.Message = "NoMembers", fault+"the network has no members who could vote to end that"
	case !t.OperatorVisible:
		c.Reason, c.Message = "OldNodes", fault+"it is marked as hidden, but nodes of 0.3.0 and earlier ignore that: upgrade the network"
	case t.OldNodes:
		c.Reason, c.Message = "NotHidden", fault+"to end that, upgrade the network, and let members pass a proposal (synod member hide-operator)"
	default:
		c.Reason, c.Message = "NotHidden", fault+"members end that with a proposal (synod member hide-operator)"
	}
	return c
}
