package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/crypto/attest/snp"
	"synod/internal/managed/armclient"
	"synod/internal/managed/azure"
)

// Exit codes of all commands except node, which has those of CCF.
const (
	ExitOK          = 0
	ExitFailed      = 1 // anything that has no code of its own
	ExitUsage       = 2 // unknown command or flag, bad argument
	ExitUnverified  = 3 // a ledger, receipt or signature did not verify
	ExitRefused     = 4 // the service answered with an error
	ExitUnreachable = 5 // no answer from the service
	ExitUndecided   = 6 // proposed, and votes of other members are missing
)

const exitCodes = `Exit codes: 0 done; 1 failed; 2 wrong usage; 3 verification failed;
4 the service refused; 5 the service could not be reached; 6 proposed, and votes
of other members are missing.`

// Env is the environment of a command: its streams and variables.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	// Roots are trusted for simulated hardware, in tests; see snp.Roots. No release sets them.
	Roots snp.Roots

	// printing tells a test of each command that gets -o, while the command is being made.
	printing func(*cobra.Command)
}

// Run runs the command in args, which do not contain the program's name, and returns the
// exit code. It stops when ctx ends.
//
// Arguments that start with a flag are the command line of a CCF node, so that synod can
// replace CCF's binary.
func Run(ctx context.Context, env Env, args []string) int {
	if code, ok := runNode(&env, args); ok {
		return code
	}
	root := newRoot(&env)
	root.SetArgs(args)
	root.SetIn(env.Stdin)
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)
	if err := root.ExecuteContext(ctx); err != nil {
		return fail(ctx, &env, err)
	}
	return ExitOK
}

// fail prints an error with its hint, and returns the exit code.
func fail(ctx context.Context, env *Env, err error) int {
	hint := hintOf(err)
	if hint == "" && ctx.Err() != nil && errors.Is(err, context.Canceled) {
		fmt.Fprintln(env.Stderr, "synod: interrupted") // by Ctrl-C or a signal
		return exitCodeOf(err)
	}
	fmt.Fprintf(env.Stderr, "synod: %s\n", err)
	if hint != "" {
		fmt.Fprintf(env.Stderr, "hint: %s\n", hint)
	}
	return exitCodeOf(err)
}

// IsNode reports whether args run a node: the command node, or CCF's own command line. A node
// handles signals itself.
func IsNode(args []string) bool {
	if len(args) == 0 {
		return false
	}
	if args[0] == "node" {
		return len(args) == 1 || args[1] != "-h" && args[1] != "--help"
	}
	return strings.HasPrefix(args[0], "-") && args[0] != "-h" && args[0] != "--help"
}

// Command returns the whole command tree, for manuals and completions.
func Command() *cobra.Command {
	return newRoot(&Env{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard, Getenv: func(string) string { return "" }})
}

func newRoot(env *Env) *cobra.Command {
	root := &cobra.Command{
		Use:           "synod",
		Short:         "Run, govern and verify confidential services",
		Long:          rootLong,
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE:          group,
		Args:          cobra.ArbitraryArgs,
	}
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return &usageError{err: err, command: c.CommandPath()}
	})
	root.AddCommand(
		newMember(env), newUser(env), newProposal(env), newRecovery(env), newMigrate(env), newJWT(env), newIdentity(env), newAttest(env),
		newApp(env), newConstitution(env), newReceipt(env), newLedger(env), newNetwork(env), newOperation(env), newBackup(env), newUpgrade(env), newLogs(env), newPortal(env), newVersion(env),
	)
	root.AddCommand(newLinuxCommands(env)...)
	summarize(root.Commands())
	return root
}

// summarize has the help of each command begin with what it is for.
func summarize(commands []*cobra.Command) {
	for _, c := range commands {
		if c.Long != "" {
			c.Long = c.Short + ".\n\n" + c.Long
		}
		summarize(c.Commands())
	}
}

// group is the run function of a command that only has subcommands.
func group(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return c.Help()
	}
	return &usageError{err: fmt.Errorf("unknown command %q", strings.TrimSpace(c.CommandPath()+" "+args[0])), command: c.CommandPath()}
}

// newGroup makes a command that only has subcommands.
func newGroup(use, short string, children ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, RunE: group, Args: cobra.ArbitraryArgs}
	c.AddCommand(children...)
	return c
}

// args makes a check of the number of arguments that is a usage error. It names the
// arguments: cobra's own error has only their number.
func args(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(c *cobra.Command, a []string) error {
		if err := check(c, a); err != nil {
			_, wanted, _ := strings.Cut(c.Use, " ")
			return &usageError{
				err:     fmt.Errorf("wrong number of arguments: %s; usage: %s", counted(len(a), "argument"), strings.TrimSpace(c.CommandPath()+" "+wanted)),
				command: c.CommandPath(),
			}
		}
		return nil
	}
}

// usageError is a command line that cannot be obeyed.
type usageError struct {
	err     error
	command string
}

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }
func (e *usageError) Hint() string  { return "see " + e.command + " --help" }

func usagef(c *cobra.Command, format string, a ...any) error {
	return &usageError{err: fmt.Errorf(format, a...), command: c.CommandPath()}
}

// unverified marks an error that says that something did not verify.
type unverified struct{ error }

func (e *unverified) Unwrap() error { return e.error }

func hintOf(err error) string {
	if advice := hint.Of(err); advice != "" {
		return advice
	}
	const renew = "propose set_all_nodes_certificate_validity, or set_service_certificate_validity for the service's own, with --allow-expired"
	if advice := hint.Certificate(err, time.Now(), renew); advice != "" {
		return advice
	}
	var refused *synod.Error
	var denied *armclient.Error
	var unanswered *client.UnansweredError
	switch {
	case errors.Is(err, client.ErrNoServiceCertificate):
		return "pass the service certificate with --service-cert or SYNOD_SERVICE_CERT; for a managed network, synod identity get fetches it"
	case errors.As(err, &refused):
		return refusedHint(refused)
	case errors.As(err, &denied) && denied.Code == azure.CodeGroupNotFound:
		return "pass the resource group with -g or SYNOD_GROUP; `synod network list` shows the group of each network"
	case errors.As(err, &unanswered):
		return unansweredHint(unanswered)
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "the node does not belong to the service of --service-cert: check the file and the address"
	case unreachable(err):
		return "check that the service runs at this address"
	case errors.Is(err, context.DeadlineExceeded):
		return "wait longer with --timeout"
	}
	return ""
}

// unansweredHint says how to find out what became of a request.
func unansweredHint(e *client.UnansweredError) string {
	const known = "the request may have been executed"
	switch {
	case e.Method == http.MethodGet:
		return "the node received the request, but may be busy. Try again, or wait longer with --timeout"
	case strings.Contains(e.URL, "/gov/members/proposals"):
		return known + ". Check with `synod proposal list` before you send it again"
	case strings.Contains(e.URL, "/gov/members/"):
		return known + ". Check with `synod member list`. It is safe to send it again"
	case strings.Contains(e.URL, "/gov/recovery/"):
		return known + ". Check with `synod recovery status`. It is safe to send it again"
	}
	return known + ". Check the result before you send it again"
}

func refusedHint(e *synod.Error) string {
	if e.Status == http.StatusGatewayTimeout {
		return "the request was forwarded to a node that did not answer in time. It may have been executed: check the result before you send it again"
	}
	switch e.Code {
	case synod.CodeFrontendNotOpen:
		return "the service is not open yet: members open it with a transition_service_to_open proposal"
	case synod.CodeInvalidAuthenticationInfo:
		return "check that the certificate belongs to a user or an active member of this service"
	case synod.CodeNotImplemented: // package client has looked for the primary
		return "only the primary can answer, and the node does not know one. Try again in a few seconds. If the error persists, the majority of the nodes is lost"
	case synod.CodeProposalNotFound:
		return "decided proposals are removed from the list when a later proposal is decided"
	case synod.CodeTransactionPendingOrUnknown:
		return "wait until the transaction is committed, or ask another node"
	case synod.CodeProposalFailedToValidate:
		return "the constitution rejected the proposal's actions or arguments"
	case synod.CodeRequestBodyTooLarge:
		return "the node's operator can raise max_body_size in the interface's http_configuration"
	case "ServiceNotWaitingForRecoveryShares":
		return "members submit shares after the proposal of `synod recovery open` is accepted, until there are enough. `synod recovery status` shows the next step"
	}
	return ""
}

func unreachable(err error) bool {
	var op *net.OpError
	var dns *net.DNSError
	var u *url.Error
	var unanswered *client.UnansweredError
	return errors.As(err, &unanswered) || errors.As(err, &op) || errors.As(err, &dns) || errors.As(err, &u)
}

func exitCodeOf(err error) int {
	var usage *usageError
	var bad *unverified
	var refused *synod.Error
	var managed *armclient.Error
	switch {
	case errors.As(err, &usage):
		return ExitUsage
	case errors.As(err, new(*undecided)):
		return ExitUndecided
	case errors.As(err, &bad):
		return ExitUnverified
	case errors.As(err, &refused), errors.As(err, &managed):
		return ExitRefused
	case unreachable(err):
		return ExitUnreachable
	}
	return ExitFailed
}
