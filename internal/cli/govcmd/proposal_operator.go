package govcmd

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

// checkOperatorsGetNoVote refuses a constitution that counts the vote of a member who has none now.
func checkOperatorsGetNoVote(ctx context.Context, cl *client.Client, body []byte) error {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	if !slices.ContainsFunc(actions, countsOperators) {
		return nil
	}
	electorate, err := tally.ReadElectorate(ctx, cl.Governance)
	if err != nil {
		return err
	}
	lacksVote := func(m tally.Member) bool { return m.Active && !electorate.HasVote(m) }
	if !slices.ContainsFunc(electorate.Members, lacksVote) {
		return nil
	}
	return hint.Add(errors.New("nothing was proposed, because the new constitution would give the operator of the nodes a vote"),
		"build it from the rules that the service has, as with synod constitution join managed. If the operator is to vote, pass --yes")
}

func countsOperators(a tables.ProposedAction) bool {
	var args map[string]any           // a struct would also match the name in another case, which the constitution ignores
	_ = json.Unmarshal(a.Args, &args) // what is no object has no constitution
	text, _ := args["constitution"].(string)
	return a.Name == "set_constitution" && rules.Of(text).Voting.CountsOperators()
}
