package node_test

import (
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
)

// TestPrometheusHasEachFigure: a number that /node/metrics gains needs a name in package series.
// TestAlertRulesFireOnlyOnFaults in e2e/managed reads the text with Prometheus itself.
func TestPrometheusHasEachFigure(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	text := s.responses(s.primary(), 200, "/node/metrics/prometheus")
	want := []string{
		"synod_node_up 1", "synod_node_primary 1", "synod_node_has_primary 1", "synod_node_view ", "synod_node_sessions ", "synod_js_max_heap_size ",
		`synod_node_requests_total{result="failed"} 0`, "# TYPE synod_node_request_seconds histogram",
		"synod_node_time_seconds ", "synod_node_certificate_expiry_timestamp_seconds ", "synod_node_service_certificate_expiry_timestamp_seconds ",
	}
	own, _ := s.decoded(s.primary(), "/node/metrics")["synod"].(object)
	own["signing_seconds_total"] = own["signing_us"] // Prometheus wants seconds
	delete(own, "signing_us")
	process, _ := own["process"].(object)
	if len(process) == 0 {
		t.Fatalf("got %v, want figures of the process", own)
	}
	for _, figures := range []object{own, process} {
		for key, value := range figures {
			if _, nested := value.(object); !nested {
				want = append(want, "synod_node_"+key)
			}
		}
	}
	for _, line := range want {
		if !strings.Contains(text, "\n"+line) {
			t.Errorf("want a line that begins with %q, got:\n%s", line, text)
		}
	}
}
