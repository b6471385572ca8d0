package provision

import (
	"context"
	"fmt"
	"slices"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
)

// proposeRelease proposes to the members that a release may join, and the present ones no longer.
// If they have refused that during this operation, it ends the operation instead of asking again.
func (w *worker) proposeRelease(ctx context.Context, c *client.Client) error {
	if w.hasProposedRelease() {
		again, err := w.afterReleaseProposal(ctx, c)
		if !again {
			return err
		}
	}
	action := client.Action{Name: member.ApproveAction, Args: map[string]any{
		"release": w.seen.Target, "allow": w.seen.TargetCode, "disallow": w.seen.Service.Allowed.Without(w.seen.TargetCode),
	}}
	_, err := w.m.o.Operator.Propose(ctx, c, action)
	return err
}

// hasProposedRelease reads the stored steps, so it also holds after a restart.
func (w *worker) hasProposedRelease() bool {
	return w.op != nil && slices.ContainsFunc(w.op.Steps, func(s model.OperationStep) bool {
		return s.Name == string(plan.StepApprove) && s.Status == model.OperationSucceeded
	})
}

// afterReleaseProposal finds out how the proposal has ended. Only one that another change has dropped is made
// again. A service soon forgets a closed proposal, so one that has gone without effect counts as refused.
func (w *worker) afterReleaseProposal(ctx context.Context, c *client.Client) (again bool, err error) {
	// The deciding vote may have come between the observation of the join policy and that of the proposals.
	now := *w.seen
	err = w.watcher.ReadPolicy(ctx, c, &now)
	if err != nil || now.Approving || now.Service.Allowed.Has(now.TargetCode) {
		return false, err
	}
	dropped, err := w.m.o.Operator.FindApproval(ctx, c, now.Target, client.ProposalDropped)
	if err != nil || dropped != "" {
		return err == nil, err
	}
	// While the release is desired, the next round would propose it again.
	left, err := w.undoUpgrade(ctx)
	if err != nil {
		return false, err
	}
	return false, &model.Error{
		Code:    model.CodeReleaseNotApproved,
		Message: fmt.Sprintf("The members have not accepted the proposal to allow release %s. %s To ask them again, repeat the upgrade.", now.Target, left),
	}
}
