package candidate

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"

	"synod/client"
	"synod/internal/consortium/majority"
)

// RepeatRemovals has members vote for each open proposal that has only some of the wanted actions. The first member
// proposes what is left. It returns the ID of the proposal for that, or "" if all has passed.
//
// With suspend, nodes refuse the users meanwhile. The member then makes a proposal of its own even if another member
// has made the same, because that member could withdraw it.
func RepeatRemovals(ctx context.Context, cl *client.Client, members []*client.Member, wanted []majority.Action, suspend bool) (string, error) {
	v := &removalVotes{cl: cl, members: members, suspend: suspend, left: actionsIn(bodyOf(wanted, false))}
	equal, err := v.voteForParts(ctx)
	if err != nil || len(v.left) == 0 {
		return "", err
	}
	if equal != "" {
		return equal, nil
	}
	own, err := members[0].Propose(ctx, bodyOf(v.left, suspend))
	if err != nil || own.State == client.ProposalAccepted {
		return "", err
	}
	passed, err := v.vote(ctx, own.ID)
	if err != nil || passed {
		return "", err
	}
	_, err = v.voteForParts(ctx) // another member may have proposed the same meanwhile
	if len(v.left) == 0 {
		return "", err
	}
	return own.ID, err
}

const suspendField = "suspend"

// SuspendingBody returns the proposal of RepeatRemovals, for a member who signs it elsewhere.
func SuspendingBody(actions []majority.Action) string { return string(bodyOf(actions, true)) }

func bodyOf(actions any, suspend bool) []byte {
	fields := map[string]any{"actions": actions}
	if suspend {
		fields[suspendField] = true
	}
	body, _ := json.Marshal(fields) // it has only what JSON can have
	return body
}

type removalVotes struct {
	suspend bool
	cl      *client.Client
	members []*client.Member
	left    []any // the actions that have not passed
}

// voteForParts returns the ID of an open proposal with all that is left, or "".
func (v *removalVotes) voteForParts(ctx context.Context) (equal string, err error) {
	err = eachPart(ctx, v.cl, v.left, func(p client.Proposal, proposed []any) (bool, error) {
		passed, err := v.vote(ctx, p.ID)
		if passed {
			v.left = slices.DeleteFunc(slices.Clone(v.left), func(a any) bool { return hasAction(proposed, a) })
		} else if reflect.DeepEqual(proposed, v.left) && !v.suspend {
			equal = p.ID
		}
		return len(v.left) > 0, err
	})
	return equal, err
}

func (v *removalVotes) vote(ctx context.Context, id string) (passed bool, err error) {
	for _, m := range v.members {
		passed, err = voteOnce(ctx, v.cl, m, id)
		if err != nil || passed {
			break
		}
	}
	return passed, err
}
