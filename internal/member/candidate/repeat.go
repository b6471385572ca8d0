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

// Repetition is the vote for bans or removals that a recovery has undone.
type Repetition struct {
	// Proposal is the open one with all actions that have not passed. If IsDone, it is the last one that has passed.
	Proposal string
	IsDone   bool
}

// Repeat has members vote for each open proposal that has only some of the wanted actions, because members may know
// different ones. The first member proposes what is left. Without suspend, it can be repeated, and signs nothing twice.
//
// With suspend, nodes refuse the removed users meanwhile. The member then makes a proposal of its own even if another
// member has made the same, because that member could withdraw it.
func Repeat(ctx context.Context, cl *client.Client, members []*client.Member, wanted []majority.Action, suspend bool) (Repetition, error) {
	v := &repeatedVotes{cl: cl, members: members, left: actionsIn(bodyOf(wanted, false))}
	err := v.voteForParts(ctx)
	if err != nil || v.IsDone || (v.Proposal != "" && !suspend) {
		return v.Repetition, err
	}
	own, err := members[0].Propose(ctx, bodyOf(v.left, suspend))
	if err != nil {
		return Repetition{}, err
	}
	passed := own.State == client.ProposalAccepted
	if !passed {
		passed, err = v.vote(ctx, own.ID)
	}
	if err != nil || passed {
		return Repetition{Proposal: own.ID, IsDone: passed}, err
	}
	err = v.voteForParts(ctx) // another member may have proposed the same meanwhile
	if !v.IsDone {
		v.Proposal = own.ID
	}
	return v.Repetition, err
}

const suspendField = "suspend"

// SuspendingBody returns the proposal of Repeat that suspends users, for a member who signs it elsewhere.
func SuspendingBody(actions []majority.Action) string { return string(bodyOf(actions, true)) }

func bodyOf(actions any, suspend bool) []byte {
	fields := map[string]any{"actions": actions}
	if suspend {
		fields[suspendField] = true
	}
	body, _ := json.Marshal(fields) // it has only what JSON can have
	return body
}

type repeatedVotes struct {
	Repetition

	cl      *client.Client
	members []*client.Member
	left    []any // the actions that have not passed
}

// voteForParts sets Proposal if one has all that is left.
func (v *repeatedVotes) voteForParts(ctx context.Context) error {
	return eachPart(ctx, v.cl, v.left, func(p client.Proposal, proposed []any) (bool, error) {
		passed, err := v.vote(ctx, p.ID)
		switch {
		case passed:
			v.left = slices.DeleteFunc(slices.Clone(v.left), func(a any) bool { return hasAction(proposed, a) })
			v.Repetition = Repetition{IsDone: len(v.left) == 0}
			if v.IsDone {
				v.Proposal = p.ID
			}
		case reflect.DeepEqual(proposed, v.left):
			v.Proposal = p.ID
		}
		return !v.IsDone, err
	})
}

func (v *repeatedVotes) vote(ctx context.Context, id string) (passed bool, err error) {
	for _, m := range v.members {
		passed, err = voteOnce(ctx, v.cl, m, id)
		if err != nil || passed {
			break
		}
	}
	return passed, err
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
