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
# severity of a condition: 2 is a warning, 3 an error.
groups:
  - name: synod
    rules:
`)
	text := strings.NewReplacer("{network}", "{{ $labels.network }}", "{node}", "{{ $labels.node }}")
	for _, r := range Rules {
		expr := cmp.Or(strings.ReplaceAll(r.Expr, "{limit}", fmt.Sprint(r.Above)), fmt.Sprintf("synod_network_condition_severity{type=%q} > 1", r.Condition))
		severity := `'{{ if gt $value 2.0 }}critical{{ else }}warning{{ end }}'`
		if r.Severity != "" {
			severity = map[string]string{model.SeverityWarning: "warning", model.SeverityError: "critical"}[r.Severity]
		}
		fmt.Fprintf(&b, "      - alert: %s\n        expr: %s\n", r.Name, expr)
		if r.For > 0 {
			fmt.Fprintf(&b, "        for: %ds\n", int(r.For/time.Second))
		}
		fmt.Fprintf(&b, "        labels: {severity: %s}\n        annotations:\n          summary: %q\n          description: %q\n", severity, text.Replace(r.Title), text.Replace(r.Advice))
	}
	return b.String()
}
