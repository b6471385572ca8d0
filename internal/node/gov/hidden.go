package gov

import (
	"slices"

	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// guardHidden returns a check for the state after an accepted proposal. Members' own constitution may
// let an operator add other operators alone, as CCF's samples do. The operator could then enter the
// application with a second key, or set itself again without its mark. So a hidden member's proposal
// shows applications a further member only with the vote of a member whom they already see.
func guardHidden(tx app.Tx, proposer synod.MemberID, votes []vote) (check func() error) {
	before := visibleMembers(tx)
	isVisible := func(id synod.MemberID) bool { return slices.Contains(before, id) }
	supported := isVisible(proposer) || slices.ContainsFunc(votes, func(v vote) bool { return v.Vote && isVisible(v.MemberID) })
	if supported || len(before) == tx.Len(tables.MemberCerts) {
		return func() error { return nil }
	}
	return func() error {
		for _, id := range visibleMembers(tx) {
			if !isVisible(id) {
				return synod.Errorf(403, synod.CodeAuthorizationFailed,
					"A member that is hidden from applications cannot make member %s visible to them. Add \"%s\": true to its data, or let another member make the proposal.",
					id, tables.HiddenMark)
			}
		}
		return nil
	}
}

// visibleMembers returns the members that applications see.
func visibleMembers(tx tables.Reader) (ids []synod.MemberID) {
	tx.ForEach(tables.MemberCerts, func(id, _ []byte) bool {
		if !tables.IsHiddenMember(tx, id) {
			ids = append(ids, synod.MemberID(id))
		}
		return true
	})
	return ids
}
