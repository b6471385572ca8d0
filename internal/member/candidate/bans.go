package candidate

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"

	"synod/client"
	"synod/internal/consortium/majority"
)

// RepeatBans votes in a recovering service for the actions that repeat a member's bans, and first proposes them if nobody
// has. It returns the ID of a proposal with all of them. It can be repeated, and signs nothing twice.
//
// Members may know different bans, so the member also votes for a proposal that has only some of its own.
func RepeatBans(ctx context.Context, cl *client.Client, member *client.Member, wanted []majority.Action) (string, error) {
	var actions []client.Action
	for _, a := range wanted {
		actions = append(actions, client.Action{Name: a.Name, Args: a.Args})
	}
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return "", err
	}
	id, err := voteForParts(ctx, cl, member, body)
	if err != nil || id != "" {
		return id, err
	}
	own, err := member.Propose(ctx, body)
	if err != nil {
		return "", err
	}
	_, err = voteForParts(ctx, cl, member, body) // another member may have proposed the same meanwhile
	return own.ID, err
}

// voteForParts votes for each open proposal whose actions are all in body. It returns the ID of one that has them all, or "".
func voteForParts(ctx context.Context, cl *client.Client, member *client.Member, body []byte) (whole string, err error) {
	proposals, err := cl.Proposals(ctx)
	if err != nil {
		return "", err
	}
	own := actionsIn(body)
	isOther := func(a any) bool {
		return !slices.ContainsFunc(own, func(b any) bool { return reflect.DeepEqual(a, b) })
	}
	for _, p := range proposals {
		if p.State != client.ProposalOpen {
			continue
		}
		text, err := cl.ProposalActions(ctx, p.ID)
		if err != nil {
			return "", err
		}
		proposed := actionsIn(text)
		if len(proposed) == 0 || slices.ContainsFunc(proposed, isOther) {
			continue
		}
		accepted, err := voteOnce(ctx, cl, member, p.ID)
		if err != nil || accepted { // an accepted one has changed what is missing
			return p.ID, err
		}
		if reflect.DeepEqual(proposed, own) {
			whole = p.ID
		}
	}
	return whole, nil
}

// actionsIn reads a proposal as a constitution does. It returns none for a text that has anything but actions.
func actionsIn(text []byte) []any {
	var fields map[string][]any
	err := json.Unmarshal(text, &fields)
	if err != nil || len(fields) != 1 {
		return nil
	}
	return fields["actions"]
}
