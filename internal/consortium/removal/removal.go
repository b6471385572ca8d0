// Package removal follows what members have decided to remove, and finds what a shorter ledger has brought back.
//
// It knows the actions that ship with Synod. It is advice, and decides no trust. Removals of members and users only
// pass through: package recovery keeps and enforces them.
//
// Reading order: removal.go, kinds.go, advice.go.
package removal

import (
	"bytes"
	"slices"

	"synod"
	"synod/internal/consortium/majority"
	"synod/internal/store/founding"
)

// Removal is a decision to remove one thing, or to narrow one setting of the join policy.
type Removal struct {
	Action majority.Action `json:"action"`
	Held   Point           `json:"held,omitzero"`
	// Who and Lift are set for a recovery.Return: who it is, and the names that end its removal.
	Who  string   `json:"-"`
	Lift []string `json:"-"`
}

// Point is a transaction at which a removal was in force. If a history has that transaction and also the removed
// thing, members have added the thing again.
type Point struct {
	Statement string     `json:"statement,omitempty"` // the digest of the founding statement
	TxID      synod.TxID `json:"transaction"`
}

// IsKept reports whether the history under a founding statement has the point. previous is nil for a first start.
func (p Point) IsKept(statement string, previous *founding.Previous) bool {
	return previous == nil || p.Statement == statement || previous.Lacks(&founding.Anchor{Statement: p.Statement, Committed: p.TxID}) == nil
}

// List has the newest removal of each thing, unless members have since decided to add it again.
type List []Removal

// Of returns the removals in a proposal.
func Of(proposal []byte) List { return List(nil).After(proposal, Point{}) }

// After returns the list after a proposal has passed.
func (l List) After(proposal []byte, at Point) List {
	for _, a := range majority.ActionsOf(proposal, nil) {
		switch {
		case removes(a):
			l = l.With(List{{Action: a}}, at)
		default:
			l = l.without(subjectOf(a))
		}
	}
	return l
}

// With returns the list after more removals have passed.
func (l List) With(more List, at Point) List {
	for _, r := range more {
		l = l.without(subjectOf(r.Action))
		r.Held = at
		l = append(l, r)
	}
	return l
}

func (l List) without(s subject) List {
	return slices.DeleteFunc(slices.Clone(l), func(r Removal) bool { return subjectOf(r.Action) == s })
}

// IsAbout reports whether two removals are of the same thing.
func (r Removal) IsAbout(other Removal) bool { return subjectOf(r.Action) == subjectOf(other.Action) }

// IsRepeatedBy reports whether a proposal removes the same thing.
func (r Removal) IsRepeatedBy(proposal []byte) bool {
	isSame := func(a majority.Action) bool {
		return a.Name == r.Action.Name && bytes.Equal(encoded(a.Args), encoded(r.Action.Args))
	}
	return slices.ContainsFunc(Of(proposal), r.IsAbout) || slices.ContainsFunc(majority.ActionsOf(proposal, nil), isSame)
}

// Member returns the ID of the member that is removed, or "".
func (r Removal) Member() string {
	if r.Action.Name != removeMember {
		return ""
	}
	return text(r.Action, "member_id")
}

// Group returns the group of tables that Holds reads.
func (r Removal) Group() string { return founding.GroupOf(kinds[r.Action.Name].table) }

// Holds reports whether the removal is in force in the rows of its group.
func (r Removal) Holds(rows majority.Rows) bool {
	k, s := kinds[r.Action.Name], subjectOf(r.Action)
	table := rows[k.table]
	if k.holds != nil {
		return k.holds(r.Action, table)
	}
	_, has := table[s.key]
	return !has
}

// Bans reports whether a proposal removes a member, or may narrow the join policy.
func Bans(proposal []byte) bool {
	return slices.ContainsFunc(majority.ActionsOf(proposal, nil), func(a majority.Action) bool {
		switch a.Name {
		case removeMember, "withdraw_release", "set_node_join_policy", "set_tdx_grace_period":
			return true
		}
		return removes(a) && Removal{Action: a}.Group() == founding.GroupJoinPolicy
	})
}
