package telemetry

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"synod/internal/lab/refpage"
)

const metricsIntro = "# Metrics\n\n" +
	"Synod's Prometheus metrics and alert rules. [Monitoring](../operate/monitoring.md#prometheus) shows how to scrape them.\n" +
	"Made from the code by `make tidy`: change the code, not this page.\n\n" +
	"A *gauge* is a current value. A *counter* grows until its process restarts, so query it with `rate` or `increase`. A *histogram* has\n" +
	"the series `_bucket`, `_sum` and `_count`. Timestamps are seconds since 1970.\n"

// metricSections sort the metrics by what follows "synod_" in their names.
var metricSections = []struct{ title, names, intro string }{
	{"Nodes", "node_|js_", "Each node serves these at `/node/metrics/prometheus`. The server and the Kubernetes operator report them for their nodes too, and add the\n" +
		"labels `network` and `node`. The label `result` is `succeeded` (status below 400), `refused` (429, 503 and 504: the client should retry),\n" +
		"`rejected` (other 4xx) or `failed` (other 5xx)."},
	{"Ledgers", "ledger_", "Each node of `synod-ledger` serves these to the ledger's users at [`/app/metrics`](../ledger/import.md#notice-refused-batches)."},
	{"Managed networks", "network_|unread_", "The server and the Kubernetes operator serve these at `/metrics`. Each `synod_network_` metric also has the label `network`.\n" +
		"The label `type` names a [condition](managed-networks.md#conditions). Only the server sets the label `running`."},
	{"The server", "server_|log_export_", "`synod server` serves these at `/metrics`. Those of the [log export](server.md#export-log-lines) exist only if it is configured."},
	{"The Kubernetes operator", "operations$", "`synod-operator` serves this at [`/metrics`](kubernetes.md#metrics). It also adds the label `namespace` to the metrics of networks and nodes."},
	{"The monitor", "monitor_|keeper_", "A member's [monitor](../govern/trust-file.md#monitor-the-service) or [keeper](../operate/after-reboot.md#set-up-a-keeper) serves these at the address of its option `--metrics`."},
}

// metricLabels has the labels that the code passes as arguments. Those of nodes come from their paths.
var metricLabels = map[string]string{
	"synod_keeper_state":                   "state",
	"synod_log_export_dropped_lines_total": "network",
	"synod_log_export_failing":             "network",
	"synod_log_export_lines_total":         "network",
	"synod_monitor_alerts":                 "kind",
	"synod_network_condition":              "type",
	"synod_network_condition_severity":     "type",
	"synod_network_info":                   "release running state",
	"synod_network_nodes":                  "health",
	"synod_operations":                     "kind state",
	"synod_server_requests_total":          "code",
}

// metricDeclaration matches a metric's name, its path in a node's response if it has one, and its help text.
var metricDeclaration = regexp.MustCompile(`"(synod_\w+)",\s+(?:"([^" ]+)",\s+)?(?:Help:\s+)?"([^"\n]+ [^"\n]+)"`)

// TestMetricsHaveConventionalNames applies the rules of promtool check metrics.
func TestMetricsHaveConventionalNames(t *testing.T) {
	var text strings.Builder
	for name, row := range declaredMetrics(t) {
		kind, help := row[1], row[3]
		sample := name
		if kind == "histogram" {
			sample += "_count"
		}
		fmt.Fprintf(&text, "# HELP %s %q\n# TYPE %s %s\n%s 1\n", name, help, name, kind, sample)
	}
	problems, err := promlint.New(strings.NewReader(text.String())).Lint()
	if err != nil || len(problems) != 0 {
		t.Errorf("got %v, %v, want no problems", problems, err)
	}
}

// TestReferenceListsEveryMetric keeps docs/reference/metrics.md equal to the metrics and alert rules.
func TestReferenceListsEveryMetric(t *testing.T) {
	rows := declaredMetrics(t)
	for name := range metricLabels {
		if rows[name] == nil {
			t.Errorf("metricLabels has %s, which the code does not declare", name)
		}
	}
	var b strings.Builder
	b.WriteString(metricsIntro)
	for _, section := range metricSections {
		b.WriteString("\n## " + section.title + "\n\n" + section.intro + "\n\n")
		refpage.Head(&b, "Metric", "Type", "Labels", "Meaning")
		belongs := regexp.MustCompile("^synod_(" + section.names + ")")
		for _, name := range slices.Sorted(maps.Keys(rows)) {
			if belongs.MatchString(name) {
				refpage.Row(&b, rows[name]...)
				delete(rows, name)
			}
		}
	}
	for name := range rows {
		t.Errorf("%s belongs to none of metricSections", name)
	}
	b.WriteString("\n## Alert rules\n\n`synod server alerts` prints these rules with their expressions. [Alerts](../operate/monitoring.md#rules) has the thresholds and durations of those that the server evaluates itself.\n\n")
	refpage.Head(&b, "Alert", "Severity", "Meaning", "What to do")
	names := strings.NewReplacer("{network}", "NETWORK", "{node}", "NODE")
	for _, r := range Rules {
		severity := cmp.Or(r.Severity, "that of "+refpage.Code(r.Condition))
		refpage.Row(&b, refpage.Code(r.Name), severity, refpage.Text(names.Replace(r.Title)), refpage.Text(names.Replace(r.Advice)))
	}
	refpage.Keep(t, "metrics.md", b.String())
}

// declaredMetrics returns the row of each metric, by name. It reads the source, because a scrape shows
// many metrics only in certain states, and the Kubernetes operator is a module that this one cannot import.
func declaredMetrics(t *testing.T) map[string][]string {
	t.Helper()
	repository, rows := os.DirFS("../../.."), map[string][]string{}
	for _, dir := range []string{"internal", "operator"} {
		err := fs.WalkDir(repository, dir, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(repository, file)
			for _, m := range metricDeclaration.FindAllStringSubmatch(string(source), -1) {
				rows[m[1]] = metricRow(m[1], m[2], m[3])
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return rows
}

var labelInPath = regexp.MustCompile(`\{(\w+)`)

func metricRow(name, path, help string) []string {
	kind := "gauge"
	switch {
	case strings.HasSuffix(name, "_total"):
		kind = "counter"
	case strings.HasSuffix(name, "_request_seconds"):
		kind = "histogram"
	}
	var labels []string
	for label := range strings.FieldsSeq(metricLabels[name]) {
		labels = append(labels, refpage.Code(label))
	}
	for _, m := range labelInPath.FindAllStringSubmatch(path, -1) {
		labels = append(labels, refpage.Code(m[1]))
	}
	return []string{refpage.Code(name), kind, strings.Join(labels, ", "), refpage.Text(help)}
}
