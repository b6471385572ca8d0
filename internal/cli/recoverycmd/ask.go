package recoverycmd

import (
	"errors"
	"math"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/consortium/recovery"
	"synod/internal/consortium/signing"
)

const (
	settleDoubts    = "discuss each of these warnings with a member who has seen the lost service more recently"
	askAboutMachine = "This is no ordinary recovery: ask each of the other members whether they have banned this machine or its code"
)

// ask puts a refusal's doubts to a person at a terminal, in place of --accept-changes. After a yes, it returns
// nil, and the caller repeats its review. The consent names the verdict, so other doubts lead to a new question.
//
// A loss still needs its flag, because it cannot be undone.
func (r *recoveryCheck) ask(cmd *cobra.Command, err error) error {
	refusal, ok := errors.AsType[*signing.Error](err)
	if !ok || refusal.Changes == "" || !command.Asks(r.env, cmd) {
		return err
	}
	if refusal.Reason != signing.ReasonChanged {
		refusal.Changes = "" // the question follows once the flag is there
		return err
	}
	r.say("This recovery needs your confirmation, because of these warnings:\n  - %s", strings.ReplaceAll(refusal.Message, "; ", "\n  - "))
	question := "Have you discussed these warnings with other members, and is this the recovery that they want?"
	if refusal.Machine {
		question = "Has each of the other members told you that this machine and its code are not banned, and may get your share?"
	}
	if r.acceptLoss > 0 {
		r.say("Your answer also accepts a loss of up to %s.", command.Counted(int(min(r.acceptLoss, math.MaxInt32)), "transaction"))
	}
	err = command.Confirm(r.env, cmd, question)
	if errors.Is(err, command.ErrDeclined) {
		return hint.Add(command.Unverified(err), settleDoubts+", and repeat the command")
	}
	if err == nil {
		r.acceptChanges = refusal.Changes
	}
	return err
}

// askAbout is ask for a single step, whose verdict stays the same.
func (r *recoveryCheck) askAbout(cmd *cobra.Command, verdict *recovery.Verdict) error {
	err := verdict.CheckDoubts(r.consent())
	if err == nil {
		return nil
	}
	return r.ask(cmd, signing.RefusalOf(err))
}
