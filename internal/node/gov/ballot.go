package gov

import (
	"encoding/json"

	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// submitBallot takes a member's ballot. Submitting the same ballot again changes nothing.
func (g *gov) submitBallot(c *app.Context) error {
	id, err := signedProposal(c)
	if err != nil {
		return err
	}
	member, err := signedMember(c)
	if err != nil {
		return err
	}
	p, err := openProposal(c.Tx(), id)
	if err != nil {
		return err
	}
	if err := g.addBallot(c, p, member); err != nil {
		return err
	}
	return c.JSON(p.response())
}

// addBallot records the signed ballot for an open proposal, and then resolves the proposal.
func (g *gov) addBallot(c *app.Context, p *proposal, member synod.MemberID) error {
	if err := g.checkText(c, synod.CodeInvalidInput, "The signed ballot"); err != nil {
		return err
	}
	ballot, err := signedBallot(c)
	if err != nil {
		return err
	}
	err = checkKeeperBallot(c, p.body, ballot)
	if err != nil {
		return err
	}
	constitution, err := currentConstitution(c, "ballots")
	if err != nil {
		return err
	}
	if earlier, ok := p.info.Ballots[member]; ok {
		if earlier == ballot {
			return nil
		}
		return synod.Errorf(400, synod.CodeVoteAlreadyExists,
			"Different ballot already submitted by %s for %s.", member, p.id)
	}
	if p.info.Ballots == nil {
		p.info.Ballots = map[synod.MemberID]string{}
	}
	p.info.Ballots[member] = ballot
	if err := recordHistory(c); err != nil {
		return err
	}
	return g.resolve(c, p, constitution, member)
}

// openProposal returns a proposal that still accepts ballots, with its body.
func openProposal(tx app.Tx, id string) (*proposal, error) {
	p, err := loadProposal(tx, id)
	if err != nil {
		return nil, err
	}
	if p == nil {
		return nil, proposalNotFound(id)
	}
	if p.info.State != tables.ProposalOpen {
		return nil, synod.Errorf(400, synod.CodeProposalNotOpen,
			"Proposal %s is currently in state %s - only %s proposals can receive votes",
			id, p.info.State, tables.ProposalOpen)
	}
	body, ok := tx.Get(tables.Proposals, []byte(id))
	if !ok {
		return nil, proposalNotFound(id)
	}
	p.body = body
	return p, nil
}

// ballotMax is the maximum size of a ballot, in bytes. Each new ballot writes all ballots of
// the proposal again, and the last one also writes the proposal's effects. So a single ballot
// must leave room for the rest.
const ballotMax = 1 << 20

func signedBallot(c *app.Context) (string, error) {
	var body json.RawMessage
	if err := signedJSON(c, &body); err != nil {
		return "", err
	}
	var fields map[string]json.RawMessage
	var ballot *string
	if json.Unmarshal(body, &fields) != nil || json.Unmarshal(fields["ballot"], &ballot) != nil || ballot == nil {
		return "", synod.Errorf(400, synod.CodeInvalidInput,
			`Signed request body is not a JSON object containing required string field "ballot"`)
	}
	if len(*ballot) > ballotMax {
		return "", synod.Errorf(413, synod.CodeRequestBodyTooLarge, "The ballot has %d bytes; the maximum is %d.", len(*ballot), ballotMax)
	}
	return *ballot, nil
}

func (g *gov) getBallot(c *app.Context) error {
	id, err := pathID(c, "proposalId", "proposal")
	if err != nil {
		return err
	}
	member, err := pathMember(c)
	if err != nil {
		return err
	}
	ballot, err := ballotOf(c.Tx(), id, member)
	if err != nil {
		return err
	}
	c.Bytes(contentTypeJavaScript, []byte(ballot))
	return nil
}

// ballotOf returns the text of a member's ballot.
func ballotOf(tx app.Tx, id string, member synod.MemberID) (string, error) {
	p, err := existingProposal(tx, id, 404)
	if err != nil {
		return "", err
	}
	ballot, ok := p.info.Ballots[member]
	if !ok {
		return "", synod.Errorf(404, synod.CodeVoteNotFound, "Member %s has not voted for proposal %s.", member, id)
	}
	return ballot, nil
}
