package keepercmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/cli/monitorcmd"
	"synod/internal/consortium/delegation"
	"synod/internal/member/keeper"
	"synod/internal/member/monitor"
	"synod/internal/node/series"
)

const runHelp = `Watches the service, as synod monitor does. After all nodes have stopped, the
keeper votes to open the recovered service, sends your share, and signs the new
key. The keeper first checks that the recovery runs allowed code, and has the
same rules and all transactions that the keeper has seen. If a check fails, the
keeper alerts you, and names the command to run.

The keeper needs only --dir. Do not run two keepers from copies of one directory.

With --once, exit code 3 means that the keeper needs you, and 5 that the service
is down or still being recovered.`

// runCommand is synod keeper run.
type runCommand struct {
	log    stateLog
	loop   monitorcmd.Loop
	keeper *keeper.Keeper
	last   keeper.Outcome
	call   monitor.Alert // while the keeper is blocked
}

func newRun(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "run --dir DIR", Short: "Run your keeper", Long: runHelp,
		Example: "  synod keeper run --dir keeper", Args: command.Args(cobra.NoArgs),
	}
	r := &runCommand{loop: monitorcmd.Loop{Env: env, Printer: command.NewPrinter(env, c)}}
	o, urls := dirFlag(env, c), urlsFlag(c)
	c.Flags().BoolVar(&r.loop.Once, "once", false, "poll once, take at most one step of a recovery, and exit")
	monitorcmd.AddAlertFlags(c, &r.loop.Metrics, &r.loop.Webhook)
	c.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if o.Dir == "" {
			return needsDir(cmd)
		}
		if r.loop.Once && r.loop.Metrics != "" {
			return command.Usagef(cmd, "--metrics needs a keeper that keeps running: remove --once")
		}
		r.keeper, err = keeper.Open(*o)
		if err != nil {
			return err
		}
		if !r.loop.Once {
			r.keeper.RestartWait()
		}
		defer r.keeper.Close()
		if len(*urls) > 0 {
			r.keeper.SetURLs(*urls)
		}
		return r.run(cmd, o.Dir)
	}
	return c
}

func (r *runCommand) run(cmd *cobra.Command, dir string) error {
	settings := r.keeper.Settings()
	err := settings.Check()
	if err != nil {
		return command.Usagef(cmd, "%w", err)
	}
	r.loop.Dir, r.loop.Timeout = monitor.Directory(dir), settings.Timeout
	r.loop.URLs = settings.URLs
	r.loop.Metrics = cmp.Or(r.loop.Metrics, settings.Metrics)
	saved := filepath.Join(dir, keeper.WebhookFile)
	_, err = os.Stat(saved)
	if !errors.Is(err, fs.ErrNotExist) {
		r.loop.Webhook = cmp.Or(r.loop.Webhook, saved)
	}
	err = r.loop.Run(cmd.Context(), r.round)
	if err != nil || !r.loop.Once {
		return err
	}
	result := statusOf(r.last)
	return cmp.Or(r.loop.Printer.Line(result, "%s", result.text()), failureOf(r.last, dir, settings.URLs[0]))
}

// round adds the call for the member to the alerts, so that it takes their ways.
func (r *runCommand) round(ctx context.Context) (monitorcmd.Round, error) {
	out, err := r.keeper.Round(ctx)
	if err != nil {
		return monitorcmd.Round{}, err
	}
	changed := out.State != r.last.State || out.Reason != r.last.Reason
	news := r.log.note(out, time.Now())
	if news && !r.loop.Once {
		_, _ = fmt.Fprintf(r.loop.Env.Stderr, "%s %s\n", time.Now().UTC().Format(time.RFC3339), statusOf(out).line())
	}
	r.last = out
	round := monitorcmd.Round{Outcome: out.Poll, Pause: out.Pause, Samples: samples(out.State)}
	if out.State != delegation.Blocked {
		return round, nil
	}
	if changed {
		text := fmt.Sprintf("your keeper needs you: %s. Next: %s", out.Reason, remedyOf(out, string(r.loop.Dir), r.keeper.Settings().URLs[0]))
		r.call = monitor.Alert{ID: rand.Text(), Kind: "keeper", At: time.Now().UTC().Truncate(time.Second), Text: text}
	}
	state := *out.Poll.State
	state.Alerts = append(slices.Clone(state.Alerts), r.call)
	round.State = &state
	return round, nil
}

func samples(now delegation.State) []series.Sample {
	var all []series.Sample
	for _, state := range []delegation.State{delegation.Ready, delegation.Recovering, delegation.Blocked} {
		sample := series.Sample{Name: "synod_keeper_state", Help: "1 for the keeper's present state.", Labels: []series.Label{{Name: "state", Value: string(state)}}}
		if state == now {
			sample.Value = 1
		}
		all = append(all, sample)
	}
	return all
}

// remedyOf returns the step for the member of a blocked keeper.
func remedyOf(out keeper.Outcome, dir, url string) string {
	switch out.Remedy {
	case delegation.RemedyAccept:
		return "find the cause with the other members. If the cause is harmless, run synod keeper accept --dir " + hint.Quote(dir)
	case delegation.RemedyApprove:
		return fmt.Sprintf("ask the operator what has happened. To decide about the recovery yourself, run synod recovery approve --as MEMBER --url %s --anchor %s",
			hint.Quote(cmp.Or(out.Address, url)), hint.Quote(keeper.AnchorFile(dir, out)))
	case delegation.RemedySign:
		return "agree with the other members which service to keep. To keep the running service, run synod trust sign, and then synod keeper setup with a new --dir"
	case delegation.RemedyHelper:
		return "find the cause with synod member check-key, as the user that runs the keeper. After a wrong PIN, restart the keeper"
	case delegation.RemedySetup:
		return "stop the keeper. If you still want a keeper, run synod keeper setup again; with a new member key, use a new --dir"
	default:
		return "make room on the disk of " + dir + ", or repair the file named in the keeper's warning. The keeper then continues by itself"
	}
}

// failureOf returns the error of a command that ends after one round.
func failureOf(out keeper.Outcome, dir, url string) error {
	switch out.State {
	case delegation.Ready:
		return nil
	case delegation.Blocked:
		return hint.Add(command.Unverified(errors.New("the keeper needs you")), remedyOf(out, dir, url))
	default:
		return &client.ConnectionError{Err: out.Poll.Failure}
	}
}

// status is the result of one round.
type status struct {
	State         delegation.State `json:"state"`
	Reason        string           `json:"reason,omitempty"`
	Fingerprint   string           `json:"fingerprint"`
	TransactionID synod.TxID       `json:"transaction_id"`
	Alerts        []monitor.Alert  `json:"alerts"`
}

func statusOf(out keeper.Outcome) status {
	known := out.Poll.Verified
	return status{State: out.State, Reason: out.Reason, Fingerprint: monitor.Fingerprint(known), TransactionID: known.Root.TxID, Alerts: out.Alerts}
}

func (s status) line() string {
	holds := fmt.Sprintf("it has verified service %s up to transaction %s", command.ShortID(s.Fingerprint), s.TransactionID)
	return fmt.Sprintf("the keeper is %s: %s", s.State, cmp.Or(s.Reason, holds))
}

func (s status) text() string {
	text := s.line()
	for _, a := range s.Alerts {
		text += "\n" + a.String()
	}
	return text
}
