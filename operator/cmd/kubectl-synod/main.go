// Command kubectl-synod is a plugin of kubectl: kubectl synod shows networks, and starts work on
// them. It uses kubectl's configuration, and needs nothing in the cluster but the custom resources.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"

	"synod/internal/base/hint"
)

// Exit codes, as in the command synod.
const (
	exitFailed      = 1
	exitUsage       = 2
	exitRefused     = 4 // by the API server
	exitUnreachable = 5
)

const long = `Shows Synod networks, and starts work on them.

NETWORK can be left out if the namespace has only one. A command that starts work
waits until it is done, and prints each step. After Ctrl-C, the work continues.

Exit codes: 0 done; 1 failed; 2 wrong usage; 4 the API server refused; 5 the API
server could not be reached.`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, &session{in: os.Stdin, out: os.Stdout, errors: os.Stderr}, os.Args[1:])
	stop()
	os.Exit(code)
}

// session is what all commands share.
type session struct {
	in          io.Reader
	out, errors io.Writer
	connect     func() (*cluster, error)
}

// run runs a command, and returns the exit code.
func run(ctx context.Context, p *session, args []string) int {
	root := newRoot(p)
	root.SetArgs(args)
	root.SetOut(p.out)
	root.SetErr(p.errors)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return 0
	}
	fmt.Fprintf(p.errors, "kubectl synod: %v\n", err)
	code, advice := explain(err)
	if advice != "" {
		fmt.Fprintf(p.errors, "hint: %s\n", advice)
	}
	return code
}

func newRoot(p *session) *cobra.Command {
	root := &cobra.Command{
		Use: "kubectl-synod", Short: "Show and maintain Synod networks", Long: long,
		Annotations:  map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl synod"},
		SilenceUsage: true, SilenceErrors: true,
		Args: cobra.NoArgs, RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	if p.connect == nil {
		p.connect = newConnection(root.PersistentFlags())
	}
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usageError{err} })
	root.AddCommand(newCreate(p), newCharter(p), newStatus(p), newLogs(p), newReplace(p), newRenew(p), newRecover(p), newBackup(p), newDisks(p))
	return root
}

// usageError is a command line that cannot be obeyed.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// args checks the number of arguments.
func args(least, most int) cobra.PositionalArgs {
	return func(c *cobra.Command, given []string) error {
		if len(given) < least || len(given) > most {
			return usageError{fmt.Errorf("%d arguments; usage: %s", len(given), strings.TrimSuffix(c.UseLine(), " [flags]"))}
		}
		return nil
	}
}

// explain returns the exit code of an error, and what to do.
func explain(err error) (code int, advice string) {
	code, advice = exitFailed, hint.Of(err)
	var refused apierrors.APIStatus
	var network net.Error
	fallback := ""
	switch {
	case errors.As(err, &usageError{}) || strings.HasPrefix(err.Error(), "unknown command"):
		code, fallback = exitUsage, "see kubectl synod --help"
	case meta.IsNoMatchError(err):
		code, fallback = exitRefused, "this cluster does not have the custom resources of Synod: install its Helm chart, or select another cluster with --context"
	case apierrors.IsForbidden(err):
		code, fallback = exitRefused, "ask an administrator of the cluster for this permission"
	case apierrors.IsUnauthorized(err):
		code, fallback = exitRefused, "sign in to the cluster again"
	case errors.As(err, &refused):
		code = exitRefused
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded): // the latter is a net.Error too
	case errors.As(err, &network):
		code, fallback = exitUnreachable, "check with kubectl cluster-info that the cluster runs, and select another one with --context"
	}
	return code, cmp.Or(advice, fallback)
}
