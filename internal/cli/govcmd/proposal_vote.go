package govcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/cli/notecmd"
	"synod/internal/cli/propose"
	"synod/internal/consortium/tally"
	"synod/internal/member/appdiff"
	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

func newProposalVote(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "vote PROPOSAL --as MEMBER",
		Short: "Vote for or against a proposal",
		Long: `Submits a ballot: for the proposal, or with --against against it, or with
--ballot the JavaScript module in a file, which exports
vote(proposal, proposerId) and is run when the proposal is decided.

A vote is final. On a terminal, the command first shows the proposal, its changes
and its votes, and asks; --yes skips the question. A script is never asked.

A plain vote for a change of members also signs the new members, for trust files.`,
		Example: "  synod proposal vote 5f3c… --as keys/member1\n  synod proposal vote 5f3c… --as keys/member2 --against --comment 'Not before the audit'",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	as := c.Flags().StringArray("as", nil, propose.AsHelp+"; may be repeated to cast several votes")
	against := c.Flags().Bool("against", false, "vote against it")
	file := c.Flags().String("ballot", "", "file with the ballot's module")
	propose.AddHistoryFlags(c)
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
		id, err := lookUpProposal(cmd, a[0])
		if err != nil {
			return err
		}
		isUnseen := off.Wanted() || !command.Asks(env, cmd)
		if isUnseen && len(command.BareID(a[0])) < len(command.ShortID(id)) { // a member can find a proposal whose ID begins with a few given digits
			return command.Usagef(cmd, "%s has too few digits for a vote that you do not confirm: pass the whole ID", a[0])
		}
		if off.Wanted() {
			return off.WriteBallot(cmd, p, id, ballot)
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
		if !*against {
			err = checkNewConstitution(ctx, env, cl, id)
		}
		if err == nil {
			err = confirmVote(ctx, env, cmd, cl, members, id, plain)
		}
		if err != nil {
			return err
		}
		var prop *client.Proposal
		votes := propose.VotesOn(ctx, cmd, cl, members, id, plain)
		for _, m := range members {
			if prop, err = votes.Cast(ctx, m, id, ballot); err != nil {
				return err
			}
			if prop.State != client.ProposalOpen {
				break
			}
		}
		if err := votes.Await(ctx, prop); err != nil {
			return err
		}
		t := propose.TallyOf(ctx, cl, prop)
		err = printTallied(p, prop, t)
		if !p.WantsJSON() {
			cmd.PrintErr(votesText(prop, t)) // scripts parse the one line of standard output
		}
		return err
	}
	return c
}

// confirmVote shows on a terminal what a vote is on, and asks. A script is refused only after a warning that it has
// not confirmed. ballot is without its comment.
func confirmVote(ctx context.Context, env *command.Env, cmd *cobra.Command, cl *client.Client, members []*client.Member, id, ballot string) error {
	if !env.OnTerminal() {
		return propose.ConfirmBallot(ctx, cmd, cl, id, ballot)
	}
	r, err := previewVote(ctx, env, cl, id)
	if !command.Asks(env, cmd) {
		if err != nil {
			command.Warn(env, "cannot show the proposal: %v", err)
		}
		if env.Interactive() && r != nil { // with --yes
			return propose.CheckHistory(cmd, r.removal, ballot)
		}
		return propose.ConfirmBallot(ctx, cmd, cl, id, ballot) // nothing was shown, or a script has inherited the terminal
	}
	if err != nil {
		return err
	}
	if r.State != client.ProposalOpen {
		return synod.Errorf(http.StatusBadRequest, synod.CodeProposalNotOpen, "The proposal is %s, and takes no more votes.", r.State)
	}
	propose.Saw(ctx, env, cl, id, r.body)
	voters := make([]string, len(members))
	for i, m := range members {
		voters[i] = cmp.Or(r.names[string(m.ID())], command.ShortID(string(m.ID())))
	}
	side := map[string]string{client.BallotFor: "for", client.BallotAgainst: "against"}[ballot]
	// A long difference may have scrolled the title, the statements, the check code, the warning and the votes out of sight.
	cmd.PrintErr("\n", notecmd.SourceLines(r.Notes, r.body), r.Elsewhere.Lines())
	r.printSummaries(env.Stderr)
	propose.ShowCheckCodes(ctx, env, env.Stderr, r.read, r.body)
	propose.ShowServiceCode(env, cl, r.body)
	printField(env.Stderr, "warning", r.removal.Warning)
	err = propose.CheckHistory(cmd, r.removal, ballot)
	if err != nil {
		return err
	}
	cmd.PrintErrf("votes %s\nA vote is final: it cannot be changed or taken back.\n", r.Tally)
	return command.Confirm(env, cmd, fmt.Sprintf("Vote %s %q as %s?", cmp.Or(side, "with your ballot on"), r.Title, strings.Join(voters, ", ")))
}

// previewVote prints a proposal, and the rows that it would change, on standard error.
func previewVote(ctx context.Context, env *command.Env, cl *client.Client, id string) (*review, error) {
	r, err := readReview(ctx, env, cl, id)
	if err != nil {
		return nil, err
	}
	if r.State != client.ProposalOpen || r.Upgrade != nil {
		return r, r.print(ctx, env.Stderr, false)
	}
	preview, err := previewOnService(ctx, cl, r.body)
	if err != nil {
		command.Warn(env, "the changes cannot be calculated here, so the actions are shown in full: %v", err)
		return r, r.print(ctx, env.Stderr, true)
	}
	r.Warnings = slices.DeleteFunc(r.Warnings, func(w string) bool { return slices.Contains(r.lasting, w) }) // they follow the changes
	err = r.print(ctx, env.Stderr, false)
	printField(env.Stderr, "changes", "in the tables that the service's API shows; synod proposal diff has all details\n"+
		previewText(forVoters(preview), false, "source, as the proposer states it"))
	_, _ = fmt.Fprint(env.Stderr, appdiff.PlanMigration(ctx, preview.Deployed, preview.Proposed).Text())
	warnOfLasting(env, preview)
	return r, err
}

var membersTable = regexp.MustCompile(`^public:ccf\.gov\.(members\.|synod\.(added_members|new_share_holders)$)`)

// forVoters names keys instead of printing them, and shortens the IDs of members, who have a check code.
// A user has none, and a proposer could make another certificate whose ID has the same first digits.
func forVoters(preview *propdiff.Preview) *propdiff.Preview {
	brief := *preview
	brief.Changes = rowsWithoutPEM(preview.Changes)
	for i, c := range brief.Changes {
		if membersTable.MatchString(c.Table) {
			brief.Changes[i].Key = command.ShortIDs(c.Key)
		}
		if c.Table == tables.Endpoints {
			brief.Changes[i] = endpointInWords(c)
		}
	}
	return &brief
}

// checkNewConstitution stops a vote for an upgrade after which nothing could pass. Members may have
// been added since the proposer's own check. Of another constitution that could never be replaced, it warns.
func checkNewConstitution(ctx context.Context, env *command.Env, cl *client.Client, id string) error {
	body, _ := cl.ProposalActions(ctx, id) // the ballot's own request reports an unknown proposal
	if !setsConstitution(body) {
		return nil
	}
	electorate, err := tally.ReadElectorate(ctx, cl.Governance)
	if err != nil {
		return err
	}
	upgrade := electorate.UpgradeIn(body)
	if upgrade != nil && upgrade.Refusal != "" {
		return errors.New(upgrade.Refusal)
	}
	if !env.OnTerminal() { // there, the preview of the vote says it
		warnOfFreezing(ctx, env, cl, body)
	}
	return nil
}
