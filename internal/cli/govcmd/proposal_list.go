package govcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/reason"
	"synod/internal/cli/command"
	"synod/internal/consortium/tally"
	"synod/internal/member/propdiff"
)

var proposalStates = []string{"open", "accepted", "rejected", "dropped", "withdrawn", "failed"}

// listedProposal adds to a proposal what it does, in one line, and its votes.
type listedProposal struct {
	client.Proposal
	Title        string        `json:"title"`
	Reason       reason.Reason `json:"reason,omitzero"`
	ProposerName string        `json:"proposerName,omitempty"`
	CreatedAt    time.Time     `json:"createdAt,omitzero"`
	Tally        *tally.Tally  `json:"tally,omitempty"`
	Removed      bool          `json:"removed,omitempty"` // only the service's history has it
}

func newProposalList(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "list",
		Short: "List the proposals of a service, with their votes",
		Long: `Lists proposals, newest first. CHANGE follows from a proposal's actions, and TITLE
is what its proposer wrote. CREATED is the time that the proposer signed, in UTC.

A service removes closed proposals whenever it decides another. These are read
from its history, except those that have passed without a vote. If the node
cannot send all of its history, the command prints what it has, and fails.
--state open needs no history.`,
		Example: "  synod proposal list\n  synod proposal list --state open --service-cert service_cert.pem",
		Args:    command.Args(cobra.NoArgs),
	}
	state := c.Flags().String("state", "all", "only proposals in this state: "+strings.Join(proposalStates, ", ")+", or all")
	return command.NewQuery(env, c, func(ctx context.Context, cl *client.Client, p *command.Printer, _ []string) error {
		wanted := strings.ToLower(*state)
		if wanted != "all" && !slices.Contains(proposalStates, wanted) {
			return command.Usagef(c, "--state %q: want %s, or all", *state, strings.Join(proposalStates, ", "))
		}
		list, err := listProposals(ctx, cl, wanted)
		if err != nil {
			return err
		}
		if wanted != "open" {
			list, err = addEnded(ctx, cl, list, wanted)
		}
		var partial error
		if err != nil {
			partial = hint.Add(fmt.Errorf("older closed proposals may be missing, because %s", err.Error()), "--state open lists all open ones. Otherwise, "+inTheLedger)
		}
		if !p.WantsJSON() { // JSON keeps the service's order
			slices.SortStableFunc(list, func(a, b listedProposal) int { return b.CreatedAt.Compare(a.CreatedAt) })
		}
		header := []string{"proposal", "state", "ballots", "proposer", "created", "change", "title", "votes"}
		err = command.PrintList(p, list, header, func(prop listedProposal) []string { return prop.row(env.Interactive()) })
		return cmp.Or(err, partial)
	})
}

func listProposals(ctx context.Context, cl *client.Client, state string) ([]listedProposal, error) {
	all, err := cl.Proposals(ctx)
	if err != nil {
		return nil, err
	}
	read := tally.Cached(cl.Governance)
	electorate, err := tally.ReadElectorate(ctx, read)
	if err != nil {
		return nil, err
	}
	described := propdiff.DescribedIn(electorate.Constitution)
	names := namesIn(electorate)
	created := creationTimes(ctx, cl)
	var list []listedProposal
	for _, prop := range all {
		if !inState(prop, state) {
			continue
		}
		listed := listedProposal{Proposal: prop, ProposerName: names[string(prop.Proposer)], CreatedAt: created[prop.ID]}
		body, err := cl.ProposalActions(ctx, prop.ID)
		if err == nil {
			listed.Title = described.TitleAt(ctx, read, body, names)
			listed.Reason = reason.Of(body)
			listed.Tally, err = electorate.Read(ctx, cl.Governance, prop.ID)
		}
		if err != nil && !notFound(err) { // else it was removed in between
			return nil, err
		}
		list = append(list, listed)
	}
	return list, nil
}

func (p listedProposal) row(shortID bool) []string {
	id, created, title, votes := p.ID, "-", "-", "-"
	if shortID {
		id = command.ShortID(id)
	}
	if !p.CreatedAt.IsZero() {
		created = p.CreatedAt.Format("2006-01-02 15:04")
	}
	if p.Reason.Title != "" {
		title = strconv.Quote(p.Reason.Title)
	}
	if p.Tally != nil {
		votes = p.Tally.String()
	}
	proposer := cmp.Or(p.ProposerName, command.ShortID(string(p.Proposer)))
	return []string{id, string(p.State), strconv.Itoa(p.BallotCount), proposer, created, p.Title, title, votes}
}

// creationTimes returns the signed times of the recent proposals, which a service keeps to refuse replays.
func creationTimes(ctx context.Context, cl *client.Client) map[string]time.Time {
	var recent map[string]string                                 // "SECONDS:DIGEST" to the proposal's ID
	_, _ = cl.Get(ctx, "/gov/kv/cose_recent_proposals", &recent) // without them, the list shows no times
	times := map[string]time.Time{}
	for key, id := range recent {
		text, _, _ := strings.Cut(key, ":")
		seconds, err := strconv.ParseInt(text, 10, 36) // JSON has no years above 9999
		if err == nil {
			times[id] = time.Unix(seconds, 0).UTC()
		}
	}
	return times
}

// namesIn returns the members' names by ID, for titles.
func namesIn(e *tally.Electorate) map[string]string {
	names := map[string]string{}
	for id, name := range e.Names() {
		names[string(id)] = name
	}
	return names
}
