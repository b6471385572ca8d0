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
		if err := p.Table(r, []string{"", "last", "mean", "highest"}, metricRows(r.Network)); err != nil {
			return err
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
		{"available", m.Available, share},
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
		last, highest, sum, known := math.NaN(), math.NaN(), 0.0, 0
		for _, v := range one.values {
			if math.IsNaN(v) {
				continue
			}
			last, sum, known = v, sum+v, known+1
			if math.IsNaN(highest) || v > highest {
				highest = v
			}
		}
		row := []string{one.name, "-", "-", "-"}
		if known > 0 {
			row = []string{one.name, one.text(last), one.text(sum / float64(known)), one.text(highest)}
		}
		rows = append(rows, row)
	}
	return rows
}
