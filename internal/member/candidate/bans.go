package candidate

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"

	"synod"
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
	own := actionsIn(body)
	err = eachPart(ctx, cl, own, func(p client.Proposal, proposed []any) (bool, error) {
		accepted, err := voteOnce(ctx, cl, member, p.ID)
		if err != nil || accepted || reflect.DeepEqual(proposed, own) {
			whole = p.ID
		}
		return !accepted, err // an accepted one has changed what is missing
	})
	return whole, err
}

// eachPart visits each open proposal whose actions are all among some, until visit returns false or an error.
func eachPart(ctx context.Context, cl *client.Client, own []any, visit func(p client.Proposal, proposed []any) (bool, error)) error {
	proposals, err := cl.Proposals(ctx)
	if err != nil {
		return err
	}
	for _, p := range proposals {
		if p.State != client.ProposalOpen {
			continue
		}
		text, err := cl.ProposalActions(ctx, p.ID)
		if hasCode(err, synod.CodeProposalNotFound) {
			continue // it has ended since it was listed
		}
		if err != nil {
			return err
		}
		proposed := actionsIn(text)
		if len(proposed) == 0 || slices.ContainsFunc(proposed, func(a any) bool { return !hasAction(own, a) }) {
			continue
		}
		more, err := visit(p, proposed)
		if err != nil || !more {
			return err
		}
	}
	return nil
}

func hasAction(actions []any, a any) bool {
	return slices.ContainsFunc(actions, func(b any) bool { return reflect.DeepEqual(a, b) })
}

// actionsIn reads a proposal as a constitution does. It returns none for a text with a field that this package never writes.
func actionsIn(text []byte) []any {
	var fields map[string]any
	err := json.Unmarshal(text, &fields)
	delete(fields, suspendField)
	if err != nil || len(fields) != 1 {
		return nil
	}
	actions, _ := fields["actions"].([]any)
	return actions
}
