package margins

import (
	"slices"

	"synod"
	"synod/internal/consortium/rules"
	"synod/internal/store/tables"
)

// ThresholdMax is the highest recovery threshold that the constitution accepts.
const ThresholdMax = 254

// Fitting returns the recovery threshold that fits a number of members with a share: their majority.
// So no minority opens the data, and shares survive as many lost keys as votes do.
func Fitting(participants int) int { return min(majority(participants), ThresholdMax) }

// highestThreshold returns the highest threshold for which a node can issue shares.
func (s State) highestThreshold() int {
	m := s.Margin()
	return max(m.Participants, min(m.Owners, 1))
}

// RaiseAfter returns the threshold to propose once some members have activated, or 0. An admission cannot set
// a threshold that counts on members who are not active yet, so admissions in a row leave it too low.
func (s State) RaiseAfter(activated []synod.MemberID) int {
	after := s.withActive(func(m Member) bool { return slices.Contains(activated, m.ID) })
	holders := after.Margin().Participants
	fit := after.Fit(nil)
	// If all holders were needed, a higher threshold would only exchange one danger for another.
	// In a sandbox, nobody else would get to vote on it.
	if holders == s.Margin().Participants || fit >= holders || s.Rules.Voting == rules.Sandbox {
		return 0
	}
	return fit
}

// Fit returns the threshold that fits the members after actions, or 0 if the threshold should stay.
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
	rises := fitting > s.Threshold && (more > 0 || len(actions) == 0)
	falls := fitting < s.Threshold && more < 0
	if rises || falls {
		return fitting
	}
	return 0
}
