package monitorcmd

import (
	"context"
	"fmt"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/cli/command"
	"synod/internal/managed/notify"
	"synod/internal/member/monitor"
	"synod/internal/node/series"
	"synod/internal/trust"
)

// watchMargin checks the margin, and asks its primary for credentials that end, once or until ctx ends.
// It needs a first round. It returns no error, because nothing about the margin may end a keeper, or change an exit code.
func (l *Loop) watchMargin(ctx context.Context) {
	ctx = trust.WithRoots(ctx, l.Env.Roots)
	margin, err := monitor.OpenMargin(ctx, l.Dir, l.URLs)
	l.warnOfMargin(err)
	defer margin.Close()
	var unsaved error
	var ends endingWatch
	for ctx.Err() == nil {
		round := l.newest.Load()
		next := time.Now().Add(max(round.Pause, monitor.MarginEvery))
		limited, cancel := context.WithTimeout(ctx, l.Timeout)
		report := margin.Check(limited, round.Verified.ServiceCertificate)
		cancel()
		if ctx.Err() != nil {
			return
		}
		l.reportMargin(round.Verified, report)
		err = margin.Save()
		if unsaved == nil {
			l.warnOfMargin(err)
		}
		unsaved = err
		l.checkEnding(ctx, &ends, round.Verified, margin.Primary())
		if l.Once {
			return
		}
		_ = ctxtime.Sleep(ctx, time.Until(next)) //nolint:errcheck // the loop looks at ctx
	}
}

func (l *Loop) warnOfMargin(err error) {
	if err != nil {
		command.Warn(l.Env, "an alert about missing nodes may be repeated, or its end may not be reported: %s", err)
	}
}

// reportMargin prints to standard error. Scripts take each line of standard output for an alert to accept.
func (l *Loop) reportMargin(service *client.State, report monitor.MarginReport) {
	last := l.margin.Swap(&report)
	for _, a := range report.Ended {
		_, _ = fmt.Fprintf(l.Env.Stderr, "ended: %s\n", a)
		l.hook.sendWarning(service, a, notify.Ended)
	}
	for _, a := range report.Alerts {
		if last == nil || !hasAlert(last.Alerts, a) {
			command.Warn(l.Env, "%s", a)
			l.hook.sendWarning(service, a, notify.Began)
		}
	}
}

// marginSamples leaves out what is not known. report is nil before the first check.
func marginSamples(report *monitor.MarginReport) []series.Sample {
	if report == nil {
		return nil
	}
	all := []series.Sample{{Name: "synod_monitor_margin_alerts", Help: "Alerts about missing nodes, which end by themselves.", Value: float64(len(report.Alerts))}}
	if report.Margin == nil {
		return all
	}
	return append(all, series.Sample{
		Name: "synod_monitor_margin", Help: "Voters that the service can still lose. Absent while the primary cannot be asked.", Value: float64(*report.Margin),
	})
}
