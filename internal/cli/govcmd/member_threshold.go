package govcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/propose"
	"synod/internal/consortium/margins"
	"synod/internal/store/tables"
)

// thresholdFlag is --recovery-threshold of the commands that add or remove a member.
type thresholdFlag struct {
	env    *command.Env
	text   string // "" if the flag is not given
	number int    // 0 unless text is a number
}

// newMemberChange makes a command that shows the margins of its action, and may propose a threshold with it.
func newMemberChange(env *command.Env, byDefault string, spec propose.Spec) *cobra.Command {
	flag := &thresholdFlag{env: env}
	spec.Plan = flag.plan
	c := propose.NewCommand(env, spec)
	c.Flags().Var(flag, "recovery-threshold", "number of shares that a recovery needs afterwards; auto is a majority of their holders (default: "+byDefault+")")
	command.AddYes(c)
	return c
}

// String implements pflag.Value.
func (f *thresholdFlag) String() string { return f.text }

// Type implements pflag.Value.
func (f *thresholdFlag) Type() string { return "auto|keep|N" }

// Set implements pflag.Value.
func (f *thresholdFlag) Set(text string) error {
	f.text = text
	f.number = 0
	if text == "auto" || text == "keep" {
		return nil
	}
	number, err := strconv.Atoi(text)
	if err != nil || number < 1 || number > margins.ThresholdMax {
		return fmt.Errorf("want auto, keep, or a number from 1 to %d", margins.ThresholdMax)
	}
	f.number = number
	return nil
}

// plan implements propose.Spec.Plan.
func (f *thresholdFlag) plan(ctx context.Context, c *cobra.Command, cl *client.Client, action client.Action) ([]client.Action, error) {
	actions := withThreshold(action, f.number)
	keeps := f.text == "keep" && action.Name == "set_member"
	if cl == nil {
		if f.text == "auto" || keeps {
			return nil, command.Usagef(c, "--recovery-threshold %s asks the service, which --digest-out does not: pass a number", f.text)
		}
		return actions, nil
	}
	body, err := client.ProposalBody(action)
	if err != nil {
		return nil, err
	}
	propose.ShowServiceCode(f.env, cl, body)
	// A removal lowers the threshold only on request, because fewer members can then open the data.
	auto := f.text == "auto" || (f.text == "" && action.Name == "set_member")
	state, err := margins.Read(ctx, cl.Governance)
	if err != nil {
		if auto || keeps {
			return nil, err
		}
		command.Warn(f.env, "%v", err)
		return actions, nil
	}
	byItself := state.Rules.RaisesThreshold
	if keeps && byItself { // only a vote for a number prevents the rise
		actions = withThreshold(action, state.Threshold)
	}
	if f.number > state.Threshold && state.Status == tables.ServiceOpen && !byItself { // only an open service can rekey
		actions = append(actions, rekey)
	}
	report, err := reportOn(state, actions)
	if err == nil && auto && report.Fit > 0 {
		c.PrintErrf("The proposal also changes the recovery threshold from %d to %d. To leave it, pass --recovery-threshold keep.\n", state.Threshold, report.Fit)
		actions = withThreshold(action, report.Fit)
		if report.Fit > state.Threshold {
			actions = append(actions, rekey)
		}
		report, err = reportOn(state, actions)
	}
	if err != nil {
		return nil, err
	}
	if len(actions) == 1 && report.After != nil && report.After.Threshold > state.Threshold {
		c.PrintErrf("When the member joins, the recovery threshold rises from %d to %d. To leave it, pass --recovery-threshold keep.\n", state.Threshold, report.After.Threshold)
	}
	return actions, f.review(c, report, isActive(state, action))
}

// isActive reports whether an action sets a member who is active already, as when a script runs twice.
func isActive(state margins.State, action client.Action) bool {
	args, _ := action.Args.(map[string]any)
	cert, _ := args["cert"].(string)
	id, _, err := client.MemberOf([]byte(cert))
	return err == nil && slices.ContainsFunc(state.Members, func(m margins.Member) bool { return m.ID == id && m.Active })
}

// review shows the margins, and returns an error if nothing should be proposed.
func (f *thresholdFlag) review(c *cobra.Command, report margins.Report, setsActiveMember bool) error {
	advice := ""
	if report.Fit > 0 {
		advice = fmt.Sprintf("--recovery-threshold auto changes the recovery threshold from %d to %d in the same proposal", report.Now.Threshold, report.Fit)
	}
	if report.Refusal != "" {
		err := errors.New("nothing is proposed, because the proposal would fail. " + report.Refusal)
		if advice == "" {
			return err
		}
		return hint.Add(err, advice)
	}
	propose.PrintMargins(f.env.Stderr, report)
	if advice != "" && f.text == "" {
		c.PrintErrln("note: " + advice)
	}
	if setsActiveMember {
		command.Warn(f.env, "this is an active member already. The proposal replaces its data and its encryption key")
	}
	if !setsActiveMember && len(report.Warnings) == len(report.Standing) { // the change makes no danger worse
		return nil
	}
	return command.ConfirmWarning(f.env, c, "Propose it anyway?")
}

// withThreshold adds the action that sets a threshold, unless that is 0. It comes before an action
// that can take a share away, which the constitution checks against the threshold.
func withThreshold(action client.Action, threshold int) []client.Action {
	set := setThreshold(threshold)
	switch {
	case threshold == 0:
		return []client.Action{action}
	case action.Name == "remove_member" || takesNoShare(action):
		return []client.Action{set, action}
	}
	return []client.Action{action, set}
}

// takesNoShare reports whether an action sets a member who is no recovery participant afterwards.
func takesNoShare(action client.Action) bool {
	args, _ := action.Args.(map[string]any)
	return args["encryption_pub_key"] == nil || (args["recovery_role"] != nil && args["recovery_role"] != "Participant")
}

// rekey goes with a higher threshold, unless the constitution adds it. Without it, the shares of the lower one open new data too.
var rekey = client.Action{Name: "trigger_ledger_rekey"}

func setThreshold(threshold int) client.Action {
	return client.Action{Name: "set_recovery_threshold", Args: map[string]any{"recovery_threshold": threshold}}
}

// planRaise is called before members activate. It returns the step that afterwards proposes a fitting threshold.
// The activation is committed by then, so a failure is only a warning.
func planRaise(ctx context.Context, env *command.Env, c *cobra.Command, cl *client.Client, members []*client.Member) func() {
	state, err := margins.Read(ctx, cl.Governance)
	var ids []synod.MemberID
	for _, m := range members {
		ids = append(ids, m.ID())
	}
	fit := state.RaiseAfter(ids)
	if err != nil || fit == 0 { // a node of CCF may not show its threshold
		return func() {}
	}
	step := fmt.Sprintf("synod proposal create --action set_recovery_threshold --arg recovery_threshold=%d --vote", fit)
	step += ", and once that has passed: synod proposal create --action " + rekey.Name + " --vote"
	return func() {
		c.PrintErrf("The recovery threshold is %d, which is less than a majority of the members with a share.\n", state.Threshold)
		var p *client.Proposal
		body, err := client.ProposalBody(setThreshold(fit), rekey)
		if err == nil {
			p, err = propose.DecideBeside(ctx, c, cl, members, body)
		}
		switch {
		case err != nil:
			command.Warn(env, "the threshold is not raised: %v. To try again, run: %s", err, step)
		case p.State == client.ProposalOpen:
			c.PrintErrf("You have voted to raise it to %d. Other members agree with: synod proposal vote %s\n", fit, p.ID)
		default:
			c.PrintErrf("Proposal %s has raised it to %d.\n", command.ShortID(p.ID), fit)
		}
	}
}

func reportOn(state margins.State, actions []client.Action) (margins.Report, error) {
	body, err := client.ProposalBody(actions...)
	if err != nil {
		return margins.Report{}, err
	}
	proposed, err := tables.ProposedActions(body)
	return state.Report(proposed), err
}
