package plan

import (
	"slices"
	"strings"
	"time"

	"synod/internal/base/reboot"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// setUpWithin is how long members may take to set up their first keepers before that is a warning.
const setUpWithin = 24 * time.Hour

// Members describes the members who are no operators, and their keepers.
type Members struct {
	All []model.MemberStatus
	// Voted has the IDs of those who have voted on the opening of a recovered service.
	Voted []string
	// HoldShares is false if only operators hold recovery shares.
	HoldShares bool

	// SetUp: enough members have a keeper. Ready: enough keepers are alive and current. Expected: that may be so
	// after their next reports. Settling: it has been only expected for less than ReportWithin.
	SetUp, Ready, Expected, Settling bool
	// Summary says how many keepers are ready, and which are not.
	Summary string
}

// AnyKeeper reports whether a member is known to have a keeper. m may be nil.
func (m *Members) AnyKeeper() bool {
	return m != nil && slices.ContainsFunc(m.All, func(one model.MemberStatus) bool { return one.HasKeeper })
}

// Sealing says whether the voters could resume the service.
type Sealing struct {
	Allowed bool     // by members
	Sealed  int      // number of voters that have sealed
	Faults  []string // a sentence for each voter that should have sealed by now
}

// resumes demands all voters, because any of them can have the longest ledger.
func (s *Sealing) resumes() bool { return s.Allowed && s.Sealed > 0 && len(s.Faults) == 0 }

// Settling reports whether the nodes are about to seal. s may be nil.
func (s *Sealing) Settling() bool {
	return s != nil && s.Allowed && s.Sealed == 0 && len(s.Faults) == 0
}

// InElection reports whether nodes run, and have been without a primary only for a short time.
func (o *Observed) InElection() bool {
	return o.AnyAlive() && o.Service.Primary == "" && o.Leaderless < SilentAfter
}

// Reboot returns what would happen if all nodes stopped now, or nil if that is not known.
func (o *Observed) Reboot() *model.Reboot {
	if o.Service.Status != tables.ServiceOpen || o.Members == nil || o.Sealing == nil || o.Sealing.Settling() {
		return nil
	}
	const byHand = "the service stays down until its members approve a recovery"
	r := &model.Reboot{Outcome: model.OutcomePeople, Message: byHand}
	switch {
	case slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.Volatile != "" }):
		r.Message = "a person must restore a backup, because the nodes' disks keep nothing"
	case o.Sealing.resumes():
		r.Outcome = model.OutcomeSealedResume
		r.Message = "the nodes resume from their sealed keys, with the same identity, and no member has to act"
	case o.MissingOperator != nil:
		r.Message += ", because this server's operator is no member"
	case o.SignsByHand && (o.Members.Ready || !o.Members.HoldShares):
		r.Message = "the recovery waits for a person, because the requests of this server's operator are signed by hand"
	case o.Members.Ready:
		r.Outcome = model.OutcomeKeepers
		r.Message = "the members' keepers bring the service back, with a new identity, and no member has to act"
	case !o.Members.HoldShares && !o.OpenRefused:
		r.Outcome = model.OutcomeOperator
		r.Message = "the server recovers the service alone, with a new identity, because its operator holds the only recovery share"
	}
	if o.Members.AnyKeeper() {
		r.Members = o.Members.All
		r.Message += "; " + o.Members.Summary
	}
	return r
}

// survivesReboot returns the condition SurvivesReboot, or nothing before it was first known. While the answer is not
// known, the last one stays, so that an election neither begins nor ends an alert.
func survivesReboot(old []model.Condition, choice reboot.Choice, o Observed) []model.Condition {
	last := model.Network{Status: model.Status{Conditions: old}}.Condition(model.ConditionSurvivesReboot)
	r := o.Reboot()
	c := model.Condition{Type: model.ConditionSurvivesReboot, Status: "False"}
	keepersSettle := r != nil && choice == reboot.Keepers && o.Members.Settling
	switch {
	case r == nil || keepersSettle:
		return lastKnown(last, o)
	case r.Outcome == model.OutcomeSealedResume || r.Outcome == string(choice):
		c.Status = "True"
		c.Reason = r.Outcome
	case choice == reboot.Keepers && !o.Members.SetUp:
		c.Reason = reasonWithoutKeepers(last, o.Now)
		c.Message = "too few members have set up a keeper (synod keeper setup), so "
	case choice == reboot.Keepers:
		c.Reason = model.ReasonKeepersNotReady
	case !o.Sealing.Allowed:
		c.Reason = model.ReasonSealingNotAllowed
		c.Message = "members do not allow sealed resume (set_sealed_resume), so "
	default:
		c.Reason = model.ReasonNotSealed
		c.Message = strings.Join(slices.Concat(o.Sealing.Faults, []string{""}), "; ")
	}
	c.Message += "after a reboot, " + r.Message
	return []model.Condition{c}
}

// lastKnown keeps a fault until it is seen to be gone, but a success only while the service is seen.
func lastKnown(last model.Condition, o Observed) []model.Condition {
	switch {
	case last.Type == "":
		return nil
	case last.Status == "True" && o.Members == nil && !o.InElection():
		return []model.Condition{{Type: last.Type, Status: "Unknown", Reason: model.ReasonNotSeen}}
	}
	return []model.Condition{last}
}

// reasonWithoutKeepers lets a new network be healthy: members can set up keepers only after it has opened.
func reasonWithoutKeepers(last model.Condition, now time.Time) string {
	if last.Type == "" || (last.Reason == model.ReasonKeepersPending && now.Sub(last.Since).Abs() < setUpWithin) {
		return model.ReasonKeepersPending
	}
	return model.ReasonKeepersNotReady
}
