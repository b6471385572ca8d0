package votes

import (
	"context"
	"maps"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/base/reason"
	"synod/internal/managed/decisions"
)

// excerptMax is how many characters of a description or a comment a notification has.
const excerptMax = 600

func excerpt(text string) string {
	if runes := []rune(text); len(runes) > excerptMax {
		return string(runes[:excerptMax]) + "…"
	}
	return text
}

// quoted returns the lines that follow a notification's own text; "" for no text.
func quoted(who, text string) string {
	if text == "" {
		return ""
	}
	return "\n\n" + who + " wrote:\n" + strings.TrimSuffix(reason.Quote("", text), "\n")
}

// reasonOf quotes the reason of a proposal. A failure must not hold back the notification.
func reasonOf(ctx context.Context, c *client.Client, id string) string {
	body, err := c.ProposalActions(ctx, id)
	if err != nil {
		return " Its reason could not be read."
	}
	why := reason.Of(body)
	why.Description = excerpt(why.Description)
	return quoted("The proposer", why.String())
}

// outcomeOf says how a proposal has ended, and quotes the comments of its ballots.
func outcomeOf(ctx context.Context, c *client.Client, p *client.Proposal) string {
	text := " Outcome: " + strings.ToLower(string(p.State)) + "."
	comments, err := c.Comments(ctx, p)
	var names map[string]string
	if len(comments) > 0 {
		names, err = decisions.MemberNames(ctx, c)
	}
	if err != nil {
		return text + " The comments could not be read."
	}
	for _, member := range slices.Sorted(maps.Keys(comments)) {
		text += quoted(names[string(member)], excerpt(comments[member]))
	}
	return text
}
