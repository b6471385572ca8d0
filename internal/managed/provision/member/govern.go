package member

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/client"
)

// ApproveAction is the action of the managed constitution that lets a release join.
const ApproveAction = "approve_release"

// Member returns the operator as a member of one network. It binds each signed request to this
// network: the operator has the same key in all networks, and anyone with the ledger of one could
// replay its requests in another.
func (op *Operator) Member(c *client.Client) *client.Member {
	return client.NewBoundMember(c, op.signer)
}

// Propose submits a proposal and waits until it is committed.
func (op *Operator) Propose(ctx context.Context, c *client.Client, actions ...client.Action) (*client.Proposal, error) {
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return nil, err
	}
	p, err := op.Member(c).Propose(ctx, body)
	if err != nil {
		return nil, err
	}
	return p, c.WaitCommitted(ctx, p.TxID)
}

// ErrNeedsVotes means that the constitution does not let the operator pass an action alone.
var ErrNeedsVotes = errors.New("the network's constitution does not allow the operator to do this alone")

// Act proposes actions that the operator may pass alone. If other members would have to vote, it
// withdraws the proposal and returns ErrNeedsVotes.
func (op *Operator) Act(ctx context.Context, c *client.Client, actions ...client.Action) error {
	_, err := op.ActAndReport(ctx, c, actions...)
	return err
}

// ActAndReport does the same as Act, and returns the transaction of the proposal.
func (op *Operator) ActAndReport(ctx context.Context, c *client.Client, actions ...client.Action) (synod.TxID, error) {
	p, err := op.Propose(ctx, c, actions...)
	if err != nil {
		return synod.TxID{}, err
	}
	switch p.State {
	case client.ProposalAccepted:
		return p.TxID, nil
	case client.ProposalOpen:
		if _, err := op.Member(c).Withdraw(ctx, p.ID); err != nil {
			return synod.TxID{}, fmt.Errorf("%w: %s (withdrawing it: %w)", ErrNeedsVotes, actions[0].Name, err)
		}
		return synod.TxID{}, fmt.Errorf("%w: %s", ErrNeedsVotes, actions[0].Name)
	case client.ProposalFailed:
		if p.Failure != nil {
			return synod.TxID{}, fmt.Errorf("%s failed: %s", actions[0].Name, p.Failure.Reason)
		}
	}
	return synod.TxID{}, fmt.Errorf("%s is %s", actions[0].Name, p.State)
}

// OpenApproval returns the ID of the operator member's open proposal to allow a release, or "" if there
// is none.
func (op *Operator) OpenApproval(ctx context.Context, c *client.Client, release string) (id string, err error) {
	return op.FindApproval(ctx, c, release, client.ProposalOpen)
}

// FindApproval is OpenApproval for a proposal in any one state.
func (op *Operator) FindApproval(ctx context.Context, c *client.Client, release string, state client.ProposalState) (id string, err error) {
	all, err := c.Proposals(ctx)
	if err != nil {
		return "", err
	}
	for _, p := range all {
		if p.State != state || p.Proposer != op.ID() {
			continue
		}
		text, err := c.ProposalActions(ctx, p.ID)
		if err != nil {
			return "", err
		}
		var body struct {
			Actions []struct {
				Name string
				Args struct{ Release string }
			}
		}
		if json.Unmarshal(text, &body) == nil && len(body.Actions) > 0 && body.Actions[0].Name == ApproveAction && body.Actions[0].Args.Release == release {
			id = p.ID
		}
	}
	return id, nil
}

// WithdrawApproval withdraws the proposal that OpenApproval finds, if there is one.
func (op *Operator) WithdrawApproval(ctx context.Context, c *client.Client, release string) error {
	id, err := op.OpenApproval(ctx, c, release)
	if err != nil || id == "" {
		return err
	}
	_, err = op.Member(c).Withdraw(ctx, id)
	return err
}

// Share returns the operator's decrypted recovery share.
func (op *Operator) Share(ctx context.Context, c *client.Client) ([]byte, error) {
	encrypted, err := c.EncryptedShare(ctx, op.ID())
	if err != nil {
		return nil, err
	}
	key, err := readPrivate(op.encryptionKeyFile)
	if err != nil {
		return nil, err
	}
	return client.DecryptBoundShare(key, encrypted)
}
