package tally

import (
	"context"
	"encoding/json"
	"slices"

	"synod/internal/consortium/rules"
	"synod/internal/store/tables"
)

// GivesOperatorAVote reports whether a proposal sets a constitution that is known to count the vote of a member who has none now.
func GivesOperatorAVote(ctx context.Context, read Reader, proposal []byte) (bool, error) {
	actions, _ := tables.ProposedActions(proposal) // an unreadable proposal has none
	if !slices.ContainsFunc(actions, countsOperators) {
		return false, nil
	}
	electorate, err := ReadElectorate(ctx, read)
	if err != nil {
		return false, err
	}
	lacksVote := func(m Member) bool { return m.Active && !electorate.HasVote(m) }
	return slices.ContainsFunc(electorate.Members, lacksVote), nil
}

func countsOperators(a tables.ProposedAction) bool {
	var args map[string]any           // a struct would also match the name in another case, which the constitution ignores
	_ = json.Unmarshal(a.Args, &args) // what is no object has no constitution
	text, _ := args["constitution"].(string)
	return a.Name == "set_constitution" && rules.Of(text).Voting.CountsOperators()
}
