package govcmd

import (
	"context"
	"errors"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/consortium/tally"
)

// checkOperatorsGetNoVote refuses a constitution that counts the vote of a member who has none now.
func checkOperatorsGetNoVote(ctx context.Context, cl *client.Client, body []byte) error {
	gives, err := tally.GivesOperatorAVote(ctx, cl.Governance, body)
	if err != nil || !gives {
		return err
	}
	return hint.Add(errors.New("nothing was proposed, because the new constitution would give the operator of the nodes a vote"),
		"build it from the rules that the service has, as with synod constitution join managed. If the operator is to vote, pass --yes")
}
