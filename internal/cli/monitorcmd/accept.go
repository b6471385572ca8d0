package monitorcmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/member/monitor"
)

const acceptHelp = `Prints the alerts of --dir, and removes them. You need not stop the monitor.

After a rollback, a fork or a new identity, the command asks the first --url, and
accepts that node's history for the monitor and for your later recoveries. The
command lists the transactions that the recovery or the resume has lost, and asks
you to confirm. In a script, pass their number with --accept-loss. An identity
that no policy verifies needs --fingerprint. After that, change --service-cert to
the new certificate.

With a trust file, you need this command after a recovery that members have signed
only if transactions were lost. If the transaction that the trust file records was
lost too, get a new trust file first.

With --state, the command does the same for the state file of a client or of
synod proxy. Stop that program first.`

func newAccept(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "accept --dir DIR | --state FILE", Short: "Accept a monitor's alerts, or a recovery that has lost transactions", Long: acceptHelp,
		Example: "  synod monitor accept --dir monitor", Args: command.Args(cobra.NoArgs),
	}
	cfg, _ := configFlags(env, c)
	p := command.NewPrinter(env, c)
	consent := NewConsent(env, c)
	f := c.Flags()
	dir := f.String("dir", "", "directory of the monitor")
	stateFile := f.String("state", "", "state file of a client or of the proxy")
	f.StringVar(&consent.Fingerprint, "fingerprint", "", "fingerprint of the new identity, from other members")
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if (*dir == "") == (*stateFile == "") {
			return command.Usagef(cmd, "pass either --dir or --state")
		}
		var out *monitor.Accepted
		var err error
		if *dir != "" {
			out, err = monitor.AcceptAlerts(cmd.Context(), *cfg, monitor.Directory(*dir), *consent)
		} else {
			out, err = monitor.AcceptStateFile(cmd.Context(), *cfg, *stateFile, *consent)
		}
		if err != nil {
			return withUsage(cmd, err)
		}
		return p.Line(out, "%s", AcceptedText(out))
	}
	return c
}

// NewConsent adds --accept-loss. Without that flag, the result asks at the terminal.
func NewConsent(env *command.Env, c *cobra.Command) *monitor.Consent {
	prompt := &lossPrompt{env: env}
	c.Flags().Uint64Var(&prompt.allowed, "accept-loss", 0, "accept the loss of this number of transactions")
	return &monitor.Consent{ConfirmLoss: prompt.confirm}
}

// AcceptedText lists what a member has accepted.
func AcceptedText(out *monitor.Accepted) string {
	var b strings.Builder
	for _, a := range out.Alerts {
		fmt.Fprintf(&b, "accepted: %s\n", a)
	}
	if out.Lost != nil {
		fmt.Fprintf(&b, "accepted: %s\n", out.Lost)
	}
	fmt.Fprintf(&b, "service %s: goes on from %s", out.Fingerprint, out.TransactionID)
	if out.Next != "" {
		fmt.Fprintf(&b, "\nnext: %s", out.Next)
	}
	return b.String()
}

// lossPrompt asks for the number of lost transactions, because people type "yes" without reading.
type lossPrompt struct {
	env     *command.Env
	allowed uint64 // by --accept-loss
}

func (p *lossPrompt) confirm(ctx context.Context, alerts []monitor.Alert, loss *monitor.Loss) error {
	if p.allowed >= loss.Count {
		return nil
	}
	for _, x := range alerts {
		_, _ = fmt.Fprintln(p.env.Stderr, x)
	}
	refusal := hint.Add(command.Unverified(errors.New(loss.String())),
		fmt.Sprintf("ask the operator for a longer ledger. A shorter one can bring back removed members and code. To accept the loss, pass --accept-loss %d", loss.Count))
	if p.allowed > 0 || !command.IsTerminal(p.env.Stdin) {
		return refusal
	}
	_, _ = fmt.Fprintf(p.env.Stderr, "%s.\n", loss)
	line, err := command.ReadLine(ctx, p.env, fmt.Sprintf("To accept that, type %d: ", loss.Count))
	if err != nil {
		return err
	}
	if strings.TrimSpace(line) != strconv.FormatUint(loss.Count, 10) {
		return refusal
	}
	return nil
}
