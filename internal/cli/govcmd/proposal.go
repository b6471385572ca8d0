package govcmd

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/notecmd"
	"synod/internal/cli/propose"
	"synod/internal/consortium/tally"
)

// NewProposal makes the command synod proposal.
func NewProposal(env *command.Env) *cobra.Command {
	return command.NewGroup("proposal", "Proposals: create, show, vote, withdraw",
		newProposalCreate(env), newProposalList(env), newProposalShow(env),
		newProposalDiff(env), newProposalVote(env), newProposalWithdraw(env), newProposalWatch(env), newProposalSubmit(env),
		notecmd.NewComment(env))
}

func newProposalCreate(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "create FILE|--action NAME --as MEMBER",
		Short: "Submit a proposal",
		Long: `Submits the proposal in FILE, the JSON object {"actions":[{"name":…,"args":…}]}
("-" for standard input), or one action: --action names it, and each --arg
NAME=VALUE is an argument, JSON or text; with NAME=@FILE the text is read from a
file. The proposer does not vote automatically:
--vote votes for the proposal as every member named. The exit code is 0 even if
votes are missing; with --fail-if-open it is then 6.

--title, --description and --link give a reason, unless FILE has one beside its
actions: "reason":{"title":…,"description":…,"links":[…]}.

Without --yes, it refuses a constitution that would accept no further proposal.
On a terminal, it also asks before the last node with a part of the ledger leaves.

For set_retention, --arg period=30d (or 7y) stands for period_seconds, and --arg
before=2026-05-01 for up_to with the last transaction before that day, in UTC.
Without a period, such a proposal keeps the one in force. The command says what
nodes would delete, and asks. A script needs --yes.

If the key is kept elsewhere, --cert and --digest-out write a request to be
signed; see synod proposal submit.`,
		Example: `  synod proposal create open.json --as keys/member0 --vote
  synod proposal create --action set_recovery_threshold --arg recovery_threshold=2 --as keys/member0`,
		Args: command.Args(cobra.MaximumNArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	action := c.Flags().String("action", "", "name of the one action to propose")
	arg := c.Flags().StringArray("arg", nil, "argument of --action, NAME=VALUE or NAME=@FILE; may be repeated")
	as := c.Flags().StringArray("as", nil, propose.AsHelp+"; the first proposes")
	vote := c.Flags().Bool("vote", false, "also vote for it, as every member of --as")
	failIfOpen := c.Flags().Bool("fail-if-open", false, "exit with code 6 if the proposal needs more votes")
	off := propose.NewOffline(c)
	propose.AddReasonFlags(c)
	checkFreeze := newFreezeCheck(env, c)
	propose.AddHistoryFlags(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		body, err := proposalFrom(env, cmd, a, *action, *arg)
		if err != nil {
			return err
		}
		if off.Wanted() {
			return off.Write(cmd, p, "members/proposals:create", client.Message{Kind: client.KindProposal, Payload: body})
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		members, err := propose.LoadMembers(cmd, cl, *as)
		if err != nil {
			return err
		}
		err = checkFreeze(ctx, cl, body)
		if err != nil {
			return err
		}
		propose.ShowMargins(ctx, env.Stderr, cl.Governance, body)
		propose.WarnOfNodes(ctx, env, cl, body)
		err = propose.ConfirmHistory(ctx, cmd, cl, body)
		if err != nil {
			return err
		}
		var prop *client.Proposal
		if *vote {
			prop, err = propose.Decide(ctx, cmd, cl, members, body)
		} else {
			prop, err = propose.Submit(ctx, cmd, cl, members[0], body)
		}
		if err != nil {
			return err
		}
		t := propose.TallyOf(ctx, cl, prop)
		err = printTallied(p, prop, t)
		if err != nil || prop.State != client.ProposalOpen {
			return err
		}
		waits := propose.NewUndecided(prop, t)
		if *failIfOpen {
			return waits
		}
		if *vote {
			cmd.PrintErrf("note: not in force yet: %s\n", env.Brief(waits.Error()+command.Prefixed("\nhint: ", waits.Hint())))
		}
		return nil
	}
	return c
}

// lookUpProposal returns the whole ID for the start of one. A request that is signed elsewhere needs
// no service, and then has the ID as it was given.
func lookUpProposal(cmd *cobra.Command, text string) (string, error) {
	conn := command.ConnOf(cmd)
	_, full := command.FullID(text)
	if full || conn.Given() {
		id, err := command.Lookup(cmd, command.ResolveProposal, text)
		if errors.Is(err, command.ErrNoProposal) { // scripts expect the exit code of the service's own refusal
			err = hint.Add(synod.Errorf(http.StatusNotFound, synod.CodeProposalNotFound, "%v", err), hint.Of(err))
		}
		return id, err
	}
	command.Warn(conn.Env(), "%q is not a proposal's whole ID, and no service is named in which to look it up", text)
	return text, nil
}

func stateLine(prop *client.Proposal) string {
	return fmt.Sprintf("proposal %s is %s (%s)%s", prop.ID, prop.State, command.Counted(prop.BallotCount, "ballot"), propose.FailureText(prop))
}

func printProposal(p *command.Printer, prop *client.Proposal) error {
	return printTallied(p, prop, nil)
}

// printTallied is printProposal with the votes in the JSON. t may be nil.
func printTallied(p *command.Printer, prop *client.Proposal, t *tally.Tally) error {
	result := propose.ResultOf(prop)
	result.Tally = t
	return p.Brief().Line(result, "%s", stateLine(prop))
}

// votesText returns whole lines with the votes on a proposal, and any advice. t may be nil.
func votesText(prop *client.Proposal, t *tally.Tally) string {
	text := ""
	if t != nil && (prop.BallotCount > 0 || prop.State == client.ProposalOpen) {
		text = "votes " + t.String() + "\n"
	}
	advice := propose.Advice(prop, t)
	if advice != "" {
		text += "note: " + advice + "\n"
	}
	return text
}

func newProposalWithdraw(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "withdraw PROPOSAL --as MEMBER",
		Short:   "Withdraw your own proposal",
		Example: "  synod proposal withdraw 5f3c… --as keys/member0",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().String("as", "", propose.AsHelp)
	off := propose.NewOffline(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		id, err := lookUpProposal(cmd, a[0])
		if err != nil {
			return err
		}
		if off.Wanted() {
			return off.Write(cmd, p, "members/proposals/"+id+":withdraw", client.Message{Kind: client.KindWithdrawal, ProposalID: id})
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		members, err := propose.LoadMembers(cmd, cl, []string{*as})
		if err != nil {
			return err
		}
		prop, err := members[0].Withdraw(ctx, id)
		if err != nil {
			return err
		}
		if err := cl.WaitCommitted(ctx, prop.TxID); err != nil {
			return err
		}
		return printProposal(p, prop)
	}
	return c
}
