package managedcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

// stepWords has the steps of operations that a person wants to hear of. NODE stands for the node, if the step names one.
// synod operation show lists all steps, with the server's names.
var stepWords = map[string]string{
	"CheckDisks":           "checking the nodes' disks",
	"CopyFiles":            "copying the ledger",
	"FetchBackup":          "fetching and verifying the backup",
	"FinalBackup":          "making the final backup",
	"ProposeRelease":       "proposing the new release",
	"RecoverNode":          "starting a node from the backup",
	"RemoveForeignNode":    "removing a node that this server did not start",
	"RenewCertificates":    "renewing certificates",
	"RetireNode":           "retiring NODE",
	"StartNode":            "starting a node",
	"StopNodes":            "stopping the nodes",
	"TrustNode":            "admitting NODE",
	model.StepDiscardNode:  "removing NODE",
	model.StepSetAsideNode: "stopping NODE",
}

// stepInWords returns "" for a wait, and for a step that only the server cares about.
func stepInWords(s armclient.Step) string {
	kind, node, _ := strings.Cut(s.Name, " ")
	if node == "" {
		return strings.Replace(stepWords[kind], "NODE", "a node", 1)
	}
	return strings.Replace(stepWords[kind], "NODE", "node "+node, 1)
}

// stepLine says what a step does, or what it waits for. It is empty if there is nothing to say.
func stepLine(s armclient.Step, later []armclient.Step) string {
	// The server records a wait for keepers as succeeded even if it calls people instead.
	if s.Name == model.StepWaitForKeepers && len(later) > 0 && strings.HasPrefix(later[0].Name, model.StepWaitForMembers) {
		return "the keepers have not opened the service"
	}
	words := stepInWords(s)
	switch {
	case !s.EndedAt.IsZero():
		return words
	case strings.HasPrefix(s.Message, words):
		return s.Message
	}
	return words + command.Prefixed(": ", s.Message)
}

// errFoundDisks ends a wait that only the waiting user could end.
var errFoundDisks = hint.Add(errors.New("the network has found the disks of an earlier service, and waits for your decision"),
	"to continue from these disks, run synod network recover with the network's name")

func waitsAtFoundDisks(op *armclient.Operation) bool {
	return slices.ContainsFunc(op.Steps, func(s armclient.Step) bool {
		return s.Name == model.StepWaitPrefix+model.ReasonDisksFound && s.EndedAt.IsZero()
	})
}

// stepPrinter says what an operation does, and passes on the progress of the running step.
func stepPrinter(ctx context.Context, env *command.Env) func(*armclient.Operation) {
	said, ended := map[int]string{}, map[int]bool{}
	var shown model.Progress
	return func(op *armclient.Operation) {
		for i, s := range op.Steps {
			line := stepLine(s, op.Steps[i+1:])
			if !strings.HasPrefix(said[i], line) { // a step that has ended has no message
				said[i] = line
				fmt.Fprintln(env.Stderr, line)
			}
			if s.Name == model.StepHorizonBack && !ended[i] {
				command.Warn(env, "%s", s.Message)
			}
			if !s.EndedAt.IsZero() && !ended[i] {
				ended[i] = true
				advanced(ctx)
			}
			if s.Progress != nil && *s.Progress != shown {
				shown = *s.Progress
				advanced(ctx)
				progress.Report(ctx, shown.Status())
			}
		}
	}
}
