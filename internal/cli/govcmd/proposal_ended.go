package govcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/reason"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/notes"
	"synod/internal/crypto/note"
	"synod/internal/member/ask"
)

// inTheLedger says where to look if a node does not tell its history.
const inTheLedger = "a managed network's portal lists all proposals, and so does synod ledger verify --governance with a backup or a copy of the ledger"

const presentMembers = "note: the votes are shown with the present members, because %s\n"

// findReview returns the review of any proposal that a service has had. text is its ID, or the start of that.
func findReview(ctx context.Context, env *command.Env, c *cobra.Command, cl *client.Client, text string) (*review, error) {
	var r *review
	id, err := command.ResolveProposal(ctx, c, cl, text)
	if err == nil {
		r, err = readReview(ctx, env, cl, id)
	}
	if notFound(err) || errors.Is(err, command.ErrNoProposal) {
		return removedReview(ctx, env, c, cl, text, err)
	}
	if err != nil || r.State == client.ProposalOpen || r.BallotCount == 0 {
		return r, err
	}
	// The members may have changed since.
	ended, err := endedProposal(ctx, cl, id)
	if ended != nil && !ended.Outdated {
		r.takeVotes(ended)
	} else if err != nil {
		c.PrintErrf(presentMembers, err)
	}
	return r, nil
}

// endedProposal returns the proposal with this ID from the service's history, or nil.
func endedProposal(ctx context.Context, cl *client.Client, id string) (*ask.Ended, error) {
	found, err := ask.EndedProposals(ctx, cl, func(e *ask.Ended) bool { return e.ID == id })
	if len(found) == 0 {
		return nil, err
	}
	return found[0], err
}

// removedReview searches the service's history. If the proposal is not there either, it returns absent.
func removedReview(ctx context.Context, env *command.Env, c *cobra.Command, cl *client.Client, text string, absent error) (*review, error) {
	start, _ := command.FullID(text)
	found, err := ask.EndedProposals(ctx, cl, func(e *ask.Ended) bool {
		return e.ID == start || (errors.Is(absent, command.ErrNoProposal) && strings.HasPrefix(e.ID, strings.ToLower(start)))
	})
	if err != nil && len(found) == 0 {
		return nil, hint.Add(fmt.Errorf("%w. It may have ended, but %s", absent, err.Error()), inTheLedger)
	}
	if len(found) == 0 {
		return nil, hint.Add(absent, "the service's history does not have it either: see synod proposal list")
	}
	if len(found) > 1 {
		return nil, command.Usagef(c, "the IDs of %d proposals begin with %s: give more digits", len(found), start)
	}
	e := found[0]
	if e.Outdated {
		c.PrintErrf(presentMembers, err)
	}
	r := &review{
		Result: propose.ResultOf(&e.Proposal), Actions: actionsOf(e.Body), Reason: reason.Of(e.Body),
		Notes: notes.Check(notes.Subject{}, note.List{}), Removed: true, env: env, body: e.Body,
	}
	r.takeVotes(e)
	return r, nil
}

func (r *review) takeVotes(e *ask.Ended) {
	r.Title, r.ProposerName, r.names = e.Title, e.ProposerName, e.Names
	r.Tally, r.Comments = e.Tally, e.Comments
}

// addEnded gives the closed proposals of a list the votes of their time, and appends those that the service has removed.
// Of these, it leaves out what has passed without a vote, such as the snapshot for each backup.
func addEnded(ctx context.Context, cl *client.Client, list []listedProposal, state string) ([]listedProposal, error) {
	places := map[string]int{}
	for i, p := range list {
		places[p.ID] = i
	}
	ended, err := ask.EndedProposals(ctx, cl, func(e *ask.Ended) bool {
		_, isListed := places[e.ID]
		isRoutine := e.State == client.ProposalAccepted && e.BallotCount == 0
		return inState(e.Proposal, state) && (isListed || !isRoutine)
	})
	for _, e := range ended {
		i, isListed := places[e.ID]
		p := listedProposal{
			Proposal: e.Proposal, Title: e.Title, Reason: reason.Of(e.Body), ProposerName: e.ProposerName,
			CreatedAt: e.CreatedAt, Tally: e.Tally, Removed: !isListed,
		}
		if e.Outdated {
			p.Tally = nil
		}
		switch {
		case !isListed:
			list = append(list, p)
		case !e.Outdated:
			list[i] = p
		}
	}
	return list, err
}

func inState(p client.Proposal, state string) bool {
	return state == "all" || strings.EqualFold(state, string(p.State))
}
