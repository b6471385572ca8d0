package votes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/base/reason"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

// How much of a reason or a comment a notification has. Chats refuse long messages.
const (
	excerptMax = 800 // characters
	linesMax   = 12
)

func excerpt(text string) string {
	lines := strings.Split(text, "\n")
	if short := fmt.Sprintf("%.*s", excerptMax, strings.Join(lines[:min(len(lines), linesMax)], "\n")); short != text {
		return short + "…"
	}
	return text
}

// quoted returns the lines that follow a notification's own text; "" for no text.
func quoted(who, text string) string {
	if text == "" {
		return ""
	}
	return "\n\n" + who + " wrote:\n" + excerpt(strings.TrimSuffix(reason.Quote("", text), "\n"))
}

// reasonOf quotes the reason of a proposal. A failure must not hold back the notification.
func reasonOf(ctx context.Context, c *client.Client, id string) string {
	body, err := c.ProposalActions(ctx, id)
	if err != nil {
		return " Its reason could not be read."
	}
	return quoted("The proposer", reason.Of(body).String())
}

// votesOf names who has voted how. A failure must not hold back the notification.
func votesOf(ctx context.Context, c *client.Client, id string) string {
	t, err := tally.Read(ctx, c.Governance, id)
	if err != nil {
		return " The votes could not be read."
	}
	return votesText(t)
}

func votesText(t *tally.Tally) string { return " Votes " + excerpt(t.String()) + "." }

// outcomeOf says how a proposal has ended, and quotes the comments of its ballots.
func outcomeOf(ctx context.Context, c *client.Client, p *client.Proposal) string {
	text := " Outcome: " + strings.ToLower(string(p.State)) + "."
	ending := tally.Ending(tables.ProposalState(p.State))
	if ending != "" {
		text += " " + ending + "."
	}
	text += votesOf(ctx, c, p.ID)
	comments, err := c.Comments(ctx, p)
	electorate := &tally.Electorate{}
	if len(comments) > 0 {
		electorate, err = tally.ReadElectorate(ctx, c.Governance)
	}
	if err != nil {
		return text + " The comments could not be read."
	}
	names := electorate.Names()
	for _, member := range slices.Sorted(maps.Keys(comments)) {
		text += quoted(names[member], comments[member])
	}
	return text
}
