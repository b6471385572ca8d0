package govwire

import (
	"net/url"

	"synod"
	"synod/internal/store/tables"
)

// Proposal is the response at ProposalResource, and an element of the List at PathProposals.
type Proposal struct {
	ID           string                            `json:"proposalId"`
	State        tables.ProposalState              `json:"proposalState"`
	BallotCount  *int                              `json:"ballotCount"`
	Voters       []synod.MemberID                  `json:"ballotSubmitters"` // missing if there is no ballot
	FinalVotes   map[synod.MemberID]bool           `json:"finalVotes"`
	VoteFailures map[synod.MemberID]tables.Failure `json:"voteFailures"`
}

// Ballots returns the number of ballots, or 0 if the node does not show it.
func (p Proposal) Ballots() int { return orZero(p.BallotCount) }

// ProposalResource returns the resource of one proposal.
func ProposalResource(id string) string { return ResourceProposals + "/" + url.PathEscape(id) }

// BallotResource returns the resource with the script of a member's ballot.
func BallotResource(proposalID string, member synod.MemberID) string {
	return ProposalResource(proposalID) + "/ballots/" + url.PathEscape(string(member))
}
