package gov

import (
	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// Proposals and ballots in the classic API's format.
type (
	classicSummary struct {
		BallotCount  int                               `json:"ballot_count"`
		ProposalID   string                            `json:"proposal_id"`
		ProposerID   synod.MemberID                    `json:"proposer_id"`
		State        tables.ProposalState              `json:"state"`
		VoteFailures map[synod.MemberID]tables.Failure `json:"vote_failures,omitempty"`
		Votes        map[synod.MemberID]bool           `json:"votes,omitzero"`
	}
	classicInfo   tables.ProposalInfo
	classicBallot struct {
		Ballot string `json:"ballot"`
	}
)

func (p *proposal) classicSummary() any {
	return classicSummary{
		BallotCount: len(p.info.Ballots), ProposalID: p.id, ProposerID: p.info.ProposerID, State: p.info.State,
		VoteFailures: p.failures, Votes: p.info.FinalVotes,
	}
}

// classicInfoOf returns the row with ballots, and with vote_failures only if there are any.
func classicInfoOf(info tables.ProposalInfo) classicInfo {
	if info.Ballots == nil {
		info.Ballots = map[synod.MemberID]string{}
	}
	if len(info.VoteFailures) == 0 {
		info.VoteFailures = nil
	}
	return classicInfo(info)
}

func (g *gov) classicPropose(c *app.Context) error { return g.create(c, (*proposal).classicSummary) }

// classicVote takes a member's ballot. Unlike the dated API, it refuses a repeated one.
func (g *gov) classicVote(c *app.Context) error {
	id, member := c.RawPath("proposal_id"), synod.MemberID(c.Caller.ID)
	if err := checkSignedFor(c, id); err != nil {
		return err
	}
	p, err := openProposal(c.Tx(), id)
	if err != nil {
		return err
	}
	if _, voted := p.info.Ballots[member]; voted {
		return synod.Errorf(400, synod.CodeVoteAlreadyExists, "Vote already submitted.")
	}
	if err := g.addBallot(c, p, member); err != nil {
		return err
	}
	return c.JSON(p.classicSummary())
}

// classicWithdraw withdraws a proposal. Unlike the dated API, it refuses a repeated request.
func classicWithdraw(c *app.Context) error {
	id := c.RawPath("proposal_id")
	if err := checkSignedFor(c, id); err != nil {
		return err
	}
	p, err := existingProposal(c.Tx(), id, 400)
	if err != nil {
		return err
	}
	if err := p.withdraw(c); err != nil {
		return err
	}
	return c.JSON(classicInfoOf(p.info))
}

func classicOpenProposals(c *app.Context) (map[string]classicInfo, error) {
	open := map[string]classicInfo{}
	err := tables.EachJSON(c.Tx(), tables.ProposalsInfo, func(id string, info tables.ProposalInfo) bool {
		if info.State == tables.ProposalOpen {
			open[id] = classicInfoOf(info)
		}
		return true
	})
	if err != nil {
		return nil, errTable(err)
	}
	return open, nil
}

func classicProposal(c *app.Context) (classicInfo, error) {
	p, err := existingProposal(c.Tx(), c.RawPath("proposal_id"), 404)
	if err != nil {
		return classicInfo{}, err
	}
	return classicInfoOf(p.info), nil
}

func classicActions(c *app.Context) error {
	id := c.RawPath("proposal_id")
	body, ok := c.Tx().Get(tables.Proposals, []byte(id))
	if !ok {
		return proposalNotFound(id)
	}
	c.Bytes("application/json", body)
	return nil
}

func classicBallotOf(c *app.Context) (classicBallot, error) {
	ballot, err := ballotOf(c.Tx(), c.RawPath("proposal_id"), synod.MemberID(c.RawPath("member_id")))
	return classicBallot{ballot}, err
}
