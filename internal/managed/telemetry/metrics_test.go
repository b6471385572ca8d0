package telemetry

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/pem"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
	names "github.com/prometheus/common/model"

	"synod/internal/managed/model"
	"synod/internal/node/series"
)

// responsesOf020 has the responses of a node of release 0.2.0, by path.
var responsesOf020 = map[string]string{
	"/node/metrics": `{"sessions":{"active":1,"peak":2,"interfaces":{"a \"b\" \\ \n\té":{"active":1,"errors":{"parsing":3}}}},"synod":{
		"client_memory":1,"client_memory_max":1,"refused_for_memory":1,"disk_queue":1,"disk_queue_max":1,"ledger_first_seqno":1,
		"fetched_ledger_files":1,"fetched_ledger_bytes":1,"signatures":1,"signing_us":1,"reader":false,"cut_off":false,"allowed_to_join":true,
		"missing_revocation_lists":0,"certificates":{"service_not_after":"2001-09-09T01:46:40Z"},"peers":{},"refused_peers":1,
		"submission_queue":1,"submission_queue_max":1,"uncommitted":1,"waiting_for_commit":1,"committed_seqno":1,"app_checksum":1,
		"requests":{"succeeded":2,"rejected":0,"refused":0,"failed":1,"latency":[0,0,0,0,0,0,0,0,2,0,1]},
		"process":{"cpu_seconds":1,"memory_bytes":1,"ledger_bytes":1,"disk_free_bytes":1,"disk_size_bytes":1}}}`,
	"/node/consensus":  `{"details":{"current_view":2,"leadership_state":"Leader","primary_id":"n"}}`,
	"/node/js_metrics": `{"bytecode_size":1,"bytecode_used":true,"max_cached_interpreters":1,"max_execution_time":1,"max_heap_size":1,"max_stack_size":1}`,
}

// exposed returns the text that Prometheus gets of a collector.
func exposed(t *testing.T, collect Collector) string {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(collect)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for _, f := range families {
		if _, err := expfmt.MetricFamilyToText(&b, f); err != nil {
			t.Fatal(err)
		}
	}
	return b.String()
}

// networkWith returns a network with one node, which has the given responses.
func networkWith(t *testing.T, name string, responses map[string]string) model.Network {
	t.Helper()
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if responses[r.URL.Path] == "" {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = io.WriteString(w, responses[r.URL.Path])
	}))
	t.Cleanup(node.Close)
	return model.Network{ID: model.NetworkID{Name: name}, Status: model.Status{
		ServiceCertificate: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})),
		Nodes:              []model.NodeStatus{{Address: node.Listener.Addr().String()}},
	}}
}

func scraped(ctx context.Context, t *testing.T, networks ...model.Network) string {
	t.Helper()
	return exposed(t, func(to chan<- prometheus.Metric) { NewScraper(nil).Collect(ctx, to, networks) })
}

func wantLines(t *testing.T, text string, starts ...string) {
	t.Helper()
	for _, start := range starts {
		if !strings.Contains(text, "\n"+start) {
			t.Errorf("want a line that begins with %q, got:\n%s", start, text)
		}
	}
}

func TestMetricsOfRelease020Stay(t *testing.T) {
	text := scraped(t.Context(), t, networkWith(t, "bank", responsesOf020))
	for name := range strings.FieldsSeq(`node_up node_sessions node_sessions_peak node_client_memory node_client_memory_max node_refused_for_memory
		node_disk_queue node_disk_queue_max node_ledger_first_seqno node_fetched_ledger_files node_fetched_ledger_bytes node_signatures_total
		node_reader node_cut_off node_allowed_to_join node_missing_revocation_lists node_refused_peers_total node_submission_queue
		node_submission_queue_max node_uncommitted node_waiting_for_commit node_committed_seqno node_app_checksum node_cpu_seconds_total
		node_memory_bytes node_ledger_bytes node_disk_free_bytes node_disk_size_bytes node_view node_primary
		js_bytecode_size js_max_cached_interpreters js_max_execution_time js_max_heap_size js_max_stack_size`) {
		wantLines(t, text, "synod_"+name+`{network="bank",node="0"} `)
	}
	wantLines(t, text, "# TYPE synod_node_request_seconds histogram", "# TYPE synod_node_requests_total counter", "synod_node_session_errors_total{interface=",
		`synod_node_requests_total{network="bank",node="0",result="failed"} 1`, `synod_node_request_seconds_bucket{network="bank",node="0",le="0.4"} 2`,
		`synod_node_request_seconds_bucket{network="bank",node="0",le="+Inf"} 3`, `synod_node_request_seconds_count{network="bank",node="0"} 3`)
}

func TestSigningTimeIsAlsoInSeconds(t *testing.T) {
	text := scraped(t.Context(), t, networkWith(t, "bank", responsesOf020))
	wantLines(t, text, "# TYPE synod_node_signing_seconds_total counter", `synod_node_signing_seconds_total{network="bank",node="0"} 1e-06`)
}

func TestOnlyNodesThatShouldRunAreDown(t *testing.T) {
	paused, retired := networkWith(t, "paused", nil), networkWith(t, "retired", nil)
	paused.Status.RunningState, retired.Status.Nodes[0].Role = model.RunningPaused, model.RoleRetired
	odd := networkWith(t, "odd", map[string]string{"/node/metrics": `{"sessions":[],"synod":{"requests":{"latency":[1]},"reader":"x"}}`, "/node/consensus": "7"})
	text := scraped(t.Context(), t, paused, retired, odd, networkWith(t, "down", nil))
	wantLines(t, text, `synod_node_up{network="down",node="0"} 0`, `synod_node_up{network="odd",node="0"} 1`, "synod_unread_nodes 0")
	if got := strings.Count(text, "\nsynod_node_"); got != 2 {
		t.Errorf("got %d samples of nodes, want 2:\n%s", got, text)
	}

	late, cancel := context.WithCancel(t.Context())
	cancel()
	if text = scraped(late, t, odd); !strings.Contains(text, "\nsynod_unread_nodes 1\n") || strings.Contains(text, "synod_node_up") {
		t.Errorf("want a node that was not asked to be unread and not down, got:\n%s", text)
	}
}

// A node writes the text format without a library.
func TestPrometheusParsesTheTextOfNodes(t *testing.T) {
	var a series.Answers
	for path, into := range map[string]*any{"/node/metrics": &a.Metrics, "/node/consensus": &a.Consensus, "/node/js_metrics": &a.JS} {
		if err := json.Unmarshal([]byte(responsesOf020[path]), into); err != nil {
			t.Fatal(err)
		}
	}
	parser := expfmt.NewTextParser(names.LegacyValidation)
	got, err := parser.TextToMetricFamilies(bytes.NewReader(series.Text(a.Samples())))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range a.Samples() {
		if f := got[s.Name]; f.GetHelp() != s.Help || s.Help == "" {
			t.Fatalf("got %v, want %s with the help %q", f, s.Name, s.Help)
		}
	}
	if h := got["synod_node_request_seconds"].GetMetric()[0].GetHistogram(); h.GetSampleCount() != 3 || math.Abs(h.GetSampleSum()-2.5) > 1e-9 || len(h.GetBucket()) != LatencyBuckets {
		t.Errorf("got %v, want a histogram of 3 responses in 2.5 s", h)
	}
	if m := got["synod_node_session_errors_total"].GetMetric()[0]; m.GetLabel()[0].GetValue() != "a \"b\" \\ \n\té" || m.GetCounter().GetValue() != 3 {
		t.Errorf("got %v, want a counter of 3 with the interface's name", m)
	}
	if m := got["synod_node_service_certificate_expiry_timestamp_seconds"].GetMetric()[0]; m.GetGauge().GetValue() != 1e9 {
		t.Errorf("got %v, want a gauge of 1e9", m)
	}
}

func TestNetworksOfTwoNamespacesStayApart(t *testing.T) {
	labels := func(id model.NetworkID) prometheus.Labels {
		return prometheus.Labels{"namespace": id.Group, "network": id.Name}
	}
	wantLines(t, exposed(t, func(to chan<- prometheus.Metric) {
		for _, group := range []string{"a", "b"} {
			CollectNetwork(to, labels, model.Network{ID: model.NetworkID{Group: group, Name: "bank"}}, time.Now())
		}
	}), `synod_network_nodes_wanted{namespace="a",network="bank"}`, `synod_network_nodes_wanted{namespace="b",network="bank"}`)
	for _, by := range regexp.MustCompile(`\bby \([^)]*\)`).FindAllString(Alerts, -1) {
		if !strings.Contains(by, "namespace, network") {
			t.Errorf("a rule groups %s, want by namespace and network", by)
		}
	}
}

func TestConditionsOfDisksHaveRules(t *testing.T) {
	for _, kind := range []string{model.ConditionDisksKept, model.ConditionDisksDurable} {
		if want := `synod_network_condition_severity{type="` + kind + `"} > 1`; !strings.Contains(Alerts, want) {
			t.Errorf("got no rule with %s, want one", want)
		}
	}
}
