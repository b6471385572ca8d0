package propdiff

import (
	"context"
	"encoding/json"
	"slices"

	"synod"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// vote is the result of a ballot, as resolve gets it.
type vote struct {
	Member synod.MemberID `json:"member_id"`
	Vote   bool           `json:"vote"`
}

// replaceable reports whether all members together could replace the constitution in tx
// with set_constitution. Members who can still become active count as active. tx keeps this
// change.
func replaceable(ctx context.Context, engine *js.Engine, tx *kv.Tx) bool {
	source, ok, err := tables.GetJSON[string](tx, tables.Constitution, tables.UnitKey())
	if err != nil || !ok {
		return false
	}
	members := map[synod.MemberID]tables.MemberInfo{}
	votes := []vote{}
	err = tables.EachJSON(tx, tables.Members, func(id string, info tables.MemberInfo) bool {
		members[synod.MemberID(id)] = info
		votes = append(votes, vote{synod.MemberID(id), true})
		return true
	})
	for id, info := range members {
		info.Status = tables.MemberActive
		if err == nil {
			err = tables.PutJSON(tx, tables.Members, []byte(id), info)
		}
	}
	body, marshalErr := json.Marshal(map[string]any{"actions": []any{
		map[string]any{"name": "set_constitution", "args": map[string]any{"constitution": source}},
	}})
	if err != nil || marshalErr != nil || len(votes) == 0 {
		return false
	}
	run := func(function string, out any, args ...any) bool {
		value, err := engine.CallGov(ctx, js.GovCall{Module: js.ConstitutionModule, Source: source, Function: function, Args: args, Tx: tx})
		return err == nil && json.Unmarshal(value, out) == nil
	}
	var verdict struct {
		Valid bool `json:"valid"`
	}
	// A constitution may take this action only from some proposers.
	passesFor := func(proposer vote) bool {
		var state string
		return run("resolve", &state, string(body), proposer.Member, votes, proposalID) && state == string(tables.ProposalAccepted)
	}
	return run("validate", &verdict, string(body)) && verdict.Valid && slices.ContainsFunc(votes, passesFor)
}
