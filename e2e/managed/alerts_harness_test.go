//go:build e2e

package managed

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/alerts"
	"synod/internal/managed/history"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/telemetry"
)

// watched is the network net1 under both evaluators of the alert rules, a real Prometheus and the server's own.
// Only the rules' waiting times are removed. Prometheus also scrapes the nodes directly, as the network bank.
type watched struct {
	*world
	nodes []model.NodeStatus
	api   *httptest.Server
	query func(expression, label string) []string
	own   *alerts.Alerts
	ahead time.Duration // of the clock of own
	fired []string      // the rules that fire has seen
}

// watch creates net1, and returns when Prometheus has its metrics.
func (w *world) watch(d model.Desired, exporter *telemetry.Exporter) *watched {
	w.t.Helper()
	w.succeed(put(w.t, w.store, "net1", model.KindCreate, d), 2*time.Minute)
	token := model.NewGUID()
	x := &watched{world: w, nodes: w.whole("net1", d.NodeCount, time.Minute), api: w.serveAPI(token, exporter), own: w.ownAlerts()}
	var targets []string
	for _, n := range x.nodes {
		targets = append(targets, strconv.Quote(n.Address))
	}
	x.query = w.startPrometheus(map[string]string{
		"prometheus.yml": documentedConfiguration(w.t, "127.0.0.1:8400", x.api.Listener.Addr().String(),
			`"10.0.0.1:8000", "10.0.0.2:8000", "10.0.0.3:8000"`, strings.Join(targets, ", ")),
		"synod-rules.yml": regexp.MustCompile(`for: \d+s`).ReplaceAllString(telemetry.Alerts, "for: 0s"),
		"managed/token":   token + "\n", "managed/ca.pem": certificateOf(x.api), "service_cert.pem": w.network("net1").Status.ServiceCertificate,
	})
	x.await(`synod_node_up == 1`, "network", "bank", "net1")
	return x
}

// inBackground runs a part of the server until the test ends.
func (w *world) inBackground(run func(context.Context) error) {
	ended := make(chan error, 1)
	go func() { ended <- run(w.t.Context()) }()
	w.t.Cleanup(func() { testkit.NoError(w.t, <-ended) })
}

// ownAlerts returns the server's evaluator, with a recorder that measures the nodes.
func (w *world) ownAlerts() *alerts.Alerts {
	log := slog.New(slog.NewTextHandler(w.log, nil))
	measurements, err := history.Open(filepath.Join(w.dir, "metrics"), log)
	testkit.NoError(w.t, err)
	recorder := &history.Recorder{Store: measurements, Log: log, Networks: func(ctx context.Context) ([]model.Network, error) {
		return w.store.Networks(ctx, model.Filter{})
	}}
	w.inBackground(recorder.Run)
	own, err := alerts.New(w.t.Context(), alerts.Options{
		Document: w.store.Document("alerts"), Log: log, Notify: func(notify.Notification) error { return nil },
		Latest: func(n model.Network, _ time.Time) (model.Measurements, error) {
			return measurements.Latest(n, time.Now())
		},
	})
	testkit.NoError(w.t, err)
	for _, r := range telemetry.Rules {
		if serverEvaluates(r.Name) {
			testkit.NoError(w.t, own.Set(alerts.Setting{Rule: r.Name, Above: r.Above}))
		}
	}
	return own
}

func serverEvaluates(rule string) bool {
	return slices.ContainsFunc(telemetry.Rules, func(r telemetry.Rule) bool { return r.Name == rule && (r.Condition != "" || r.Measure != "") })
}

// poll is like eventually, but asks less often: each query costs Prometheus the CPU time that the nodes need.
func (x *watched) poll(what string, ok func() bool, state func() any) {
	x.t.Helper()
	var asked time.Time
	x.eventually(2*time.Minute, what, func() bool {
		if time.Since(asked) < 250*time.Millisecond {
			return false
		}
		asked = time.Now()
		return ok()
	}, state)
}

// await waits until the result of an expression has exactly these values of a label.
func (x *watched) await(expression, label string, want ...string) {
	x.t.Helper()
	x.poll(expression, func() bool { return slices.Equal(x.query(expression, label), want) }, func() any {
		return fmt.Sprintf("got %s %q, want %q; conditions: %+v", label, x.query(expression, label), want, x.network("net1").Status.Conditions)
	})
}

// awaitOwn waits until the server's own alert of a rule is active, or is not.
func (x *watched) awaitOwn(rule string, want bool) {
	x.t.Helper()
	if !serverEvaluates(rule) {
		return
	}
	x.poll(fmt.Sprintf("the server's alert %s is active: %t", rule, want), func() bool {
		x.ahead += time.Minute // an alert ends when its rule has not held for so long
		now := x.now().Add(x.ahead)
		x.own.Check(x.t.Context(), []model.Network{x.network("net1")}, now)
		active := x.own.View(now, func(string) bool { return true }).Active
		return slices.ContainsFunc(active, func(a alerts.Alert) bool { return a.Rule == rule }) == want
	}, func() any { return x.network("net1").Status.Conditions })
}

// firing selects the alerts of a rule that come from the server's metrics.
func firing(rule string) string {
	return fmt.Sprintf(`ALERTS{alertname=%q,alertstate="firing",network!="bank",severity=~"warning|critical"}`, rule)
}

// fire waits until both evaluators have the alerts.
func (x *watched) fire(rules ...string) {
	x.t.Helper()
	for _, rule := range rules {
		x.await(firing(rule), "alertname", rule)
		x.awaitOwn(rule, true)
	}
	x.fired = append(x.fired, rules...)
}

// quiet waits until neither evaluator has the alerts.
func (x *watched) quiet(rules ...string) {
	x.t.Helper()
	for _, rule := range rules {
		x.await(firing(rule), "alertname")
		x.awaitOwn(rule, false)
	}
}

// turn checks that a fault fires alerts that were quiet before it.
func (x *watched) turn(fault func(), rules ...string) {
	x.t.Helper()
	x.quiet(rules...)
	fault()
	x.fire(rules...)
}
