package propose

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/spf13/cobra"

	"synod"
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
	if !r.mayFavour() {
		return nil
	}
	return confirmProposal(ctx, cmd, cl, r.ProposalID)
}

// mayFavour reports whether the request is a ballot that may vote for its proposal.
func (r *Prepared) mayFavour() bool {
	var payload struct{ Ballot string }
	err := json.Unmarshal(r.Payload, &payload)
	return err == nil && r.Kind == client.KindBallot && !isAgainst(payload.Ballot)
}

// ConfirmBallot is ConfirmHistory for a ballot that may vote for its proposal.
func ConfirmBallot(ctx context.Context, cmd *cobra.Command, cl *client.Client, id, ballot string) error {
	if isAgainst(ballot) {
		return nil
	}
	return confirmProposal(ctx, cmd, cl, id)
}

func confirmProposal(ctx context.Context, cmd *cobra.Command, cl *client.Client, id string) error {
	body, err := cl.ProposalActions(ctx, id)
	if synod.HasStatus(err, http.StatusNotFound) {
		return nil // the ballot's own request reports an unknown proposal
	}
	if err != nil {
		return err
	}
	return ConfirmHistory(ctx, cmd, cl, body)
}
