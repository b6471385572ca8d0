package monitorcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/member/monitor"
)

const (
	intervalDefault      = 5 * time.Second
	intervalMin          = 100 * time.Millisecond
	unprovenAfterDefault = 5 * time.Minute
)

const monitorHelp = `Verifies that each new signed root extends the last one, and saves the last
transaction, which synod recovery then requires of a recovered ledger. Run the
monitor on your own machine.

The monitor raises an alert at a rollback, a fork, a new identity, refused
evidence, a change of code, constitution or members, and if no node proves the
history for --unproven-after. An alert stays in --dir until you run synod monitor
accept. Until then, the monitor saves no newer transaction for synod recovery.

With a trust file (--policy), the monitor continues by itself after a recovery
that members have signed, unless transactions were lost. A new key raises an
alert until members have signed that key.

With --once or --exit-on-alert, exit code 3 means that there is an alert, or that
the service is refused.`

// runner is the command that follows a service.
type runner struct {
	Loop
	cfg           *monitor.Config
	files         *command.Trust
	unprovenAfter time.Duration
	interval      time.Duration
	exitOnAlert   bool

	monitor *monitor.Monitor
	outcome monitor.Outcome // of the last poll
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
	m := &runner{Loop: Loop{Env: env, Printer: command.NewPrinter(env, c)}}
	m.cfg, m.files = configFlags(env, c)
	f := c.Flags()
	f.StringVar((*string)(&m.Dir), "dir", "", "directory for what the monitor remembers; one for each service")
	f.DurationVar(&m.interval, "interval", intervalDefault, "pause between two polls")
	f.DurationVar(&m.unprovenAfter, "unproven-after", unprovenAfterDefault, "raise an alert if polls fail for this time")
	f.BoolVar(&m.Once, "once", false, "poll once, and end")
	f.BoolVar(&m.exitOnAlert, "exit-on-alert", false, "end as soon as there is an alert")
	AddAlertFlags(c, &m.Metrics, &m.Webhook)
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
	case m.Dir == "":
		return command.Usagef(c, "pass --dir, a directory in which the monitor remembers the service")
	case m.interval < intervalMin:
		return command.Usagef(c, "--interval is %s, want at least %s", m.interval, intervalMin)
	case m.Once && m.Metrics != "":
		return command.Usagef(c, "--metrics needs a monitor that keeps running: remove --once")
	}
	_, _, err := m.files.Read() // names a file that was passed to the wrong flag
	if err != nil {
		return err
	}
	return withUsage(c, m.cfg.Check())
}

func (m *runner) run(ctx context.Context) (err error) {
	m.monitor, err = monitor.Open(*m.cfg, m.Dir, m.unprovenAfter)
	if err != nil {
		return err
	}
	defer m.monitor.Close()
	m.URLs, m.Timeout = m.cfg.URLs, m.cfg.Timeout
	err = m.Run(ctx, m.poll)
	if err != nil || !m.Once {
		return err
	}
	o := m.outcome
	s := status{Fingerprint: monitor.Fingerprint(o.Verified), TransactionID: o.Verified.Root.TxID, Proven: o.Failure == nil, Alerts: o.Alerts}
	s.Trusted = m.monitor.Trusted()
	err = m.Printer.Line(s, "%s", s.text())
	if err != nil {
		return err
	}
	if len(o.Alerts) > 0 {
		return m.alertError(o)
	}
	return withExitCode(o.Failure)
}

func (m *runner) poll(ctx context.Context) (round Round, err error) {
	m.outcome, err = m.monitor.Poll(ctx)
	if err != nil {
		return round, withExitCode(err)
	}
	round = Round{Outcome: m.outcome, Pause: m.interval}
	if m.exitOnAlert && len(round.Alerts) > 0 {
		round.End = m.alertError(m.outcome)
	}
	return round, nil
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
	return hint.Add(command.Unverified(fmt.Errorf("%s in %s", command.Counted(len(o.Alerts), "alert"), m.Dir)),
		"find the cause with the other members. If the cause is harmless, run synod monitor accept")
}
