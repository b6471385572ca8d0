package recovery

import (
	"slices"

	"synod/internal/store/founding"
)

// AttestsJoinPolicy reports whether a statement has the key and the join policy of one of the recoveries since a key.
// Review verifies the evidence of just those.
func (o *Offer) AttestsJoinPolicy(since string, s founding.Statement) bool {
	return slices.ContainsFunc(o.since(since), func(step founded) bool {
		return step.ServiceKey == s.ServiceKey && step.Tables.JoinPolicy == s.Tables.JoinPolicy
	})
}
