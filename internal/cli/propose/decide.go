package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"synod"
	"synod/client"
)

// agree is decide for what every member has to type alike, each on a machine of their own:
// if an equal proposal is open, members vote for that.
func agree(ctx context.Context, cl *client.Client, members []*client.Member, body []byte) (*client.Proposal, error) {
	prop, err := openProposal(ctx, cl, body)
	if err != nil {
		return nil, err
	}
	if prop == nil {
		return decide(ctx, cl, members, body)
	}
	return voteFor(ctx, cl, members, prop)
}

// openProposal finds an open proposal of the same actions; nil if there is none.
func openProposal(ctx context.Context, cl *client.Client, body []byte) (*client.Proposal, error) {
	all, err := cl.Proposals(ctx)
	if err != nil {
		return nil, err
	}
	for i := range all {
		if all[i].State != client.ProposalOpen {
			continue
		}
		actions, err := cl.ProposalActions(ctx, all[i].ID)
		if err != nil {
			return nil, err
		}
		if sameActions(actions, body) {
			return cl.Proposal(ctx, all[i].ID)
		}
	}
	return nil, nil
}

// voteFor has members vote for a proposal until it is decided. Who has voted before is no
// reason to stop.
func voteFor(ctx context.Context, cl *client.Client, members []*client.Member, prop *client.Proposal) (*client.Proposal, error) {
	for _, m := range members {
		next, err := m.Vote(ctx, prop.ID, client.BallotFor)
		var refused *synod.Error
		if errors.As(err, &refused) && refused.Code == synod.CodeVoteAlreadyExists {
			continue
		}
		if err != nil {
			return nil, err
		}
		if prop = next; prop.State != client.ProposalOpen {
			break
		}
	}
	return settled(ctx, cl, prop)
}

// sameActions compares proposals as JSON. Ends of lines do not count: members have the same
// certificate in files that different programs saved.
func sameActions(a, b []byte) bool {
	one, errOne := compactJSON(a)
	other, errOther := compactJSON(b)
	return errOne == nil && errOther == nil && one == other
}

func compactJSON(b []byte) (string, error) {
	var v any
	if err := json.Unmarshal(b, &v); err != nil {
		return "", err
	}
	var out bytes.Buffer
	err := json.NewEncoder(&out).Encode(v)
	return strings.NewReplacer(`\r`, "", `\n`, "").Replace(out.String()), err
}
