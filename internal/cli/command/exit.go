package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/managed/armclient"
	"synod/internal/net/transport"
	"synod/internal/verify/report"
)

// Exit codes of all commands except node, which has those of CCF.
const (
	ExitOK          = 0
	ExitFailed      = 1 // anything that has no code of its own
	ExitUsage       = 2 // unknown command or flag, bad argument
	ExitUnverified  = 3 // a ledger, receipt or signature did not verify
	ExitRefused     = 4 // the service responded with an error
	ExitUnreachable = 5 // no response from the service
	ExitUndecided   = 6 // proposed, and votes of other members are missing
	ExitNotFound    = 7 // a search has found nothing
)

// ExitCodesHelp lists the exit codes for the help.
const ExitCodesHelp = `Exit codes: 0 done; 1 failed; 2 wrong usage; 3 verification failed;
4 the service refused; 5 the service could not be reached; 6 proposed, and votes
of other members are missing; 7 a search found nothing.`

// openProposalError has the whole ID of a proposal in its text, because scripts take it from there.
type openProposalError interface {
	error
	ProposalID() string
}

// FailAtEnd is for a failure that must not keep a command from its further steps, or from printing its result.
func (e *Env) FailAtEnd(err error) { e.atEnd = err }

// End prints the error of a command, which may be nil, and that of FailAtEnd. It returns the exit code of the last.
func End(ctx context.Context, env *Env, err error) int {
	code := ExitOK
	for _, failure := range []error{err, env.atEnd} {
		if failure != nil {
			code = Fail(ctx, env, failure)
		}
	}
	return code
}

// Fail prints an error with its hint, and returns the exit code.
func Fail(ctx context.Context, env *Env, err error) int {
	text, advice := err.Error(), hintOf(err)
	interrupted := ctx.Err() != nil && errors.Is(err, context.Canceled) // by Ctrl-C or a signal
	if interrupted && (advice == "" || exitCodeOf(err) == ExitUnreachable) {
		text = "interrupted"
		// The service is not at fault, but it may have executed a write.
		if sent, ok := errors.AsType[*client.UnansweredError](err); !ok || sent.Method == http.MethodGet {
			advice = hint.Of(err)
		}
	}
	open, isOpen := errors.AsType[openProposalError](err)
	if isOpen {
		brief := strings.NewReplacer(open.ProposalID(), env.Brief(open.ProposalID()))
		text, advice = brief.Replace(text), brief.Replace(advice)
	}
	fmt.Fprintf(env.Stderr, "synod: %s\n", text)
	if advice != "" {
		fmt.Fprintf(env.Stderr, "hint: %s\n", advice)
	}
	code := exitCodeOf(err)
	if !interrupted {
		env.explainContext(code)
	}
	return code
}

// unverifiedStages are those at which a client.Service refuses what a service shows.
var unverifiedStages = []client.Stage{client.StageIdentity, client.StageEvidence, client.StageReceipt, client.StageHistory}

func exitCodeOf(err error) int {
	switch {
	case errors.As(err, new(*UsageError)):
		return ExitUsage
	case errors.Is(err, ErrUndecided):
		return ExitUndecided
	case errors.Is(err, ErrNotFound):
		return ExitNotFound
	case errors.As(err, new(*UnverifiedError)), slices.Contains(unverifiedStages, client.StageOf(err)):
		return ExitUnverified
	case client.StageOf(err) == client.StageConnection: // it may wrap a node's 503
		return ExitUnreachable
	case errors.As(err, new(*synod.Error)), errors.As(err, new(*armclient.Error)):
		return ExitRefused
	case Unreachable(err):
		return ExitUnreachable
	}
	return ExitFailed
}

// UsageError is a command line that is wrong.
type UsageError struct {
	Err     error
	Command string // its path, such as "synod app build"
}

// Error returns the message.
func (e *UsageError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *UsageError) Unwrap() error { return e.Err }

// Hint points to the help of the command.
func (e *UsageError) Hint() string { return "see " + e.Command + " --help" }

// Usagef makes a UsageError.
func Usagef(c *cobra.Command, format string, a ...any) error {
	return &UsageError{Err: fmt.Errorf(format, a...), Command: c.CommandPath()}
}

// ErrUndecided gives the errors that wrap it the exit code ExitUndecided.
var ErrUndecided = errors.New("the proposal needs more votes")

// ErrNotFound gives the errors that wrap it the exit code ExitNotFound.
var ErrNotFound = errors.New("not found")

// UnverifiedError is a failed verification. Its exit code is ExitUnverified.
type UnverifiedError = report.UnverifiedError

// Unverified marks err as a failed verification.
func Unverified(err error) error { return report.Unverified(err) }

// LedgerError gives the error of a damaged ledger its exit code, and a hint unless it has one.
func LedgerError(err error) error {
	if advice, ok := report.LedgerHint(err); ok {
		return hint.Add(Unverified(err), cmp.Or(hint.Of(err), advice))
	}
	return err
}

// Unreachable reports whether err means that the service did not respond.
func Unreachable(err error) bool {
	return errors.As(err, new(*client.UnansweredError)) || transport.IsNetworkError(err)
}
