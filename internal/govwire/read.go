package govwire

import (
	"context"
	"encoding/json"
)

// List is the form of all lists.
type List[T any] struct {
	Value []T `json:"value"`
}

// ParseMembers decodes the response at PathMembers.
func ParseMembers(response []byte) ([]Member, error) {
	var list List[Member]
	err := json.Unmarshal(response, &list)
	return list.Value, err
}

// Reader fetches a resource below /gov, as the method Governance of a client does: it stores the response in
// a *[]byte unchanged, and decodes it as JSON into any other type.
type Reader = func(ctx context.Context, resource string, out any) error

// ReadMembers asks for all members, including operators and those who are not active yet.
func ReadMembers(ctx context.Context, read Reader) ([]Member, error) {
	return readList[Member](ctx, read, ResourceMembers)
}

// ReadUsers asks for all users.
func ReadUsers(ctx context.Context, read Reader) ([]User, error) {
	return readList[User](ctx, read, ResourceUsers)
}

// ReadProposals asks for all proposals that the service lists.
func ReadProposals(ctx context.Context, read Reader) ([]Proposal, error) {
	return readList[Proposal](ctx, read, ResourceProposals)
}

// ReadProposal asks for one proposal.
func ReadProposal(ctx context.Context, read Reader, id string) (Proposal, error) {
	var p Proposal
	err := read(ctx, ProposalResource(id), &p)
	return p, err
}

// ReadInfo asks for the service's status and configuration.
func ReadInfo(ctx context.Context, read Reader) (Info, error) {
	var info Info
	err := read(ctx, ResourceInfo, &info)
	return info, err
}

// ReadTokens asks for the issuers of tokens, and their keys.
func ReadTokens(ctx context.Context, read Reader) (Tokens, error) {
	var tokens Tokens
	err := read(ctx, ResourceTokens, &tokens)
	return tokens, err
}

func readList[T any](ctx context.Context, read Reader, resource string) ([]T, error) {
	var list List[T]
	err := read(ctx, resource, &list)
	return list.Value, err
}
