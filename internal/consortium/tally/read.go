package tally

import (
	"context"
	"errors"
	"slices"

	"synod"
	"synod/internal/consortium/rules"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/govwire/displayname"
	"synod/internal/store/tables"
)

// Reader fetches the documents of a tally.
type Reader = govwire.Reader

// Read returns the tally of one proposal. For several, call ReadElectorate once.
func Read(ctx context.Context, read Reader, proposalID string) (*Tally, error) {
	e, err := ReadElectorate(ctx, read)
	if err != nil {
		return nil, err
	}
	return e.Read(ctx, read, proposalID)
}

// ReadElectorate asks a node for the members and the constitution.
func ReadElectorate(ctx context.Context, read Reader) (*Electorate, error) {
	var constitution []byte
	err := read(ctx, govwire.ResourceConstitution, &constitution)
	if err != nil {
		return nil, err
	}
	members, err := govwire.ReadMembers(ctx, read)
	if err != nil {
		return nil, err
	}
	e := &Electorate{Constitution: string(constitution), Rules: rules.Of(string(constitution))}
	for _, m := range members {
		e.Members = append(e.Members, Member{
			ID: m.ID, Name: displayname.OfJSON(m.Data, m.Certificate), Active: m.Status == tables.MemberActive,
			Data: m.Data, HasEncryptionKey: m.EncryptionKey != "",
		})
	}
	if e.Rules.Voting == rules.Seats {
		err = e.readOpening(ctx, read)
	}
	if err != nil {
		return nil, err
	}
	return e, nil
}

// readOpening is for the rules of seats, under which all members count as founders until the service opens, and none after.
func (e *Electorate) readOpening(ctx context.Context, read Reader) error {
	info, err := govwire.ReadInfo(ctx, read)
	if err != nil {
		return err
	}
	e.Founders = map[synod.MemberID]bool{}
	for _, m := range e.Members {
		e.Founders[m.ID] = info.Status == tables.ServiceOpening
	}
	return nil
}

// Read asks a node for a proposal's ballots, and counts them.
func (e *Electorate) Read(ctx context.Context, read Reader, proposalID string) (*Tally, error) {
	info, err := e.readBallots(ctx, read, proposalID)
	if err != nil {
		return nil, err
	}
	var body []byte
	if e.needsBody(info) {
		err = read(ctx, govwire.ProposalResource(proposalID)+"/actions", &body)
	}
	if err != nil {
		return nil, err
	}
	switch info.State {
	case tables.ProposalOpen:
		return e.Count(info, body), nil
	case tables.ProposalAccepted:
		return e.before(info, body).Count(info, body), nil
	}
	return e.withVoters(info).Count(info, body), nil
}

// withVoters adds those who have voted on a closed proposal, and have left since or have another key. Their no stays a no.
func (e *Electorate) withVoters(info tables.ProposalInfo) *Electorate {
	earlier := *e
	earlier.Members = slices.Clone(e.Members)
	for id := range info.Ballots {
		_, counted := info.FinalVotes[id]
		isMember := slices.ContainsFunc(e.Members, func(m Member) bool { return m.ID == id })
		if !isMember && (counted || info.FinalVotes == nil) {
			earlier.Members = append(earlier.Members, Member{ID: id, Name: e.KnownNames[string(id)], Active: true})
		}
	}
	return &earlier
}

// needsBody reports whether a tally depends on the proposal's text, which can be a whole application.
func (e *Electorate) needsBody(info tables.ProposalInfo) bool {
	for _, script := range info.Ballots {
		_, only := SideOf(script)
		if only != "" || info.State == tables.ProposalAccepted {
			return true
		}
	}
	return e.Rules.CountsFoundersForMembers && slices.ContainsFunc(e.Members, func(m Member) bool { return !m.Active })
}

func (e *Electorate) readBallots(ctx context.Context, read Reader, proposalID string) (tables.ProposalInfo, error) {
	p, err := govwire.ReadProposal(ctx, read, proposalID)
	if err != nil {
		return tables.ProposalInfo{}, err
	}
	if p.Voters == nil && p.Ballots() > 0 { // a node need not list them
		for _, m := range e.Members {
			p.Voters = append(p.Voters, m.ID)
		}
	}
	info := tables.ProposalInfo{State: p.State, Ballots: map[synod.MemberID]string{}, FinalVotes: p.FinalVotes, VoteFailures: p.VoteFailures}
	for _, id := range p.Voters {
		var script []byte
		err = read(ctx, govwire.BallotResource(proposalID, id), &script)
		refused, ok := errors.AsType[*synod.Error](err)
		if ok && refused.Code == synod.CodeVoteNotFound {
			continue
		}
		if err != nil {
			return info, err
		}
		info.Ballots[id] = string(script)
	}
	return info, nil
}

// before returns the members who have decided an accepted proposal: a voter whom it has removed did count, and
// a member whom it has added is not missing. A node keeps only the last accepted proposal, so no other lies in between.
func (e *Electorate) before(info tables.ProposalInfo, body []byte) *Electorate {
	earlier := *e
	earlier.Members = slices.Clone(e.Members)
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	for _, a := range actions {
		id := memberOf(a)
		m := Member{ID: id, Name: e.KnownNames[string(id)]}
		i := slices.IndexFunc(earlier.Members, func(m Member) bool { return m.ID == id })
		if i >= 0 {
			m = earlier.Members[i]
			earlier.Members = slices.Delete(earlier.Members, i, i+1)
		}
		_, m.Active = info.Ballots[id]
		if m.Active {
			earlier.Members = append(earlier.Members, m)
		}
	}
	return &earlier
}

// memberOf returns the member whom an action adds or removes, or "".
func memberOf(a tables.ProposedAction) synod.MemberID {
	switch a.Name {
	case "remove_member":
		id, _ := argumentsOf(a)["member_id"].(string)
		return synod.MemberID(id)
	case "set_member":
		text, _ := argumentsOf(a)["cert"].(string)
		cert, err := identity.ParseCertPEM([]byte(text))
		if err == nil {
			return identity.MemberIDOf(cert.Raw)
		}
	}
	return ""
}
