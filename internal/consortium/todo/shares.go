package todo

import (
	"encoding/json"
	"slices"

	"synod"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/tally"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// Handover says how far members are in taking the recovery shares from the operator. Each member first gets an
// encryption key by a proposal. Then one more proposal takes the operator's key away.
type Handover struct {
	// Operators are the operator members who have an encryption key. Without any, there is nothing to do.
	Operators []synod.MemberID
	// Keyless are the other active members who have none.
	Keyless []synod.MemberID
	// Ready says that most members hold a share. Before that, a minority would get what the operator loses.
	Ready bool
}

// HandoverOf returns the handover of a service with these members.
func HandoverOf(members []tally.Member) (h Handover) {
	holders := 0
	joining := 0 // they get a share when they activate
	for _, m := range members {
		switch {
		case tables.IsOperator(m.Data) && m.HasEncryptionKey:
			h.Operators = append(h.Operators, m.ID)
		case tables.IsOperator(m.Data):
		case m.Active && m.HasEncryptionKey:
			holders++
		case m.Active:
			h.Keyless = append(h.Keyless, m.ID)
		case m.HasEncryptionKey:
			joining++
		}
	}
	h.Ready = holders > len(h.Keyless)+joining
	return h
}

// withHandover adds the members' next steps of a handover to the tasks for votes. If the proposal of a step is
// open, its vote says why it matters.
func (in *Input) withHandover(tasks []Task) []Task {
	if in.Electorate == nil || in.Status != tables.ServiceOpen {
		return tasks
	}
	h := HandoverOf(in.Electorate.Members)
	if len(h.Operators) == 0 {
		return tasks
	}
	if in.Electorate.Rules.Voting == rules.Managed && !in.Electorate.Rules.KeepsVoters {
		return tasks // the task for new rules comes first: under these, the first step suspends the member's vote
	}
	// No ledger shows whether the founder has chosen that share, so the tasks state it and leave the choice open.
	const why = "The operator holds a recovery share of the private data. "
	isProposed := func(id synod.MemberID) bool {
		p := in.openProposal(func(body []byte) bool { return setsMember(body, id) })
		if p != nil {
			explainVote(tasks, p.ID, why, why)
		}
		return p != nil
	}
	withKeys := in.those(func(m Member) bool {
		return slices.Contains(in.voters(), m.ID) && !slices.Contains(h.Keyless, m.ID) && !slices.Contains(h.Operators, m.ID)
	})
	keyless := slices.DeleteFunc(slices.Clone(h.Keyless), isProposed)
	first := Task{Kind: KindShares, Text: why + "If members want to take it away, propose a share for yourself", Command: "member take-shares"}
	first.Members = in.those(func(m Member) bool { return slices.Contains(keyless, m.ID) })
	last := Task{Kind: KindShares, Text: why + "If members want to hold all shares, propose to take it away", Command: first.Command}
	if h.Ready && !isProposed(h.Operators[0]) {
		last.Members = withKeys
	}
	return append(tasks, first, last)
}

// setsMember reports whether a proposal has a set_member for the member with an ID.
func setsMember(body []byte, id synod.MemberID) bool {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	return slices.ContainsFunc(actions, func(a tables.ProposedAction) bool {
		var args map[string]any
		_ = json.Unmarshal(a.Args, &args) // what is no object has none
		certificate, _ := args["cert"].(string)
		ders := identity.CertsDER([]byte(certificate))
		return a.Name == "set_member" && len(ders) > 0 && identity.MemberIDOf(ders[0]) == id
	})
}
