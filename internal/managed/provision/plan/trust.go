package plan

import (
	"fmt"
	"slices"
	"strings"

	"synod/internal/managed/model"
)

// Trust says what a network lacks, so that its users rely on its members and not on its operator.
type Trust struct {
	// NoMembers: the service has only operator members, so nobody can vote or sign.
	NoMembers bool
	// OperatorVisible: an operator member lacks the mark that hides it from applications.
	OperatorVisible bool
	// Succession is nil unless the service is open with a key from a recovery, and was not yet seen to have one.
	Succession *Succession
}

// Succession says how far members have come with signing a recovered service's key.
type Succession struct {
	Signed      bool     // by a majority
	Begun       bool     // a member has signed
	Needed      int      // further signatures
	Unsigned    []string // names of the members who have not signed
	UnsignedIDs []string
}

// withoutSolved returns old without the conditions of Trust that are not among the present ones. They exist
// only while they are true.
func withoutSolved(old, present []model.Condition) []model.Condition {
	solved := map[string]bool{model.ConditionOperatorInApplications: true, model.ConditionSuccessionMissing: true}
	for _, c := range present {
		solved[c.Type] = false
	}
	return slices.DeleteFunc(slices.Clone(old), func(c model.Condition) bool { return solved[c.Type] })
}

// owed reports whether members should sign. They must not for a copy, and only their first signature tells
// that a restored service is none. s may be nil.
func (s *Succession) owed(mayBeCopy bool) bool {
	return s != nil && !s.Signed && (!mayBeCopy || s.Begun)
}

func (t *Trust) conditions(mayBeCopy bool) (all []model.Condition) {
	if t.OperatorVisible {
		all = append(all, t.operatorInApplications())
	}
	if t.Succession.owed(mayBeCopy) {
		all = append(all, t.Succession.missing(mayBeCopy))
	}
	return all
}

func (t *Trust) operatorInApplications() model.Condition {
	c := model.Condition{Type: model.ConditionOperatorInApplications, Status: "True"}
	const fault = "the operator can call the application as a member; "
	c.Reason, c.Message = "NotHidden", fault+"members end that with a proposal (synod member hide-operator)"
	if t.NoMembers {
		c.Reason, c.Message = "NoMembers", fault+"the network has no members who could vote to end that"
	}
	return c
}

// namesMax keeps the message of a large consortium readable.
const namesMax = 10

func (s *Succession) missing(mayBeCopy bool) model.Condition {
	c := model.Condition{Type: model.ConditionSuccessionMissing, Status: "True"}
	const fault = "clients with a trust file from before the recovery refuse the new key until members sign the succession"
	names := strings.Join(s.Unsigned[:min(len(s.Unsigned), namesMax)], "; ")
	if len(s.Unsigned) > namesMax {
		names += fmt.Sprintf("; and %d more", len(s.Unsigned)-namesMax)
	}
	caution, command := "", "synod recovery approve"
	if mayBeCopy {
		caution = " Do not sign for a copy of a network that still runs."
		command = "synod trust sign"
	}
	c.Reason = "MembersToSign"
	c.Message = fmt.Sprintf("%s.%s Signatures missing: %d. Not signed by: %s (%s)", fault, caution, s.Needed, names, command)
	return c
}
