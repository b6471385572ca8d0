package candidate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"

	"synod"
	"synod/client"
)

// EqualProposals returns the open proposals that have the actions of body.
func EqualProposals(ctx context.Context, cl *client.Client, body []byte) ([]client.Proposal, error) {
	return equalInState(ctx, cl, body, client.ProposalOpen)
}

func equalInState(ctx context.Context, cl *client.Client, body []byte, state client.ProposalState) ([]client.Proposal, error) {
	all, err := cl.Proposals(ctx)
	if err != nil {
		return nil, err
	}
	var equal []client.Proposal
	for _, p := range all {
		if p.State != state {
			continue
		}
		actions, err := cl.ProposalActions(ctx, p.ID)
		if hasCode(err, synod.CodeProposalNotFound) {
			continue // it has ended since it was listed
		}
		if err != nil {
			return nil, err
		}
		if sameActions(actions, body) {
			equal = append(equal, p)
		}
	}
	return equal, nil
}

// HasVoted reports whether a proposal has a member's ballot.
func HasVoted(ctx context.Context, cl *client.Client, proposalID string, member synod.MemberID) (bool, error) {
	path := "members/proposals/" + url.PathEscape(proposalID)
	var listed struct {
		Voters []synod.MemberID `json:"ballotSubmitters"`
		Count  int              `json:"ballotCount"`
	}
	err := cl.Governance(ctx, path, &listed)
	if err != nil || len(listed.Voters) == listed.Count {
		return slices.Contains(listed.Voters, member), err
	}
	// Nodes of 0.1.0 do not list the voters.
	err = cl.Governance(ctx, path+"/ballots/"+url.PathEscape(string(member)), nil)
	if hasCode(err, synod.CodeVoteNotFound) {
		return false, nil
	}
	return err == nil, err
}

func hasCode(err error, codes ...string) bool {
	refused, ok := errors.AsType[*synod.Error](err)
	return ok && slices.Contains(codes, refused.Code)
}

// sameActions compares proposals as JSON, without their reasons. Line endings do not count: members
// have the same certificate in files that different tools saved.
func sameActions(a, b []byte) bool {
	one, errOne := compactJSON(a)
	other, errOther := compactJSON(b)
	return errOne == nil && errOther == nil && one == other
}

func compactJSON(b []byte) (string, error) {
	var v map[string]any
	if err := json.Unmarshal(b, &v); err != nil {
		return "", err
	}
	if _, err := client.ReasonOf(b); err == nil { // a constitution may give the field another meaning
		delete(v, "reason")
	}
	var out bytes.Buffer
	err := json.NewEncoder(&out).Encode(v)
	if strings.Contains(out.String(), `"set_constitution"`) {
		return out.String(), err // in code, a line break decides what is a comment
	}
	return strings.NewReplacer(`\r`, "", `\n`, "").Replace(out.String()), err
}
