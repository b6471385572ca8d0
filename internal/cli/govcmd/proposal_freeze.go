package govcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/member/propdiff"
	"synod/internal/script/conlint"
	"synod/internal/store/tables"
)

// freezeWarning is for a proposal that can never be undone.
const freezeWarning = "warning: after this proposal, not even all members together can replace the constitution. Its faults become permanent"

// mayFreeze are the actions by which members can lock themselves out.
var mayFreeze = []string{"set_constitution", "remove_member", "set_member_data"}

// warnOfFreezing warns of a proposal that can never be taken back, and returns its preview. It returns nil for
// other proposals, and if that cannot be found out.
func warnOfFreezing(ctx context.Context, env *command.Env, cl *client.Client, body []byte) *propdiff.Preview {
	actions, err := tables.ProposedActions(body)
	if err != nil ||
		!slices.ContainsFunc(actions, func(a tables.ProposedAction) bool { return slices.Contains(mayFreeze, a.Name) }) {
		return nil
	}
	preview, err := previewOnService(ctx, cl, body)
	if err != nil || !preview.Freezes {
		return nil
	}
	_, _ = fmt.Fprintln(env.Stderr, freezeWarning)
	return preview
}

// newFreezeCheck adds --yes to a command that proposes, and returns the check that this flag turns into a warning.
//
// A refusal needs two results. The preview has the real members, but tries only set_constitution. The linter
// tries all actions, but with members that it makes up.
func newFreezeCheck(env *command.Env, c *cobra.Command) func(ctx context.Context, cl *client.Client, body []byte) error {
	yes := c.Flags().BoolP("yes", "y", false, "do not ask, even if the proposal deletes history, or its constitution would accept no further proposal or give an operator a vote")
	return func(ctx context.Context, cl *client.Client, body []byte) error {
		if !*yes {
			err := checkOperatorsGetNoVote(ctx, cl, body)
			if err != nil {
				return err
			}
		}
		preview := warnOfFreezing(ctx, env, cl, body)
		if preview == nil || *yes {
			return nil
		}
		i := slices.IndexFunc(preview.Changes, func(c propdiff.Change) bool { return c.Table == tables.Constitution })
		if i < 0 {
			return nil
		}
		var text string
		err := json.Unmarshal(preview.Changes[i].New, &text)
		if err != nil {
			return fmt.Errorf("read the new constitution: %w", err)
		}
		report, err := conlint.Lint(ctx, []conlint.File{{Name: "constitution.js", Text: text}}, conlint.Options{})
		if err != nil {
			command.Warn(env, "cannot tell whether the new constitution accepts any proposal: %s", err)
			return nil
		}
		finding := report.EndsGovernance()
		if finding == nil {
			return nil
		}
		return hint.Add(fmt.Errorf("nothing was proposed, because no proposal could correct the new constitution (the linter's error %s)", finding.ID),
			"synod constitution lint shows the place and a correction. If members are to lose control for good, pass --yes")
	}
}
