package govcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/base/reason"
	"synod/internal/cli/command"
	"synod/internal/cli/history"
	"synod/internal/cli/notecmd"
	"synod/internal/cli/propose"
	"synod/internal/consortium/notes"
	"synod/internal/consortium/tally"
	"synod/internal/member/propdiff"
	"synod/internal/store/tables"
)

func newProposalShow(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "show PROPOSAL",
		Short:   "Show a proposal: its state, reason, votes and actions",
		Long:    "Names who has voted for it, who against, and whose vote is missing. Shortens long\ntexts and lists, such as the modules of an application, unless --full is given.\nA proposal that the service has removed is read from its history.",
		Example: "  synod proposal show 5f3c… -o json",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	full := c.Flags().Bool("full", false, "do not shorten long texts and lists")
	return command.NewQuery(env, c, func(ctx context.Context, cl *client.Client, p *command.Printer, a []string) error {
		r, err := findReview(ctx, env, c, cl, a[0])
		if err != nil {
			return err
		}
		if !r.Removed {
			propose.Saw(ctx, env, cl, r.ID, r.body)
		}
		if r.State == client.ProposalOpen && setsConstitution(r.body) {
			defer warnOfFreezing(ctx, env, cl, r.body) // last, so that a long text does not hide it
		}
		if p.WantsJSON() {
			return p.JSON(r)
		}
		return r.print(ctx, p.Out, *full)
	})
}

// review is what a member reads before a vote. Its JSON is that of synod proposal show.
type review struct {
	propose.Result
	Title        string                    `json:"title"`
	Actions      json.RawMessage           `json:"actions"`
	Reason       reason.Reason             `json:"reason,omitzero"`
	Comments     map[synod.MemberID]string `json:"comments,omitempty"`
	ProposerName string                    `json:"proposerName,omitempty"`
	Notes        *notes.Summary            `json:"notes"`
	Elsewhere    notecmd.Elsewhere         `json:"otherProposals,omitzero"`
	// Summaries say what the constitution's own actions mean with their arguments, in the constitution's words.
	Summaries []string `json:"summaries,omitempty"`
	// Upgrade is set if the proposal is exactly that of synod constitution upgrade.
	Upgrade *tally.Upgrade `json:"upgrade,omitempty"`
	// Warnings say which hosts of seats could read all data, which release is too old, which history would leave with a node, and which would be deleted.
	Warnings []string `json:"warnings,omitempty"`
	// Removed says that only the service's history has the proposal. Its notes are not read then.
	Removed bool `json:"removed,omitempty"`

	env   *command.Env
	read  tally.Reader
	body  []byte
	names map[string]string

	described propdiff.Described

	removal history.Removal // its warning is also among the Warnings
	lasting []string        // the same
}

func readReview(ctx context.Context, env *command.Env, cl *client.Client, id string) (*review, error) {
	prop, err := cl.Proposal(ctx, id)
	if err != nil {
		return nil, err
	}
	body, err := cl.ProposalActions(ctx, id)
	if err != nil {
		return nil, err
	}
	read := tally.Cached(cl.Governance)
	electorate, err := tally.ReadElectorate(ctx, read)
	if err != nil {
		return nil, err
	}
	r := &review{Result: propose.ResultOf(prop), Actions: actionsOf(body), Upgrade: electorate.UpgradeIn(body), env: env, read: read, body: body, names: namesIn(electorate)}
	r.described = propdiff.DescribedIn(electorate.Constitution)
	r.Title = r.described.TitleAt(ctx, read, body, r.names)
	r.Summaries = summariesOf(r.described, body)
	if r.State == client.ProposalOpen { // each warning goes by the service's present state
		r.Warnings = propdiff.NodeWarnings(ctx, read, body)
		r.removal = history.CheckRemoval(ctx, cl, body)
		r.lasting = append(propdiff.RetentionWarnings(ctx, cl, body), propdiff.RootWarnings(body)...)
	}
	r.Warnings = append(r.Warnings, r.lasting...)
	if r.removal.Warning != "" {
		r.Warnings = append(r.Warnings, r.removal.Warning)
	}
	r.ProposerName = r.names[string(prop.Proposer)]
	r.Reason, err = reason.Read(body)
	if err != nil {
		command.Warn(env, "the proposal's reason is not shown: %s", err)
	}
	r.Comments, err = cl.Comments(ctx, prop)
	if err != nil {
		return nil, err
	}
	r.Notes, err = notecmd.Read(ctx, cl, id, body)
	if err != nil {
		return nil, err
	}
	r.Tally, err = electorate.Read(ctx, cl.Governance, id)
	if err == nil && r.State == client.ProposalOpen {
		r.Elsewhere = notecmd.ReadElsewhere(ctx, cl, id, body)
	}
	return r, err
}

// print writes the sections that synod proposal show and the preview of a vote share.
func (r *review) print(ctx context.Context, w io.Writer, full bool) error {
	_, _ = fmt.Fprintln(w, r.env.Brief(stateLine(r.Proposal)))
	printField(w, "title", r.Title)
	printField(w, "proposer", r.env.Brief(string(r.Proposer))+" "+r.ProposerName)
	r.printVotes(w)
	if !r.Reason.IsZero() {
		_, _ = fmt.Fprintf(w, "reason   in the proposer's words\n%s", reason.Quote("  ", r.Reason.String()))
	}
	_, _ = fmt.Fprint(w, quotedComments(r.env, r.Comments, nil, r.names), notecmd.CommentLines(r.Notes))
	// The actions and what follows from them come last, so that no member's long text scrolls them out of sight.
	err := r.printActions(w, full)
	if err != nil {
		return err
	}
	r.printSummaries(w)
	if !r.Removed {
		_, _ = fmt.Fprint(w, notecmd.SourceLines(r.Notes, r.body), r.Elsewhere.Lines())
	}
	if r.State == client.ProposalOpen {
		r.printUpgrade(w)
		propose.ShowMargins(ctx, w, r.read, r.body)
		propose.ShowCheckCodes(ctx, r.env, w, r.read, r.body)
	}
	for _, warning := range r.Warnings {
		printField(w, "warning", warning)
	}
	return nil
}

// printField prints a line with a label, unless its text is empty.
func printField(w io.Writer, label, text string) {
	if text != "" {
		_, _ = fmt.Fprintf(w, "%-8s %s\n", label, strings.TrimSpace(text))
	}
}

func (r *review) printVotes(w io.Writer) {
	for _, group := range r.Tally.Groups() {
		printField(w, group.Label, tally.ListWithIDs(group.Voters))
	}
	if r.Tally.Needed > 0 {
		printField(w, "needs", command.Counted(r.Tally.Needed, "vote")+" in favour")
	}
	for _, member := range slices.Sorted(maps.Keys(r.VoteFailures)) {
		printField(w, "ballot", member+" failed: "+printable.OneLine(r.VoteFailures[member].Reason))
	}
	printField(w, "note", propose.Advice(r.Proposal, r.Tally))
}

func (r *review) printActions(w io.Writer, full bool) error {
	var actions []any
	shown := r.Actions
	if !full {
		shown = withoutPEM(shown)
	}
	in := json.NewDecoder(bytes.NewReader(shown))
	in.UseNumber() // a float would round a large number, or fail at it
	err := in.Decode(&actions)
	if err != nil {
		return fmt.Errorf("the proposal's actions are no list (%w): read them with synod proposal show -o json", err)
	}
	if !full && r.env.OnTerminal() {
		var signed []json.RawMessage
		_ = json.Unmarshal(r.Actions, &signed) // it is the same list
		for i, action := range actions {
			printField(w, "action", r.actionInWords(action, signed[i]))
		}
		return nil
	}
	for i := range actions { // every action is shown
		if !full {
			actions[i] = cut(actions[i])
		}
	}
	text, err := json.MarshalIndent(actions, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "actions  %s\n", text)
	return err
}

func (r *review) printUpgrade(w io.Writer) {
	if r.Upgrade == nil {
		if setsConstitution(r.body) {
			printField(w, "rules", "this is not the text of this release's synod constitution upgrade: read its changes with synod proposal diff")
		}
		return
	}
	printField(w, "rules", "checked on this machine: this is exactly the upgrade from the rules of "+r.Upgrade.From+" to those of this release")
	for _, change := range r.Upgrade.Changes {
		_, _ = fmt.Fprintf(w, "  - %s\n", change)
	}
	printField(w, "warning", r.Upgrade.Refusal)
}

func setsConstitution(body []byte) bool {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	return slices.ContainsFunc(actions, func(a tables.ProposedAction) bool { return a.Name == "set_constitution" })
}

// quotedComments returns the lines for the comments of ballots, except the known ones.
func quotedComments(env *command.Env, comments, known map[synod.MemberID]string, names map[string]string) string {
	var out strings.Builder
	for _, member := range slices.Sorted(maps.Keys(comments)) {
		if known[member] == "" {
			printField(&out, "comment", env.Brief(string(member))+" "+names[string(member)])
			out.WriteString(reason.Quote("  ", comments[member]))
		}
	}
	return out.String()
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
