package departures

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/member/replacement"
	"synod/internal/store/tables"
)

// removed has, for each key that a proposal has removed, the key that has replaced it, or "".
type removed map[string]string

func (r removed) add(id string, proposal []byte) {
	r[id] = ""
	claim := replacement.Claimed(proposal)
	if claim != nil && string(claim.Old) == id {
		r[id] = string(claim.New.ID())
	}
}

// successorOf returns the present member that has taken a key's place, perhaps after several replacements, or "".
func (r removed) successorOf(id string, members []string) string {
	for range len(r) {
		id = r[id]
		if slices.Contains(members, id) {
			return id
		}
	}
	return ""
}

func acceptedProposals(ctx context.Context, c *client.Client) ([]string, error) {
	all, err := c.Proposals(ctx)
	var ids []string
	for _, p := range all {
		if p.State == client.ProposalAccepted {
			ids = append(ids, p.ID)
		}
	}
	slices.Sort(ids)
	return ids, err
}

// removals looks for the removals of the wanted keys. It needs two sources: a service soon forgets closed
// proposals, and the ledger's files can lag behind. With an error, it returns what it has found.
func (f *follower) removals(ctx context.Context, n model.Network, accepted, wanted []string) (removed, error) {
	found := removed{}
	var failed error
	for _, id := range accepted {
		body, err := f.client.ProposalActions(ctx, id)
		failed = errors.Join(failed, err)
		actions, _ := tables.ProposedActions(body) // a constitution may have another format
		for _, a := range actions {
			var args map[string]any
			if a.Name != "remove_member" || json.Unmarshal(a.Args, &args) != nil {
				continue
			}
			member, _ := args["member_id"].(string)
			found.add(member, body)
			wanted = without(wanted, []string{member})
		}
	}
	if len(wanted) == 0 {
		return found, failed
	}
	recorded, err := f.o.Removals(ctx, n, f.client)
	for _, r := range slices.Backward(recorded) {
		if _, hasNewer := found[r.MemberID]; !hasNewer {
			found.add(r.MemberID, r.Proposal)
		}
	}
	return found, errors.Join(failed, err)
}
