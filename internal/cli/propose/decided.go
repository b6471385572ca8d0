package propose

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/consortium/removal"
	"synod/internal/member/keeper"
)

// afterDecision follows the committed ballot that has passed a proposal. The proposal is in force, so a failure is only a warning.
func afterDecision(ctx context.Context, env *command.Env, cl *client.Client, body []byte, by synod.TxID) {
	err := env.State().NoteDecided(ctx, cl, by, body)
	if err == nil {
		err = env.State().SeeAccessAfter(ctx, cl, by, body)
	}
	if err != nil {
		command.Warn(env, "this decision is not remembered, so synod status may not notice if a recovery undoes it: %v", err)
	}
	if !removal.Bans(body) {
		return
	}
	late, err := keepersBefore(ctx, cl, by)
	switch {
	case err != nil:
		command.Warn(env, "cannot tell whether the keepers hold this decision: %v. Check with synod keeper status", err)
	case len(late) > 0:
		command.Warn(env, "the keepers of these members do not hold this decision yet: %s. Until they have polled, "+
			"a reboot and its recovery could undo it. Check with synod keeper status", strings.Join(late, ", "))
	}
}

// keepersBefore names the members whose keepers have last reported an earlier transaction, or none.
func keepersBefore(ctx context.Context, cl *client.Client, tx synod.TxID) ([]string, error) {
	keepers, err := keeper.OfMembers(ctx, cl, func(synod.MemberID) bool { return true })
	var names []string
	for _, k := range keepers {
		if k.Holds.SeqNo < tx.SeqNo {
			names = append(names, k.Name)
		}
	}
	slices.Sort(names)
	return names, err
}

// AfterSubmission follows a committed request that was signed elsewhere, and may have passed a proposal.
func AfterSubmission(ctx context.Context, env *command.Env, cl *client.Client, resp *client.Response) {
	var p client.Proposal
	err := json.Unmarshal(resp.Body, &p)
	if err != nil || p.State != client.ProposalAccepted {
		return
	}
	body, err := cl.ProposalActions(ctx, p.ID)
	if err == nil { // else a later decision has deleted it
		afterDecision(ctx, env, cl, body, resp.TxID)
	}
}
