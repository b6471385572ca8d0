package monitorcmd

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/cli/command"
	"synod/internal/member/monitor"
	"synod/internal/node/series"
)

// Loop repeats the poll of a monitor or a keeper, and passes its alerts on.
type Loop struct {
	Env              *command.Env
	Printer          *command.Printer
	Dir              monitor.Directory
	URLs             []string      // of nodes
	Timeout          time.Duration // for a check of the margin, and for the webhook's last deliveries
	Once             bool          // the caller then prints the alerts
	Metrics, Webhook string        // see AddAlertFlags

	newest atomic.Pointer[Round] // nobody changes it any more
	margin atomic.Pointer[monitor.MarginReport]
	hook   *alertQueue // nil without one
}

// Round is the result of a poll.
type Round struct {
	monitor.Outcome
	Samples []series.Sample // further metrics
	Pause   time.Duration   // until the next poll
	End     error           // ends the loop, after the alerts are passed on
}

// Run polls once, or until ctx ends, which is no error.
func (l *Loop) Run(ctx context.Context, poll func(context.Context) (Round, error)) (err error) {
	l.hook, err = openWebhook(ctx, l.Env, l.Webhook, l.Dir)
	if err != nil {
		return err
	}
	defer l.hook.drain(ctx, l.Timeout)
	if !l.Once {
		return l.runUntilStopped(ctx, poll)
	}
	round, err := poll(ctx)
	if err != nil {
		return err
	}
	l.reportNotes(monitor.Outcome{}, round.Outcome)
	err = l.hook.send(round.Outcome)
	l.newest.Store(&round)
	l.watchMargin(ctx)
	return err
}

func (l *Loop) runUntilStopped(ctx context.Context, poll func(context.Context) (Round, error)) error {
	var helpers sync.WaitGroup
	defer helpers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := l.serveMetrics(ctx, &helpers); err != nil {
		return err
	}
	// Goroutine: delivers until ctx ends. runUntilStopped waits.
	helpers.Go(func() { l.hook.run(ctx) })
	var last monitor.Outcome
	for {
		round, err := poll(ctx)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the user has ended it
		}
		if err != nil {
			return err
		}
		l.newest.Store(&round)
		_ = l.hook.send(round.Outcome) //nolint:errcheck // on a full disk, the notifier warns, delivers, and saves its queue later
		err = l.report(last, round.Outcome)
		if err != nil {
			return err
		}
		if round.End != nil {
			return round.End
		}
		if last.State == nil {
			// Goroutine: ends with ctx. runUntilStopped waits.
			helpers.Go(func() { l.watchMargin(ctx) })
		}
		last = round.Outcome
		if ctxtime.Sleep(ctx, round.Pause) != nil {
			return nil //nolint:nilerr // the user has ended it
		}
	}
}

// reportNotes prints what the monitor has followed, and new warnings about the policy.
func (l *Loop) reportNotes(last, o monitor.Outcome) {
	if o.Succession != "" {
		_, _ = fmt.Fprintf(l.Env.Stderr, "note: %s\n", o.Succession)
	}
	for _, notice := range o.Notices {
		_, _ = fmt.Fprintf(l.Env.Stderr, "note: %s\n", notice.Text)
	}
	for _, warning := range o.Warnings {
		if !slices.Contains(last.Warnings, warning) {
			command.Warn(l.Env, "%s", warning)
		}
	}
}

// report prints what is new since the last poll. Standard output has only alerts.
func (l *Loop) report(last, o monitor.Outcome) error {
	l.reportNotes(last, o)
	switch first := last.State == nil; {
	case o.Failure != nil && (first || last.Failure == nil):
		command.Warn(l.Env, "%s", o.Failure)
	case o.Failure == nil && (first || last.Failure != nil):
		_, _ = fmt.Fprintf(l.Env.Stderr, "watching service %s from transaction %s\n", monitor.Fingerprint(o.Verified), o.Verified.Root.TxID)
	}
	for _, a := range o.Alerts {
		var err error
		switch {
		case last.State != nil && hasAlert(last.Alerts, a):
		case l.Printer.WantsJSON():
			err = l.Printer.JSONLine(a)
		default:
			_, err = fmt.Fprintln(l.Printer.Out, a)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func hasAlert(all []monitor.Alert, a monitor.Alert) bool {
	return slices.ContainsFunc(all, func(other monitor.Alert) bool { return other.ID == a.ID })
}
