package propose

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/history"
	"synod/internal/member/propdiff"
)

// loseHistoryFlag is not --yes, which scripts pass to every command.
const loseHistoryFlag = "lose-history"

// AddHistoryFlags adds the flags that ConfirmHistory and CheckHistory read.
func AddHistoryFlags(c *cobra.Command) {
	command.AddYes(c)
	c.Flags().Bool(loseHistoryFlag, false, "retire a node even if no other node has some of its ledger entries")
}

// WarnOfHistory says if a proposal may remove the last node with a part of the ledger.
func WarnOfHistory(ctx context.Context, env *command.Env, cl *client.Client, body []byte) history.Removal {
	removal := history.CheckRemoval(ctx, cl, body)
	if removal.Warning != "" {
		command.Warn(env, "%s", removal.Warning)
	}
	return removal
}

// CheckHistory refuses a ballot or a proposal that loses history needlessly, unless the user has chosen that. The caller
// has shown the warning. ballot is "" for a proposal.
func CheckHistory(cmd *cobra.Command, removal history.Removal, ballot string) error {
	isChosen, _ := cmd.Flags().GetBool(loseHistoryFlag)
	if !removal.Avoidable || isChosen || isAgainst(ballot) {
		return nil
	}
	return hint.Add(errors.New("nothing was done, because a part of the ledger could be lost"),
		"wait until another node has fetched it. If you have an archive, or no longer trust the node, pass --"+loseHistoryFlag)
}

// ConfirmHistory is WarnOfHistory and CheckHistory for a command that asks no other question. It also asks before a retention,
// and tells the price of a lasting root.
func ConfirmHistory(ctx context.Context, cmd *cobra.Command, cl *client.Client, body []byte) error {
	for _, warning := range propdiff.RootWarnings(body) {
		command.Warn(command.ConnOf(cmd).Env(), "%s", warning)
	}
	err := confirmRetention(ctx, cmd, cl, body)
	if err != nil {
		return err
	}
	return CheckHistory(cmd, WarnOfHistory(ctx, command.ConnOf(cmd).Env(), cl, body), "")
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
