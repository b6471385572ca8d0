package managedcmd

import (
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/managed/armclient"
	"synod/internal/managed/model"
)

func newNetworkMetrics(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "metrics [NAME]",
		Short: "Show the recorded metrics of a network",
		Long: `Shows requests, errors, latency, writes and resources of a network, which the
server keeps for 30 days, and events that explain changes. With -o json, the
response has the series of the network and of each node: at most 600 values each,
null where nothing was recorded.`,
		Example: "  synod network metrics bank --range 24h\n  synod network metrics bank --range 7d -o json",
		Args:    command.Args(cobra.MaximumNArgs(1)),
	}
	p := command.NewPrinter(env, c)
	_, name := newNetworkControl(env, c)
	period := c.Flags().String("range", "1h", "how far back, for example 6h or 30d")
	c.RunE = func(cmd *cobra.Command, argv []string) error {
		back, err := parseDays(*period)
		if err != nil {
			return err
		}
		ctx, cl, path, done, err := name.dialAt(cmd, argv)
		if err != nil {
			return err
		}
		defer done()
		var r model.MetricRange
		query := queryOf("from", strconv.FormatInt(time.Now().Add(-back).Unix(), 10), "nodes", "true")
		if _, err := cl.Do(ctx, armclient.Call{Method: http.MethodGet, Path: path + "/metrics/history" + query}, &r); err != nil {
			return err
		}
		if p.WantsJSON() {
			return p.JSON(r)
		}
		if err := p.Table(r, []string{"", "last", "mean", "highest"}, append([][]string{availabilityRow(r)}, metricRows(r.Network)...)); err != nil {
			return err
		}
		if a := r.Availability; a != nil && a.UnknownSeconds > 0 {
			unknown := time.Duration(a.UnknownSeconds) * time.Second
			if _, err := fmt.Fprintf(p.Out, "Availability is unknown for %v: the server was off, or could not measure.\n", unknown); err != nil {
				return err
			}
		}
		for _, e := range r.Events {
			if _, err := fmt.Fprintf(p.Out, "%s  %s\n", e.At.Local().Format(time.DateTime), e.Text); err != nil {
				return err
			}
		}
		return nil
	}
	return c
}

// parseDays reads a duration, in which the unit d is allowed too.
func parseDays(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if days, ok := strings.CutSuffix(text, "d"); ok {
		var n int
		if n, err = strconv.Atoi(days); err == nil {
			d = time.Duration(n) * 24 * time.Hour
		}
	}
	if err != nil || d <= 0 || d > model.MetricsKept {
		return 0, hint.Add(fmt.Errorf("invalid range %q", text), "pass a time of at most 30 days, for example --range 24h or --range 7d")
	}
	return d, nil
}

// availabilityRow returns the row whose mean includes the time without measurements.
func availabilityRow(r model.MetricRange) []string {
	// Rounding down keeps a short outage from becoming 100 %.
	share := func(v float64) string { return fmt.Sprintf("%.2f %%", math.Floor(v*10000)/100) }
	row := metricRow("available", r.Network.Available, share)
	const mean = 2
	switch a := r.Availability; {
	case a == nil, math.IsNaN(a.Share()):
		row[mean] = "-"
	case a.UnknownSeconds > 0:
		row[mean] = share(a.Share()) + " or more"
	default:
		row[mean] = share(a.Share())
	}
	return row
}

func metricRows(m model.Measurements) [][]string {
	number := func(v float64) string { return strconv.FormatFloat(v, 'g', 3, 64) }
	bytes := func(v float64) string { return fmt.Sprintf("%.1f MiB", v/(1<<20)) }
	share := func(v float64) string { return fmt.Sprintf("%.2f %%", v*100) }
	var rows [][]string
	for _, one := range []struct {
		name   string
		values model.Series
		text   func(float64) string
	}{
		{"requests/s", m.Requests, number},
		{"rejected/s (4xx)", m.Rejected, number},
		{"refused/s (429, 503, 504)", m.Refused, number},
		{"failed/s (5xx)", m.Failed, number},
		{"latency p50, ms", m.Latency50, number},
		{"latency p99, ms", m.Latency99, number},
		{"writes/s", m.Writes, number},
		{"CPU cores", m.CPU, number},
		{"memory", m.Memory, bytes},
		{"ledger", m.Ledger, bytes},
		{"disk in use", m.DiskUsed, share},
	} {
		rows = append(rows, metricRow(one.name, one.values, one.text))
	}
	return rows
}

// metricRow returns the name, and the last, mean and highest value of a series. The last value must be
// recent: of the final step, or of the one before because the final step may not be measured yet.
func metricRow(name string, values model.Series, text func(float64) string) []string {
	last, highest, sum, known := "-", 0.0, 0.0, 0
	for i, v := range values {
		if math.IsNaN(v) {
			continue
		}
		highest, sum, known = max(highest, v), sum+v, known+1
		if i >= len(values)-2 {
			last = text(v)
		}
	}
	if known == 0 {
		return []string{name, "-", "-", "-"}
	}
	return []string{name, last, text(sum / float64(known)), text(highest)}
}
