package monitorcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/verify/monitor"
)

const (
	intervalDefault      = 5 * time.Second
	intervalMin          = 100 * time.Millisecond
	unprovenAfterDefault = 5 * time.Minute
)

const monitorHelp = `Verifies that each new signed root extends the last one, and keeps the anchor
that synod recovery demands. Run it on your own machine.

Raises an alert at a rollback, a fork, a new identity, refused evidence, a change
of code, constitution or members, and if no node proves the history for
--unproven-after. An alert stays in --dir until synod monitor accept. Until then,
the anchor does not move.

With a trust file (--policy), it goes on by itself after a recovery that members
have signed, unless that has lost transactions. A key that they have not signed
raises an alert, which ends when they have.

With --once or --exit-on-alert, exit code 3 means that there is an alert, or that
the service is refused.`

// runner is the command that follows a service.
type runner struct {
	env               *command.Env
	cfg               *monitor.Config
	files             *command.Trust
	dir               monitor.Directory
	unprovenAfter     time.Duration
	printer           *command.Printer
	interval          time.Duration
	once, exitOnAlert bool
	address, hookFile string

	monitor *monitor.Monitor
	metrics metrics
	hook    *webhook // nil without one
}

// status is the result of --once.
type status struct {
	Fingerprint   string          `json:"fingerprint"`
	TransactionID synod.TxID      `json:"transaction_id"` // of the newest verified root
	Proven        bool            `json:"proven"`         // whether this poll was complete
	Alerts        []monitor.Alert `json:"alerts"`
	Trusted       *string         `json:"trusted"` // the member's key that a node has matched in this poll
}

// text says "verified" only if this poll has proven the history under the member's key, without an alert.
func (s status) text() string {
	var verdict string
	switch {
	case !s.Proven:
		verdict = fmt.Sprintf("the check has failed; the last known root is at %s", s.TransactionID)
	case len(s.Alerts) > 0:
		verdict = fmt.Sprintf("%s; the last known root is at %s", command.Counted(len(s.Alerts), "alert"), s.TransactionID)
	case s.Trusted == nil:
		verdict = fmt.Sprintf("consistent up to %s. The policy names only code, so it is not known whose service this is: pass --service-cert", s.TransactionID)
	default:
		verdict = fmt.Sprintf("verified up to %s\ntrusted %s", s.TransactionID, *s.Trusted)
	}
	text := fmt.Sprintf("service %s: %s", s.Fingerprint, verdict)
	for _, a := range s.Alerts {
		text += "\n" + a.String()
	}
	return text
}

// New makes synod monitor.
func New(env *command.Env) *cobra.Command {
	c := newMonitor(env)
	c.AddCommand(newAccept(env), newCompare(env))
	return c
}

func newMonitor(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "monitor --dir DIR", Short: "Follow a service, and raise an alert if its history or its rules change", Long: monitorHelp,
		Example: "  synod monitor --dir monitor --policy trust.json --once", Args: command.Args(cobra.NoArgs),
	}
	m := &runner{env: env, printer: command.NewPrinter(env, c)}
	m.cfg, m.files = configFlags(env, c)
	f := c.Flags()
	f.StringVar((*string)(&m.dir), "dir", "", "directory for what the monitor remembers; one for each service")
	f.DurationVar(&m.interval, "interval", intervalDefault, "pause between two polls")
	f.DurationVar(&m.unprovenAfter, "unproven-after", unprovenAfterDefault, "raise an alert if polls fail for this time")
	f.BoolVar(&m.once, "once", false, "poll once, and end")
	f.BoolVar(&m.exitOnAlert, "exit-on-alert", false, "end as soon as there is an alert")
	f.StringVar(&m.address, "metrics", "", "serve /metrics for Prometheus at this host:port, without TLS")
	f.StringVar(&m.hookFile, "webhook", "", `JSON file with "url" and "secret" of a webhook that gets the alerts`)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := m.checkFlags(cmd); err != nil {
			return err
		}
		return m.files.WithPinHint(m.run(cmd.Context()))
	}
	return c
}

func (m *runner) checkFlags(c *cobra.Command) error {
	switch {
	case m.dir == "":
		return command.Usagef(c, "pass --dir, a directory in which the monitor remembers the service")
	case m.interval < intervalMin:
		return command.Usagef(c, "--interval is %s, want at least %s", m.interval, intervalMin)
	case m.once && m.address != "":
		return command.Usagef(c, "--metrics needs a monitor that keeps running: remove --once")
	}
	_, _, err := m.files.Read() // names a file that was passed to the wrong flag
	if err != nil {
		return err
	}
	return withUsage(c, m.cfg.Check())
}

func (m *runner) run(ctx context.Context) (err error) {
	m.monitor, err = monitor.Open(*m.cfg, m.dir, m.unprovenAfter)
	if err != nil {
		return err
	}
	defer m.monitor.Close()
	m.hook, err = openWebhook(ctx, m.env, m.hookFile, m.dir)
	if err != nil {
		return err
	}
	if m.once {
		err = m.runOnce(ctx)
	} else {
		err = m.runUntilStopped(ctx)
	}
	m.hook.drain(ctx, m.cfg.Timeout)
	return err
}

func (m *runner) runOnce(ctx context.Context) error {
	o, err := m.monitor.Poll(ctx)
	if err != nil {
		return withExitCode(err)
	}
	m.reportNotes(monitor.Outcome{}, o)
	s := status{Fingerprint: monitor.Fingerprint(o.Verified), TransactionID: o.Verified.Root.TxID, Proven: o.Failure == nil, Alerts: o.Alerts}
	s.Trusted = m.monitor.Trusted()
	if err := errors.Join(m.hook.send(o.State), m.printer.Line(s, "%s", s.text())); err != nil {
		return err
	}
	if len(o.Alerts) > 0 {
		return m.alertError(o)
	}
	return withExitCode(o.Failure)
}

// withExitCode marks the refusal of a service. An outage or an unusable file is none.
func withExitCode(err error) error {
	evidence, refused := errors.AsType[*client.EvidenceError](err)
	identity, wrongIdentity := errors.AsType[*client.IdentityError](err)
	if (refused && !evidence.Unusable) || (wrongIdentity && identity.Reason != client.ReasonNotOpen) || client.StageOf(err) == client.StageReceipt {
		return command.Unverified(err)
	}
	return err
}

func (m *runner) alertError(o monitor.Outcome) error {
	return hint.Add(command.Unverified(fmt.Errorf("%s in %s", command.Counted(len(o.Alerts), "alert"), m.dir)),
		"find the cause, with the other members. If it is harmless, run synod monitor accept")
}

// runUntilStopped polls until ctx ends, which is no error.
func (m *runner) runUntilStopped(ctx context.Context) error {
	var helpers sync.WaitGroup
	defer helpers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := m.serveMetrics(ctx, &helpers); err != nil {
		return err
	}
	// Goroutine: delivers until ctx ends. runUntilStopped waits.
	helpers.Go(func() { m.hook.run(ctx) })
	var last monitor.Outcome
	for {
		o, err := m.monitor.Poll(ctx)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the user has ended it
		}
		if err != nil {
			return withExitCode(err)
		}
		m.metrics.last.Store(&o)
		if err := errors.Join(m.hook.send(o.State), m.report(last, o)); err != nil {
			return err
		}
		last = o
		if m.exitOnAlert && len(o.Alerts) > 0 {
			return m.alertError(o)
		}
		if ctxtime.Sleep(ctx, m.interval) != nil {
			return nil //nolint:nilerr // the user has ended it
		}
	}
}

// reportNotes prints a recovery that the monitor has followed, and new warnings about the policy.
func (m *runner) reportNotes(last, o monitor.Outcome) {
	if o.Succession != "" {
		_, _ = fmt.Fprintf(m.env.Stderr, "note: %s\n", o.Succession)
	}
	for _, warning := range o.Warnings {
		if !slices.Contains(last.Warnings, warning) {
			command.Warn(m.env, "%s", warning)
		}
	}
}

// report prints what is new since the last poll. Standard output has only alerts.
func (m *runner) report(last, o monitor.Outcome) error {
	m.reportNotes(last, o)
	switch first := last.State == nil; {
	case o.Failure != nil && (first || last.Failure == nil):
		command.Warn(m.env, "%s", o.Failure)
	case o.Failure == nil && (first || last.Failure != nil):
		_, _ = fmt.Fprintf(m.env.Stderr, "following service %s from %s\n", monitor.Fingerprint(o.Verified), o.Verified.Root.TxID)
	}
	for _, a := range o.Alerts {
		var err error
		switch {
		case last.State != nil && slices.ContainsFunc(last.Alerts, func(old monitor.Alert) bool { return old.ID == a.ID }):
		case m.printer.WantsJSON():
			err = m.printer.JSONLine(a)
		default:
			_, err = fmt.Fprintln(m.printer.Out, a)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
