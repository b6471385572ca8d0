package govcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/base/reason"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/store/tables"
	"synod/internal/verify/displayname"
	"synod/internal/verify/propdiff"
)

// NewProposal makes the command synod proposal.
func NewProposal(env *command.Env) *cobra.Command {
	return command.NewGroup("proposal", "Proposals: create, show, vote, withdraw",
		newProposalCreate(env), newProposalList(env), newProposalShow(env),
		newProposalDiff(env), newProposalVote(env), newProposalWithdraw(env), newProposalWatch(env), newProposalSubmit(env))
}

func newProposalCreate(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "create FILE|--action NAME --as MEMBER",
		Short: "Submit a proposal",
		Long: `Submits the proposal in FILE, the JSON object {"actions":[{"name":…,"args":…}]}
("-" for standard input), or one action: --action names it, and each --arg
NAME=VALUE is an argument, JSON or text; with NAME=@FILE the text is read from a
file. The proposer does not vote automatically:
--vote votes for the proposal as every member named.

--title, --description and --link give a reason, unless FILE has one beside its
actions: "reason":{"title":…,"description":…,"links":[…]}.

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
	off := propose.NewOffline(c)
	propose.AddReasonFlags(c)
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
		warnOfFreezing(ctx, env, cl, body)
		var prop *client.Proposal
		if *vote {
			prop, err = propose.Decide(ctx, cmd, cl, members, body)
		} else {
			prop, err = propose.Submit(ctx, cmd, cl, members[0], body)
		}
		if err != nil {
			return err
		}
		return printProposal(p, prop)
	}
	return c
}

func printProposal(p *command.Printer, prop *client.Proposal) error {
	return p.Line(propose.ResultOf(prop), "proposal %s is %s (%s)%s",
		prop.ID, prop.State, command.Counted(prop.BallotCount, "ballot"), propose.FailureText(prop))
}

func newProposalList(env *command.Env) *cobra.Command {
	return command.NewQuery(env, &cobra.Command{
		Use:     "list",
		Short:   "List the proposals of a service",
		Long:    "Lists the proposals that the service still keeps. It removes old closed proposals;\nthey remain in the ledger.",
		Example: "  synod proposal list --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		list, err := cl.Proposals(ctx)
		if err != nil {
			return err
		}
		described, err := propdiff.DescribedBy(ctx, cl.Governance)
		if err != nil {
			return err
		}
		names := memberNames(ctx, cl)
		titled := make([]titledProposal, len(list))
		for i, prop := range list {
			titled[i] = titledProposal{Proposal: prop}
			if body, err := cl.ProposalActions(ctx, prop.ID); err == nil { // else it was removed in between
				titled[i].Title = described.Title(body, names)
				titled[i].Reason = reason.Of(body)
			}
		}
		return command.PrintList(p, titled, []string{"proposal", "state", "ballots", "proposer", "title", "reason"}, func(prop titledProposal) []string {
			return []string{prop.ID, string(prop.State), strconv.Itoa(prop.BallotCount), command.ShortID(string(prop.Proposer)), prop.Title, quotedTitle(prop.Reason)}
		})
	})
}

// titledProposal adds to a proposal what it does, in one line.
type titledProposal struct {
	client.Proposal
	Title  string        `json:"title"`
	Reason reason.Reason `json:"reason,omitzero"`
}

func quotedTitle(r reason.Reason) string {
	if r.Title == "" {
		return "-"
	}
	return strconv.Quote(r.Title)
}

// quotedComments returns the lines for the comments of ballots, except the known ones.
func quotedComments(comments, known map[synod.MemberID]string) string {
	var out strings.Builder
	for _, member := range slices.Sorted(maps.Keys(comments)) {
		if known[member] == "" {
			fmt.Fprintf(&out, "comment  %s\n%s", printable.Escape(string(member)), reason.Quote("  ", comments[member]))
		}
	}
	return out.String()
}

// memberNames returns the names of the members by ID, as far as they are known.
func memberNames(ctx context.Context, cl *client.Client) map[string]string {
	names := map[string]string{}
	members, err := cl.Members(ctx)
	if err != nil {
		return names
	}
	for _, m := range members {
		var data any
		_ = json.Unmarshal(m.Data, &data) // a member without data has the name of its certificate
		names[string(m.ID)] = displayname.Of(data, m.Certificate)
	}
	return names
}

func newProposalShow(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "show PROPOSAL",
		Short:   "Show a proposal: its state, reason, votes and actions",
		Long:    "Shortens long texts and lists, such as the modules of an application, unless\n--full is given.",
		Example: "  synod proposal show 5f3c… -o json",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	full := c.Flags().Bool("full", false, "do not shorten long texts and lists")
	return command.NewQuery(env, c, func(ctx context.Context, cl *client.Client, p *command.Printer, a []string) error {
		prop, err := cl.Proposal(ctx, a[0])
		if err != nil {
			return err
		}
		actions, err := cl.ProposalActions(ctx, a[0])
		if err != nil {
			return err
		}
		propose.Saw(env, a[0], actions)
		comments, err := cl.Comments(ctx, prop)
		if err != nil {
			return err
		}
		described, err := propdiff.DescribedBy(ctx, cl.Governance)
		if err != nil {
			return err
		}
		title := described.Title(actions, memberNames(ctx, cl))
		why, err := reason.Read(actions)
		if err != nil {
			fmt.Fprintf(env.Stderr, "warning: the proposal's reason is not shown: %s\n", err)
		}
		if p.WantsJSON() {
			return p.JSON(struct {
				*client.Proposal
				Title    string                    `json:"title"`
				Actions  json.RawMessage           `json:"actions"`
				Reason   reason.Reason             `json:"reason,omitzero"`
				Comments map[synod.MemberID]string `json:"comments,omitempty"`
			}{prop, title, actionsOf(actions), why, comments})
		}
		if err := printProposal(p, prop); err != nil {
			return err
		}
		fmt.Fprintf(p.Out, "title    %s\nproposer %s\n", title, string(prop.Proposer))
		for member, vote := range prop.FinalVotes {
			fmt.Fprintf(p.Out, "vote     %s %v\n", member, vote)
		}
		for member, failure := range prop.VoteFailures {
			fmt.Fprintf(p.Out, "ballot   %s failed: %s\n", member, failure.Reason)
		}
		// The actions come last, so that no long text scrolls them out of sight.
		if !why.IsZero() {
			fmt.Fprintf(p.Out, "reason   in the proposer's words\n%s", reason.Quote("  ", why.String()))
		}
		fmt.Fprint(p.Out, quotedComments(comments, nil))
		var out []any
		if err := json.Unmarshal(actionsOf(actions), &out); err != nil {
			return fmt.Errorf("the proposal's actions are no list (%w): read them with -o json", err)
		}
		for i := range out { // every action is shown
			if !*full {
				out[i] = cut(out[i])
			}
		}
		text, err := json.MarshalIndent(out, "", "  ")
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(p.Out, "actions  %s\n", text)
		return err
	})
}

// cut shortens every long text and list in a JSON value.
func cut(v any) any {
	const textMax, listMax = 160, 20 // bytes, elements
	switch v := v.(type) {
	case string:
		if len(v) > textMax {
			return fmt.Sprintf("%s… (%d bytes)", strings.ToValidUTF8(v[:textMax], ""), len(v))
		}
	case []any:
		shown := v
		if len(v) > listMax {
			shown = append(v[:listMax:listMax], fmt.Sprintf("… (%d more)", len(v)-listMax))
		}
		for i := range shown {
			shown[i] = cut(shown[i])
		}
		return shown
	case map[string]any:
		for k := range v {
			v[k] = cut(v[k])
		}
	}
	return v
}

func actionsOf(body json.RawMessage) json.RawMessage {
	list, err := tables.ProposedList(body)
	if err != nil || string(list) == "null" {
		return json.RawMessage("[]")
	}
	return list
}

func newProposalVote(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "vote PROPOSAL --as MEMBER",
		Short: "Vote for or against a proposal",
		Long: `Submits a ballot: for the proposal, or with --against against it, or with
--ballot the JavaScript module in a file, which exports
vote(proposal, proposerId) and is run when the proposal is decided.

A plain vote for a change of members also signs the new members, for trust files.`,
		Example: "  synod proposal vote 5f3c… --as keys/member1\n  synod proposal vote 5f3c… --as keys/member2 --against --comment 'Not before the audit'",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().StringArray("as", nil, propose.AsHelp+"; may be repeated to cast several votes")
	against := c.Flags().Bool("against", false, "vote against it")
	file := c.Flags().String("ballot", "", "file with the ballot's module")
	propose.AddCommentFlag(c)
	off := propose.NewOffline(c)
	c.RunE = func(cmd *cobra.Command, a []string) error {
		ballot := client.BallotFor
		switch {
		case *against && *file != "":
			return command.Usagef(cmd, "--against and --ballot exclude each other")
		case *against:
			ballot = client.BallotAgainst
		case *file != "":
			text, err := command.ReadText(env, *file)
			if err != nil {
				return fmt.Errorf("read ballot: %w", err)
			}
			ballot = string(text)
		}
		plain := ballot
		ballot, err := propose.Commented(cmd, ballot)
		if err != nil {
			return err
		}
		if off.Wanted() {
			return off.WriteBallot(cmd, p, a[0], ballot)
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
		var prop *client.Proposal
		votes := propose.VotesOn(ctx, cmd, cl, members, a[0], plain)
		for _, m := range members {
			if prop, err = votes.Cast(ctx, m, a[0], ballot); err != nil {
				return err
			}
			if prop.State != client.ProposalOpen {
				break
			}
		}
		if err := votes.Await(ctx, prop); err != nil {
			return err
		}
		return printProposal(p, prop)
	}
	return c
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
		if off.Wanted() {
			return off.Write(cmd, p, "members/proposals/"+a[0]+":withdraw", client.Message{Kind: client.KindWithdrawal, ProposalID: a[0]})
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
		prop, err := members[0].Withdraw(ctx, a[0])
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
