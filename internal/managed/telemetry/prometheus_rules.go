package telemetry

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"synod/internal/managed/model"
)

// Alerts has the rules for Prometheus, as YAML. On Kubernetes, a network's name is unique only in its
// namespace, so no rule may add up the metrics of two namespaces.
var Alerts = alertsYAML()

func alertsYAML() string {
	var b strings.Builder
	b.WriteString(`# Alert rules for Prometheus. They use the metrics of a managed service or of the Kubernetes operator
# (GET /metrics), or of nodes (GET /node/metrics/prometheus). See docs/operate/monitoring.md. The server sets the
# severity of a condition: 2 is a warning, 3 an error. The lines with ALERTS keep an alert firing while its
# measurement is missing.
groups:
  - name: synod
    rules:
`)
	text := strings.NewReplacer("{network}", "{{ $labels.network }}", "{node}", "{{ $labels.node }}")
	for _, r := range Rules {
		expr := cmp.Or(strings.ReplaceAll(r.Expr, "{limit}", fmt.Sprint(r.Above)), fmt.Sprintf("synod_network_condition_severity{type=%q} > 1", r.Condition))
		severity := `'{{ if or (gt $value 2.0) (eq $labels.severity "critical") }}critical{{ else }}warning{{ end }}'`
		if r.Severity != "" {
			severity = map[string]string{model.SeverityWarning: "warning", model.SeverityError: "critical"}[r.Severity]
		}
		fmt.Fprintf(&b, "      - alert: %s\n        expr: %s\n", r.Name, expr)
		if r.Name != metricsMissing {
			b.WriteString(whileUnmeasured(r.Name))
		}
		if r.For > 0 {
			fmt.Fprintf(&b, "        for: %ds\n", int(r.For/time.Second))
		}
		fmt.Fprintf(&b, "        labels: {severity: %s}\n        annotations:\n          summary: %q\n          description: %q\n", severity, text.Replace(r.Title), text.Replace(r.Advice))
	}
	return b.String()
}

const (
	// metricsMissing is the rule that is about the scrapes themselves.
	metricsMissing = "SynodMetricsMissing"
	// serverDown selects the servers and operators whose job has no target that responds. The user names
	// the operator's job, and its target disappears with its pod, so only its earlier metrics identify it.
	serverDown = `(up{job="synod"} or last_over_time(synod_unread_nodes[1d])) unless on (job) up == 1`
	// nodeUp is 1 or 0 for each node, whether a server or Prometheus asks it.
	nodeUp = `(synod_node_up or up{job="synod-nodes"})`
	// unmeasured selects unknown conditions, nodes that do not respond, and networks in which none does.
	unmeasured = `synod_network_condition == -1 or ` + nodeUp + ` == 0 or max by (namespace, network) ` + nodeUp + ` == 0`
)

// whileUnmeasured returns further lines for the expression of a rule. Prometheus resolves an alert as soon as
// its metric is missing, so a node that stops responding would look repaired. With these lines, the alert ends
// only if a measurement says so, or if the node or the network is removed.
func whileUnmeasured(rule string) string {
	const (
		subject = "on (namespace, network, node, type)"
		line    = "          or " + subject + " (max without (alertstate) (ALERTS{alertname=%q, alertstate=\"firing\"})\n            %s)\n"
	)
	return fmt.Sprintf(line, rule, "and "+subject+" ("+unmeasured+")") +
		fmt.Sprintf(line, rule, "unless on (namespace, network) (synod_network_info or synod_node_up) and on () ("+serverDown+")")
}
