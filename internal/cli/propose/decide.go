package propose

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/consortium/tally"
	"synod/internal/member/candidate"
)

// AsHelp explains --as.
const AsHelp = "sign as the member whose files are NAME_cert.pem and NAME_privk.pem, or whose key file is NAME"

// LoadMembers makes a Member for each name, at least one.
func LoadMembers(cmd *cobra.Command, c *client.Client, names []string) ([]*client.Member, error) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "" })
	if len(names) == 0 {
		return nil, command.Usagef(cmd, "pass a member with --as")
	}
	members := make([]*client.Member, len(names))
	for i, name := range names {
		s, err := command.ConnOf(cmd).Env().Keys().Signer(name)
		if err != nil {
			return nil, err
		}
		members[i] = client.NewMember(c, s)
	}
	return members, nil
}

// DecideAs proposes and votes as the members of the given names.
// A proposal that stays open comes with an *Undecided.
func DecideAs(cmd *cobra.Command, n *command.Conn, as []string, body []byte) (*client.Proposal, *Undecided, error) {
	ctx, cl, done, err := n.Dial(cmd.Context())
	if err != nil {
		return nil, nil, err
	}
	defer done()
	return decideAs(ctx, cmd, cl, as, body, false)
}

// DecideTogether is DecideAs on a connection, for a command that each member runs: if an equal proposal is open,
// they vote for it.
func DecideTogether(ctx context.Context, cmd *cobra.Command, cl *client.Client, as []string, body []byte) (*client.Proposal, *Undecided, error) {
	return decideAs(ctx, cmd, cl, as, body, true)
}

// decideAs is DecideAs on a connection. With reuseOpen, members vote for an equal open proposal if there is one.
func decideAs(ctx context.Context, cmd *cobra.Command, cl *client.Client, as []string, body []byte, reuseOpen bool) (*client.Proposal, *Undecided, error) {
	members, err := LoadMembers(cmd, cl, as)
	if err != nil {
		return nil, nil, err
	}
	do := Decide
	if reuseOpen {
		do = decideReusingOpen
	}
	p, err := do(ctx, cmd, cl, members, body)
	if err != nil || p.State != client.ProposalOpen {
		return p, nil, err
	}
	waits := waitsForVotes(ctx, cl, p)
	waits.reuseOpen = reuseOpen
	return p, waits, nil
}

// Submit proposes without a vote, and waits for the commit.
func Submit(ctx context.Context, cmd *cobra.Command, c *client.Client, m *client.Member, body []byte) (*client.Proposal, error) {
	body, err := withoutVote(cmd, body)
	if err != nil {
		return nil, err
	}
	votes := newVotes(cmd, c, []*client.Member{m}, body)
	p, err := votes.propose(ctx, body)
	if err != nil {
		return nil, err
	}
	return p, votes.Await(ctx, p)
}

// Decide proposes as the first member and has every member vote for the
// proposal until it is decided, then waits for its commit.
func Decide(ctx context.Context, cmd *cobra.Command, c *client.Client, members []*client.Member, body []byte) (*client.Proposal, error) {
	body, err := withReason(cmd, body)
	if err != nil {
		return nil, err
	}
	ballot, err := Commented(cmd, client.BallotFor)
	if err != nil {
		return nil, err
	}
	votes := newVotes(cmd, c, members, body)
	p, err := votes.propose(ctx, body)
	if err != nil {
		return nil, err
	}
	if p.State != client.ProposalOpen && ballot != client.BallotFor {
		cmd.PrintErrln("warning: the proposal needed no vote, so your comment is not recorded")
	}
	for _, m := range members {
		if p.State != client.ProposalOpen {
			break
		}
		if p, err = votes.Cast(ctx, m, p.ID, ballot); err != nil {
			return nil, err
		}
	}
	return awaitOutcome(ctx, votes, p)
}

// awaitOutcome waits until the proposal's state is committed. A proposal that is neither
// accepted nor open is an error.
func awaitOutcome(ctx context.Context, votes *Votes, p *client.Proposal) (*client.Proposal, error) {
	if err := votes.Await(ctx, p); err != nil {
		return nil, err
	}
	switch p.State {
	case client.ProposalAccepted, client.ProposalOpen:
		return p, nil
	}
	err := fmt.Errorf("proposal %s is %s%s", p.ID, p.State, FailureText(p))
	t := TallyOf(ctx, votes.client, p)
	if t != nil && p.BallotCount > 0 {
		err = fmt.Errorf("%w\nvotes %s", err, t)
	}
	return p, hint.Add(err, Advice(p, t))
}

// FailureText returns ": " and the reason why a proposal failed, or "".
func FailureText(p *client.Proposal) string {
	if p.Failure != nil {
		return ": " + p.Failure.Reason
	}
	return ""
}

// decideReusingOpen is Decide, except that members vote for an equal proposal if one is open.
func decideReusingOpen(ctx context.Context, cmd *cobra.Command, cl *client.Client, members []*client.Member, body []byte) (*client.Proposal, error) {
	prop, err := openProposal(ctx, cl, body)
	if err != nil {
		return nil, err
	}
	if prop == nil {
		return Decide(ctx, cmd, cl, members, body)
	}
	ballot, err := Commented(cmd, client.BallotFor)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc([]string{"title", "description", "description-file", "link"}, cmd.Flags().Changed) {
		cmd.PrintErrln("warning: an equal proposal is open, so your reason is not recorded")
	}
	return voteFor(ctx, newVotes(cmd, cl, members, body), prop, ballot)
}

// DecideBeside is DecideTogether for a command that has another purpose, and so no flags for a reason.
func DecideBeside(ctx context.Context, cmd *cobra.Command, cl *client.Client, members []*client.Member, body []byte) (*client.Proposal, error) {
	votes := newVotes(cmd, cl, members, body)
	prop, err := openProposal(ctx, cl, body)
	if err == nil && prop == nil {
		prop, err = votes.propose(ctx, body)
	}
	if err != nil {
		return nil, err
	}
	if prop.State != client.ProposalOpen {
		return awaitOutcome(ctx, votes, prop)
	}
	return voteFor(ctx, votes, prop, client.BallotFor)
}

// openProposal finds an open proposal of the same actions; nil if there is none.
func openProposal(ctx context.Context, cl *client.Client, body []byte) (*client.Proposal, error) {
	open, err := candidate.EqualProposals(ctx, cl, body)
	if err != nil || len(open) == 0 {
		return nil, err
	}
	return cl.Proposal(ctx, open[0].ID)
}

// voteFor has members vote for a proposal until it is decided. It skips members who have
// already voted.
func voteFor(ctx context.Context, votes *Votes, prop *client.Proposal, ballot string) (*client.Proposal, error) {
	for _, m := range votes.members {
		next, err := votes.Cast(ctx, m, prop.ID, ballot)
		if refused, ok := errors.AsType[*synod.Error](err); ok && refused.Code == synod.CodeVoteAlreadyExists {
			continue
		}
		if err != nil {
			return nil, err
		}
		if prop = next; prop.State != client.ProposalOpen {
			break
		}
	}
	return awaitOutcome(ctx, votes, prop)
}

// Result is the JSON of a proposal, with the transaction that changed it.
type Result struct {
	*client.Proposal
	TransactionID string       `json:"transactionId"`
	Tally         *tally.Tally `json:"tally,omitempty"`
}

// ResultOf returns the JSON of a proposal.
func ResultOf(p *client.Proposal) Result { return Result{Proposal: p, TransactionID: p.TxID.String()} }
