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

// ConfirmHistory is WarnOfHistory for a command that asks no other question. It also asks before a retention.
// The command needs the flag --yes.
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
	return command.ConfirmWarning(env, cmd, "Go on, although that history may be lost?")
}

// ConfirmHistory checks a proposal or a ballot that was signed elsewhere, before it is sent.
func (r *Prepared) ConfirmHistory(ctx context.Context, cmd *cobra.Command, cl *client.Client) error {
	if r.Kind == client.KindProposal {
		return ConfirmHistory(ctx, cmd, cl, r.Payload)
	}
	var payload struct{ Ballot string }
	err := json.Unmarshal(r.Payload, &payload)
	if err == nil && r.Kind == client.KindBallot {
		return ConfirmBallot(ctx, cmd, cl, r.ProposalID, payload.Ballot)
	}
	return nil
}

// ConfirmBallot is ConfirmHistory for a ballot that may vote for its proposal.
func ConfirmBallot(ctx context.Context, cmd *cobra.Command, cl *client.Client, id, ballot string) error {
	if isAgainst(ballot) {
		return nil
	}
	body, _ := cl.ProposalActions(ctx, id) // the ballot's own request reports an unknown proposal
	return ConfirmHistory(ctx, cmd, cl, body)
}
