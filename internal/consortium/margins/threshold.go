package margins

import (
	"slices"

	"synod"
	"synod/internal/consortium/rules"
	"synod/internal/store/tables"
)

// ThresholdMax is the highest recovery threshold that the constitution accepts.
const ThresholdMax = tables.ThresholdMax

// Fitting returns the recovery threshold that fits a number of members with a share: their majority.
// So no minority opens the data, and shares survive as many lost keys as votes do.
func Fitting(participants int) int { return tables.FittingThreshold(participants) }

// highestThreshold returns the highest threshold for which a node can issue shares.
func (s State) highestThreshold() int {
	m := s.Margin()
	return max(m.Participants, min(m.Owners, 1))
}

// withFittingThreshold returns the state after a rise that the service makes by itself.
func (s State) withFittingThreshold() State {
	s.Threshold = max(s.Threshold, Fitting(s.Margin().Participants))
	return s
}

// RaiseAfter returns the threshold to propose once some members have activated, or 0. It is for constitutions under
// which the service does not raise it. An admission cannot set a threshold that counts on members who are not active yet.
func (s State) RaiseAfter(activated []synod.MemberID) int {
	after := s.withActive(func(m Member) bool { return slices.Contains(activated, m.ID) })
	// In a sandbox, nobody else would get to vote on it.
	if s.Rules.RaisesThreshold || after.Margin().Participants == s.Margin().Participants || s.Rules.Voting == rules.Sandbox {
		return 0
	}
	return after.Fit(nil)
}

// Fit returns the threshold that fits the members after actions, or 0 if the actions need not set one.
//
// It is a lower one only if the actions leave fewer members with a share. Members who are not active
// yet count, but the result is no more than the active ones can meet: the constitution refuses that.
// Members whom other open proposals would add do not count, because those may never pass.
func (s State) Fit(actions []tables.ProposedAction) int {
	after := s.apply(actions)
	if s.Status != tables.ServiceOpen || after.Threshold != s.Threshold {
		return 0
	}
	more := after.count(Member.isParticipant) - s.count(Member.isParticipant)
	fitting := min(Fitting(after.count(Member.isParticipant)), after.highestThreshold())
	rises := fitting > s.Threshold && ((more > 0 && !s.Rules.RaisesThreshold) || len(actions) == 0)
	falls := fitting < s.Threshold && more < 0
	if rises || falls {
		return fitting
	}
	return 0
}
