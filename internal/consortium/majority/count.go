package majority

import (
	"fmt"
	"slices"

	"synod"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

// count returns how many of some members can vote, and the number of all who can.
func (s *State) count(some []synod.MemberID) (counted, voters int) {
	for _, m := range s.members() {
		if !m.Active || tables.IsOperator(m.Data) {
			continue
		}
		voters++
		if slices.Contains(some, m.ID) {
			counted++
		}
	}
	return counted, voters
}

func (s *State) members() []tally.Member {
	var members []tally.Member
	for id := range s.Rows[tables.Members] {
		info, _, err := tables.GetJSON[tables.MemberInfo](s.Rows, tables.Members, []byte(id))
		if err == nil {
			hasKey := s.Rows.Has(tables.MemberEncryptionKeys, []byte(id))
			members = append(members, tally.Member{ID: synod.MemberID(id), Active: info.Status == tables.MemberActive, Data: info.MemberData, HasEncryptionKey: hasKey})
		}
	}
	return members
}

// noteAdded takes a write that sets a row. had says whether there was one.
func (s *State) noteAdded(w Write, had bool) {
	if w.Map == tables.Members && !had {
		s.Added = append(s.Added, synod.MemberID(w.Key))
	}
}

// lacksVotes says why the constitution in a row would not pass a proposal that has a majority, or returns "". Otherwise
// a service could carry out a proposal that is still open. The host of virtual nodes gains nothing by that.
func (s *State) lacksVotes(name string, p *Proposal, row []byte) string {
	if !s.Hardware {
		return ""
	}
	text, _ := parse(row).(string)
	e := tally.Electorate{Rules: rules.Of(text), Members: s.members(), Founders: map[synod.MemberID]bool{}}
	if e.Rules.Voting == rules.Seats { // its founders count only until the service is open
		e.Rules.CountsFounders = false
	}
	for _, id := range s.Added {
		e.Founders[id] = false
	}
	votes := func(some []synod.MemberID) int {
		others := func(m tally.Member) bool { return !m.Active || !e.HasVote(m) || !slices.Contains(some, m.ID) }
		return len(slices.DeleteFunc(slices.Clone(e.Members), others))
	}
	_, size := e.Size(p.Text)
	switch yes := votes(p.Yes); {
	case e.Rules.Voting == rules.Unknown && yes < size:
		return fmt.Sprintf("%s has the signed yes of %d of %d members, and under a constitution that counts votes in its own way, only all of them are proof", name, yes, size)
	case e.Rules.Voting == rules.Veto && votes(p.No) > 0:
		return name + " has a member's veto"
	case 2*yes <= size:
		return fmt.Sprintf("%s has the signed yes of only %d of the %d members who may count", name, yes, size)
	}
	return ""
}
