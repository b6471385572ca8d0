package gov

import (
	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// proposalJSON is a proposal in the API's format. After the proposal has been resolved,
// FinalVotes and VoteFailures are present, even if empty.
type proposalJSON struct {
	BallotCount      int                               `json:"ballotCount"`
	BallotSubmitters []synod.MemberID                  `json:"ballotSubmitters,omitempty"` // CCF's suites before 7.0.2 compare whole proposals without ballots
	Failure          *tables.Failure                   `json:"failure,omitempty"`
	FinalVotes       map[synod.MemberID]bool           `json:"finalVotes,omitzero"`
	ProposalID       string                            `json:"proposalId"`
	ProposalState    tables.ProposalState              `json:"proposalState"`
	ProposerID       synod.MemberID                    `json:"proposerId"`
	VoteFailures     map[synod.MemberID]tables.Failure `json:"voteFailures,omitzero"`
}

func (p *proposal) response() any { return p.describe() }

func (p *proposal) describe() proposalJSON {
	return proposalJSON{
		BallotCount: len(p.info.Ballots), Failure: p.info.Failure, FinalVotes: p.info.FinalVotes,
		ProposalID: p.id, ProposalState: p.info.State, ProposerID: p.info.ProposerID,
		VoteFailures: p.info.VoteFailures, BallotSubmitters: sortedKeys(p.info.Ballots),
	}
}

func (p *proposal) store(tx app.Tx) error {
	return tables.PutJSON(tx, tables.ProposalsInfo, []byte(p.id), p.info)
}

// loadProposal returns a proposal without its body, or nil if it is unknown.
func loadProposal(tx app.Tx, id string) (*proposal, error) {
	info, ok, err := tables.GetJSON[tables.ProposalInfo](tx, tables.ProposalsInfo, []byte(id))
	if err != nil {
		return nil, errTable(err)
	}
	if !ok {
		return nil, nil
	}
	return &proposal{id: id, info: info}, nil
}

// existingProposal is loadProposal with an error of this status for an unknown proposal.
func existingProposal(tx app.Tx, id string, status int) (*proposal, error) {
	p, err := loadProposal(tx, id)
	if err == nil && p == nil {
		err = synod.Errorf(status, synod.CodeProposalNotFound, "Proposal %s does not exist.", id)
	}
	return p, err
}

func proposalNotFound(id string) error {
	return synod.Errorf(404, synod.CodeProposalNotFound, "Could not find proposal %s.", id)
}

func (g *gov) getProposal(c *app.Context) error {
	id, err := pathID(c, "proposalId", "proposal")
	if err != nil {
		return err
	}
	p, err := loadProposal(c.Tx(), id)
	if err != nil {
		return err
	}
	if p == nil {
		return proposalNotFound(id)
	}
	return c.JSON(p.response())
}

func (g *gov) listProposals(c *app.Context) error {
	list := []proposalJSON{}
	err := tables.EachJSON(c.Tx(), tables.ProposalsInfo, func(id string, info tables.ProposalInfo) bool {
		list = append(list, (&proposal{id: id, info: info}).describe())
		return true
	})
	if err != nil {
		return errTable(err)
	}
	return c.JSON(values(list))
}

// listJSON is the response body for a list.
type listJSON[T any] struct {
	Value []T `json:"value"`
}

func values[T any](list []T) listJSON[T] { return listJSON[T]{list} }

// getActions returns the proposal's body as its proposer signed it.
func (g *gov) getActions(c *app.Context) error {
	id, err := pathID(c, "proposalId", "proposal")
	if err != nil {
		return err
	}
	body, ok := c.Tx().Get(tables.Proposals, []byte(id))
	if !ok {
		return proposalNotFound(id)
	}
	c.Bytes("application/json", body)
	return nil
}

// withdraw withdraws an open proposal for its proposer. For a proposal that is already
// withdrawn or no longer known, it succeeds without a change.
func (g *gov) withdraw(c *app.Context) error {
	id, err := signedProposal(c)
	if err != nil {
		return err
	}
	p, err := loadProposal(c.Tx(), id)
	if err != nil {
		return err
	}
	if p == nil {
		c.Status(204)
		return nil
	}
	repeated := p.info.State == tables.ProposalWithdrawn && string(p.info.ProposerID) == c.Caller.ID
	if !repeated {
		if err := p.withdraw(c); err != nil {
			return err
		}
	}
	return c.JSON(p.response())
}

// withdraw closes an open proposal. The caller must be its proposer.
func (p *proposal) withdraw(c *app.Context) error {
	if caller := synod.MemberID(c.Caller.ID); p.info.ProposerID != caller {
		return synod.Errorf(403, synod.CodeAuthorizationFailed,
			"Proposal %s can only be withdrawn by proposer %s, not caller %s.", p.id, p.info.ProposerID, caller)
	}
	if p.info.State != tables.ProposalOpen {
		return synod.Errorf(400, synod.CodeProposalNotOpen,
			"Proposal %s is currently in state %s and cannot be withdrawn.", p.id, p.info.State)
	}
	p.info.State = tables.ProposalWithdrawn
	if err := p.store(c.Tx()); err != nil {
		return err
	}
	removeOtherClosed(c.Tx(), p.id)
	return recordHistory(c)
}
