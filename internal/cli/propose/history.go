package propose

import (
	"context"
	"encoding/json"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/cli/history"
)

// WarnOfHistory says if a proposal may remove the last node with a part of the ledger, and reports whether it did.
func WarnOfHistory(ctx context.Context, env *command.Env, cl *client.Client, body []byte) (warned bool) {
	warning := history.RemovalWarning(ctx, cl, body)
	if warning != "" {
		command.Warn(env, "%s", warning)
	}
	return warning != ""
}

// ConfirmHistory is WarnOfHistory for a command that asks no other question. A script only gets the warning,
// because it may keep an archive. It also asks before a retention.
func ConfirmHistory(ctx context.Context, cmd *cobra.Command, cl *client.Client, body []byte) error {
	err := confirmRetention(ctx, cmd, cl, body)
	if err != nil {
		return err
	}
	env := command.ConnOf(cmd).Env()
	warned := WarnOfHistory(ctx, env, cl, body)
	if !warned {
		return nil
	}
	return command.Confirm(env, cmd, "Go on, although that history may be lost?")
}

// ConfirmHistory checks a proposal or a ballot that was signed elsewhere, before it is sent.
func (r *Prepared) ConfirmHistory(ctx context.Context, cmd *cobra.Command, cl *client.Client) error {
	if r.Kind == client.KindProposal {
		return ConfirmHistory(ctx, cmd, cl, r.Payload)
	}
	if !r.mayFavour() {
		return nil
	}
	body, _ := cl.ProposalActions(ctx, r.ProposalID) // the ballot's own request reports an unknown proposal
	return ConfirmHistory(ctx, cmd, cl, body)
}

// mayFavour reports whether the request is a ballot that may vote for its proposal.
func (r *Prepared) mayFavour() bool {
	var payload struct{ Ballot string }
	err := json.Unmarshal(r.Payload, &payload)
	return err == nil && r.Kind == client.KindBallot && !isAgainst(payload.Ballot)
}
