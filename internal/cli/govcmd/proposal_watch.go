package govcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/reason"
	"synod/internal/cli/command"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

// watchEveryMin is the shortest time between two requests to a service.
const watchEveryMin = 10 * time.Millisecond

func newProposalWatch(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "watch [PROPOSAL...]",
		Short: "Follow proposals: new ones, ballots and results",
		Long: `Prints a line for each open proposal, each new proposal, each ballot and each
change of state; with -o json one object per line. Without arguments it runs
until Ctrl-C or --timeout. With proposal IDs it ends when all of them are
decided: exit code 0 if all were accepted, otherwise 1. Retries if the service
does not respond. Votes by name, reasons and comments follow below their line.`,
		Example: "  synod proposal watch\n  synod proposal watch 5f3c… --timeout 1h && synod app diff examples/logging-ts",
	}
	p, n := command.NewPrinter(env, c), command.NewConn(env, c)
	n.NoTimeout(c)
	every := c.Flags().Duration("every", time.Second, "polling interval")
	c.RunE = func(cmd *cobra.Command, ids []string) error {
		if *every < watchEveryMin {
			return command.Usagef(cmd, "--every %s: want at least %s", *every, watchEveryMin)
		}
		ctx, cl, done, err := n.Dial(cmd.Context())
		if err != nil {
			return err
		}
		defer done()
		for i := range ids {
			ids[i], err = command.ResolveProposal(ctx, cmd, cl, ids[i])
			if err != nil {
				return err
			}
		}
		w := &proposalWatch{
			env: env, printer: p, client: cl, only: unique(ids), seen: map[string]*proposalEvent{},
			warn: func(text string) { fmt.Fprintf(env.Stderr, "warning: %s\n", text) },
		}
		err = w.run(ctx, *every)
		if errors.Is(err, context.Canceled) && len(ids) == 0 {
			return nil // Ctrl-C is how this ends
		}
		return err
	}
	return c
}

func unique(ids []string) []string {
	var out []string
	for _, id := range ids {
		if !slices.Contains(out, id) {
			out = append(out, id)
		}
	}
	return out
}

// proposalWatch reports the proposals in only, or of all.
type proposalWatch struct {
	env     *command.Env
	printer *command.Printer
	client  *client.Client
	only    []string
	seen    map[string]*proposalEvent // what is known of each proposal
	polled  bool                      // once at least
	warn    func(text string)
}

// proposalEvent is a line of output. Gone says that the service does not list
// the proposal any more, and that the node's history does not tell how it ended.
type proposalEvent struct {
	*client.Proposal
	Actions  []string                  `json:"actions"`
	Reason   reason.Reason             `json:"reason,omitzero"`
	Comments map[synod.MemberID]string `json:"comments,omitempty"`
	Tally    *tally.Tally              `json:"tally,omitempty"`
	Gone     bool                      `json:"gone,omitzero"`
}

func (e *proposalEvent) ended() bool { return e.Gone || e.State != client.ProposalOpen }

// run asks again and again until every proposal in only is decided.
func (w *proposalWatch) run(ctx context.Context, every time.Duration) error {
	for lost := false; ; {
		err := w.poll(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && !command.Unreachable(err):
			return err
		case err != nil && !lost:
			w.warn(err.Error())
		}
		lost = err != nil
		w.polled = w.polled || !lost
		if len(w.only) > 0 && !slices.ContainsFunc(w.only, w.open) {
			return w.outcome()
		}
		if err := ctxtime.Sleep(ctx, every); err != nil {
			return err
		}
	}
}

func (w *proposalWatch) open(id string) bool { return w.seen[id] == nil || !w.seen[id].ended() }

// poll asks once and prints what is new.
func (w *proposalWatch) poll(ctx context.Context) error {
	list, err := w.proposals(ctx)
	if err != nil {
		return err
	}
	listed := map[string]bool{}
	for i := range list {
		listed[list[i].ID] = true
		if err := w.note(ctx, &list[i]); err != nil {
			return err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(w.seen)) {
		if e := w.seen[id]; !e.ended() && !listed[id] {
			if err := w.noteRemoved(ctx, e); err != nil {
				return err
			}
		}
	}
	return nil
}

// noteRemoved prints how a proposal has ended that the service no longer lists.
func (w *proposalWatch) noteRemoved(ctx context.Context, e *proposalEvent) error {
	ended, _ := endedProposal(ctx, w.client, e.ID) // the line says that it is not known
	if ended == nil {
		e.Gone = true
		return w.print(e, fmt.Sprintf("proposal %s was decided, but the node does not tell how: %s", e.ID, inTheLedger))
	}
	comments := quotedComments(w.env, ended.Comments, e.Comments, ended.Names)
	e.Proposal, e.Tally, e.Comments = &ended.Proposal, ended.Tally, ended.Comments
	return w.print(e, stateLine(e.Proposal)+below(votesText(e.Proposal, e.Tally)+comments))
}

// proposals are those to report, as the service has them now. One that it
// never had is an error.
func (w *proposalWatch) proposals(ctx context.Context) ([]client.Proposal, error) {
	if len(w.only) == 0 {
		return w.client.Proposals(ctx)
	}
	var list []client.Proposal
	for _, id := range w.only {
		if !w.open(id) {
			continue
		}
		prop, err := w.client.Proposal(ctx, id)
		if notFound(err) && w.seen[id] == nil {
			w.recall(ctx, id)
		}
		if notFound(err) && w.seen[id] != nil {
			continue
		}
		if err != nil {
			return nil, err
		}
		list = append(list, *prop)
	}
	return list, nil
}

// recall treats a proposal that was removed before the watch began as one that was seen open, if the service has had it.
func (w *proposalWatch) recall(ctx context.Context, id string) {
	ended, _ := endedProposal(ctx, w.client, id) // the caller reports it as not found
	if ended != nil {
		open := &client.Proposal{ID: id, State: client.ProposalOpen}
		w.seen[id] = &proposalEvent{Proposal: open, Actions: actionNames(ended.Body), Reason: reason.Of(ended.Body)}
	}
}

func actionNames(body []byte) []string {
	actions, _ := tables.ProposedActions(body) // without any, it was not validated by a constitution of ours
	names := make([]string, len(actions))
	for i, a := range actions {
		names[i] = a.Name
	}
	return names
}

func notFound(err error) bool {
	var refused *synod.Error
	return errors.As(err, &refused) && refused.Code == synod.CodeProposalNotFound
}

// note prints a proposal if anything about it has changed, the first time with
// the names of its actions. It skips proposals that were decided before the watch began.
func (w *proposalWatch) note(ctx context.Context, prop *client.Proposal) error {
	e := w.seen[prop.ID]
	text := stateLine(prop)
	if e != nil {
		same := e.State == prop.State && e.BallotCount == prop.BallotCount
		e.Proposal = prop
		if same {
			return nil
		}
		return w.print(e, text+w.details(ctx, e))
	}
	e = &proposalEvent{Proposal: prop}
	w.seen[prop.ID] = e
	if len(w.only) == 0 && !w.polled && e.ended() {
		return nil
	}
	body, err := w.client.ProposalActions(ctx, prop.ID)
	if err != nil && !notFound(err) {
		return err
	}
	e.Actions = actionNames(body)
	e.Reason = reason.Of(body)
	return w.print(e, text+": "+strings.Join(e.Actions, ", ")+below(reason.Quote("  ", e.Reason.String()))+w.details(ctx, e))
}

// details updates the votes and comments of a proposal, and returns the lines for the votes and the new comments.
func (w *proposalWatch) details(ctx context.Context, e *proposalEvent) string {
	e.Tally = nil
	electorate, err := tally.ReadElectorate(ctx, w.client.Governance)
	if err == nil {
		e.Tally, err = electorate.Read(ctx, w.client.Governance, e.ID)
	}
	var comments map[synod.MemberID]string
	if err == nil {
		comments, err = w.client.Comments(ctx, e.Proposal)
	}
	if err != nil { // the state is printed all the same
		if !notFound(err) && !command.Unreachable(err) && ctx.Err() == nil {
			w.warn("cannot read the ballots: " + err.Error())
		}
		return ""
	}
	lines := votesText(e.Proposal, e.Tally) + quotedComments(w.env, comments, e.Comments, namesIn(electorate))
	e.Comments = comments
	return below(lines)
}

// below returns whole lines in the form that continues a line.
func below(lines string) string { return strings.TrimSuffix("\n"+lines, "\n") }

func (w *proposalWatch) print(e *proposalEvent, text string) error {
	if w.printer.WantsJSON() {
		return w.printer.JSONLine(e)
	}
	_, err := fmt.Fprintln(w.printer.Out, text)
	return err
}

// outcome is an error unless every proposal in only was accepted.
func (w *proposalWatch) outcome() error {
	var lost []string
	for _, id := range w.only {
		if e := w.seen[id]; e.Gone {
			lost = append(lost, fmt.Sprintf("proposal %s is no longer listed", id))
		} else if e.State != client.ProposalAccepted {
			lost = append(lost, fmt.Sprintf("proposal %s is %s", id, e.State))
		}
	}
	if len(lost) > 0 {
		return errors.New(strings.Join(lost, "; "))
	}
	return nil
}
