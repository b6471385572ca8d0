package candidate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/identity"
	"synod/internal/node/nodewire"
)

// Opening has the arguments of transition_service_to_open: two certificates in PEM.
type Opening struct {
	Next     string `json:"next_service_identity"`
	Previous string `json:"previous_service_identity"`
}

// Action returns the action that opens the service.
func (o *Opening) Action() client.Action {
	return client.Action{Name: "transition_service_to_open", Args: o}
}

// UseRecorded replaces each certificate by the one that the service has recorded for the same key.
//
// Members save their copies at different times, so after a renewal they have different certificates of
// one key. Each would then submit a proposal of its own, and none would get a majority. Nodes of CCF
// would also refuse all but the newest certificate.
func (o *Opening) UseRecorded(ctx context.Context, cl *client.Client) {
	// An interface may serve /gov alone. Then the member's own copies stay, and the node judges them.
	lost, err := Previous(ctx, cl)
	if err == nil {
		o.Previous = renewalOf(o.Previous, string(lost.PEM()))
	}
	var network nodewire.Network
	_, err = cl.Get(ctx, "/node/network", &network)
	if err == nil {
		o.Next = renewalOf(o.Next, network.ServiceCertificate)
	}
}

// renewalOf returns the offered certificate if it has the key of the member's own, and else the member's
// own. The node chose the offered text, so the member signs nothing of it but that one certificate.
func renewalOf(own, offered string) string {
	cert, err := identity.ParseCertPEM([]byte(offered))
	if err != nil || !identity.SameKey(own, offered) {
		return own
	}
	return identity.CertPEM(cert.Raw)
}

// OpeningBody returns the proposal that opens a candidate. previous is the fingerprint of the lost service's key.
func OpeningBody(ctx context.Context, cl *client.Client, previous string) ([]byte, error) {
	lost, err := Previous(ctx, cl)
	if err != nil {
		return nil, err
	}
	if lost.Fingerprint() != previous {
		return nil, fmt.Errorf("the node names the key %s as the lost service's, want %s", lost.Fingerprint(), previous)
	}
	opening := &Opening{Next: string(cl.ServiceCertificate()), Previous: string(lost.PEM())}
	opening.UseRecorded(ctx, cl)
	return client.ProposalBody(opening.Action())
}

// ErrRejected means that the members have voted against the opening of a candidate.
var ErrRejected = errors.New("the members have rejected the proposal to open the service")

// VoteToOpen votes for the opening of an approved candidate, and first proposes it if nobody has. It does
// not wait for a commit. Repeat it while the service's status is Recovering: it signs nothing twice.
//
// Members and keepers who propose at the same moment get the same proposal from the node. With nodes of CCF or of 0.6.0,
// members make several. Each of them looks again afterwards, and votes for all, so the first proposal gets every vote.
//
// After a rejection it returns ErrRejected, unless afterRejection says that a person has just asked for another vote.
func VoteToOpen(ctx context.Context, cl *client.Client, member *client.Member, approval *recovery.Approval, afterRejection bool) error {
	body, err := OpeningBody(ctx, cl, approval.Previous())
	if err != nil {
		return err
	}
	open, err := openingsInState(ctx, cl, body, client.ProposalOpen)
	if err == nil && len(open) == 0 {
		open, err = propose(ctx, cl, member, body, afterRejection)
	}
	if err != nil {
		return err
	}
	err = voteOnAll(ctx, cl, member, open)
	isOwn := func(p client.Proposal) bool { return p.Proposer == member.ID() }
	if err == nil || !member.IsKeeper() || slices.ContainsFunc(open, isOwn) {
		return err
	}
	// Proposals count as equal despite the line breaks in their certificates, so a member might make one that never passes.
	// No person sees the error of a keeper, so it makes its own.
	open, err = propose(ctx, cl, member, body, afterRejection)
	if err != nil {
		return err
	}
	return voteOnAll(ctx, cl, member, open)
}

func voteOnAll(ctx context.Context, cl *client.Client, member *client.Member, open []client.Proposal) error {
	var failures error // one proposal that takes no ballot must not keep the vote from the others
	for _, p := range open {
		accepted, err := voteOnce(ctx, cl, member, p.ID)
		if accepted {
			return nil
		}
		failures = errors.Join(failures, err)
	}
	return failures
}

// propose returns the equal proposals that are open afterwards.
func propose(ctx context.Context, cl *client.Client, member *client.Member, body []byte, afterRejection bool) ([]client.Proposal, error) {
	// Perhaps none is open because one has just been accepted.
	network, err := cl.Network(ctx)
	if err != nil || network.ServiceStatus != "Recovering" {
		return nil, err
	}
	rejected, err := openingsInState(ctx, cl, body, client.ProposalRejected)
	if err != nil {
		return nil, err
	}
	if len(rejected) > 0 && !afterRejection {
		return nil, ErrRejected
	}
	own, err := member.Propose(ctx, body)
	if err != nil {
		return nil, err
	}
	if own.State != client.ProposalOpen {
		return nil, failureOf(own)
	}
	open, err := openingsInState(ctx, cl, body, client.ProposalOpen)
	// A backup may not list the member's own yet.
	others := slices.DeleteFunc(open, func(p client.Proposal) bool { return p.ID == own.ID })
	return append(others, *own), err
}

// voteOnce reports whether the ballot has got the proposal accepted.
func voteOnce(ctx context.Context, cl *client.Client, member *client.Member, proposalID string) (bool, error) {
	voted, err := HasVoted(ctx, cl, proposalID, member.ID())
	if voted || hasCode(err, synod.CodeProposalNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	p, err := member.Vote(ctx, proposalID, client.BallotFor)
	if hasCode(err, synod.CodeVoteAlreadyExists, synod.CodeProposalNotOpen, synod.CodeProposalNotFound) {
		return false, nil // another member, or this one's keeper, was faster
	}
	if err != nil {
		return false, err
	}
	return p.State == client.ProposalAccepted, failureOf(p)
}

// failureOf returns an error for a proposal that is neither open nor accepted.
func failureOf(p *client.Proposal) error {
	switch {
	case p.State == client.ProposalOpen || p.State == client.ProposalAccepted:
		return nil
	case p.Failure != nil:
		return fmt.Errorf("the proposal %.64q has failed: %.500q", p.ID, p.Failure.Reason)
	}
	return fmt.Errorf("the proposal %.64q has the state %.20q", p.ID, p.State)
}
