//go:build e2e

package managed

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

// TestAlertRulesFireOnlyOnFaults: a real Prometheus scrapes the API and a node as docs/operate/monitoring.md says, with the rules
// that synod prints. Each rule fires for a network with all faults, and none for one without.
//
// The nodes of these two networks repeat the responses of a real node, with other figures.
// TestRealFaultsFireEachAlert has the real faults.
func TestAlertRulesFireOnlyOnFaults(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.succeed(put(t, w.store, "real", model.KindCreate, desired(1, newMember(t, false))), time.Minute)
	address := w.whole("real", 1, time.Minute)[0].Address
	certificate := w.network("real").Status.ServiceCertificate
	w.stop() // it would correct the statuses
	w.store = w.openStore()
	t.Cleanup(func() { _ = w.store.Close() })

	down := httptest.NewServer(http.NotFoundHandler()) // it knows no TLS
	t.Cleanup(down.Close)
	dead := down.Listener.Addr().String()
	responses := readNode(t, address, certificate)
	for _, name := range []string{"well", "ill"} {
		node := httptest.NewTLSServer(repeatNode(t, responses, name == "ill"))
		t.Cleanup(node.Close)
		status := model.Status{
			ProvisioningState: model.StateSucceeded, RunningState: model.RunningActive, ServiceCertificate: certificateOf(node),
			Nodes: []model.NodeStatus{{Address: node.Listener.Addr().String()}}, Conditions: conditionsOfRules(name == "ill"),
		}
		if name == "ill" {
			status.Nodes = append(status.Nodes, model.NodeStatus{Ordinal: 1, Address: dead})
		}
		put(t, w.store, name, model.KindCreate, desired(1))
		testkit.NoError(t, w.store.PutStatus(t.Context(), id(name), status))
	}
	var logged atomic.Bool
	token := model.NewGUID()
	api := w.serveAPI(token, w.exportToRefuser(&logged))

	rules, err := exec.CommandContext(t.Context(), harness.Bin("synod"), "server", "alerts").Output() //nolint:gosec // the binary under test
	testkit.NoError(t, err)
	query := w.startPrometheus(map[string]string{
		"prometheus.yml": documentedConfiguration(t, "127.0.0.1:8400", api.Listener.Addr().String(),
			`"10.0.0.1:8000", "10.0.0.2:8000", "10.0.0.3:8000"`, fmt.Sprintf("%q, %q", address, dead)),
		"synod-rules.yml": regexp.MustCompile(`for: \d+s`).ReplaceAllString(string(rules), "for: 0s"),
		"managed/token":   token + "\n", "managed/ca.pem": certificateOf(api), "service_cert.pem": certificate,
	})
	await := func(expression, label string, want ...string) {
		t.Helper()
		slices.Sort(want)
		var got []string
		w.eventually(2*time.Minute, expression, func() bool {
			got = query(expression, label)
			return slices.Equal(got, want)
		}, func() any {
			return fmt.Sprintf("got %s %q, want %q; jobs that are up: %q", label, got, want, query("up == 1", "job"))
		})
	}

	await("synod_log_export_dropped_lines_total == 0", "network", "ill")
	logged.Store(true)
	var all []string
	for _, r := range telemetry.Rules {
		if r.Name != "SynodMetricsMissing" { // it is about no network
			all = append(all, r.Name)
		}
	}
	await(`ALERTS{alertstate="firing",network="ill",severity=~"warning|critical"}`, "alertname", all...)
	await(`ALERTS{network!="real",network!="bank"}`, "network", "ill")
	for _, r := range telemetry.Rules { // nodes without a managed service have no conditions
		if r.Condition == model.ConditionStoreFull || r.Condition == model.ConditionMemoryLow {
			await(strings.Replace(r.Expr, r.Condition, "None", 1), "network", "ill")
		}
	}
	await(`ALERTS{alertname="SynodNodeNotAllowed"} and on (network, node) synod_node_up`, "network", "ill")

	// The documentation calls the network of the nodes that are scraped directly bank.
	await(`ALERTS{alertname="SynodNodeDown",network="bank"}`, "node", dead)
	await(`synod_node_request_seconds_count{network="bank"}`, "node", address)
	const names = `{__name__=~"synod_(node|js)_.*",network="%s"}`
	await(`synod_node_primary{network="real"}`, "node", "0")
	w.eventually(time.Minute, "a node and the API have the same metrics", func() bool {
		direct := query(fmt.Sprintf(names, "bank"), "__name__")
		return len(direct) > 0 && slices.Equal(direct, query(fmt.Sprintf(names, "real"), "__name__"))
	}, func() any {
		return [][]string{query(fmt.Sprintf(names, "bank"), "__name__"), query(fmt.Sprintf(names, "real"), "__name__")}
	})
}

func certificateOf(s *httptest.Server) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
}

// conditionsOfRules returns the conditions that rules watch, each with the status that is a fault, or the other.
func conditionsOfRules(faults bool) (all []model.Condition) {
	for _, r := range telemetry.Rules {
		for _, status := range []string{"True", "False"} {
			c := model.Condition{Type: r.Condition, Status: status}
			if !faults && c.Type == model.ConditionAvailable {
				if status == "True" {
					continue
				}
				all = append(all, model.Condition{Type: c.Type, Status: status, Reason: model.ReasonOpening}) // no fault
			}
			if c.Rate(model.StateSucceeded); c.Type != "" && (c.Severity != model.SeverityOk) == faults {
				all = append(all, c)
			}
		}
	}
	return all
}

// readNode returns the responses of a node that metrics are made of, by path.
func readNode(t *testing.T, address, certificate string) map[string]json.RawMessage {
	t.Helper()
	c, err := client.Dial("https://"+address, client.WithServiceCertificate([]byte(certificate)))
	testkit.NoError(t, err)
	defer c.Close()
	responses := map[string]json.RawMessage{}
	for _, path := range []string{"/node/metrics", "/node/consensus", "/node/js_metrics"} {
		var response json.RawMessage
		_, err := c.Get(t.Context(), path, &response)
		testkit.NoError(t, err)
		responses[path] = response
	}
	return responses
}

// repeatNode responds as a busy node does, with or without all faults. It changes only figures that the responses have,
// and adds those of the measured image's clock and of Intel TDX.
func repeatNode(t *testing.T, responses map[string]json.RawMessage, faults bool) http.HandlerFunc {
	var requests atomic.Int64
	return func(w http.ResponseWriter, r *http.Request) {
		n := strconv.FormatInt(requests.Add(1), 10)
		figures := map[string]map[string]string{"/node/metrics": {
			"disk_size_bytes": "100", "disk_free_bytes": "50", "succeeded": n, "latency": "[" + n + ",0,0,0,0,0,0,0,0,0,0]",
			"missing_revocation_lists": `0,"tdx_warnings":0`,
			"time_seconds":             fmt.Sprintf(`%d,"synchronized":true,"offset_seconds":-0.002`, time.Now().Unix()),
		}}
		if faults {
			figures = map[string]map[string]string{"/node/consensus": {"current_view": n}, "/node/metrics": {
				"disk_size_bytes": "100", "disk_free_bytes": "5", "failed": n, "latency": "[0,0,0,0,0,0,0,0,0,0," + n + "]",
				"state_bytes": "100", "state_limit": "100", "allowed_to_join": "false", "missing_revocation_lists": `1,"tdx_warnings":1`, "ledger_damaged": "true",
				"time_seconds": fmt.Sprintf(`%d,"synchronized":false`, time.Now().Unix()-60),
			}}
		}
		text := string(responses[r.URL.Path])
		for key, value := range figures[r.URL.Path] {
			figure := regexp.MustCompile(`"` + key + `":(\[[^\]]*\]|\w+)`)
			if !figure.MatchString(text) {
				t.Errorf("got %s from a node, want the figure %s", text, key)
			}
			text = figure.ReplaceAllLiteralString(text, `"`+key+`":`+value)
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, text) //nolint:gosec // JSON of the test's own node
	}
}

// exportToRefuser exports the log of the network ill to a receiver that rejects it. The log is empty until logged is set.
func (w *world) exportToRefuser(logged *atomic.Bool) *telemetry.Exporter {
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) }))
	w.t.Cleanup(receiver.Close)
	e := &telemetry.Exporter{
		Endpoint: receiver.URL + "/v1/logs", State: filepath.Join(w.dir, "exported.json"), Log: slog.New(slog.NewTextHandler(w.log, nil)),
		Sources: func(context.Context) (map[string]map[int]string, error) {
			files := map[int]string{}
			if logged.Load() {
				files[0] = filepath.Join(w.dir, "networks", "real", "logs", "0.log")
			}
			return map[string]map[int]string{"ill": files}, nil
		},
	}
	ended := make(chan error, 1)
	go func() { ended <- e.Run(w.t.Context()) }()
	w.t.Cleanup(func() { testkit.NoError(w.t, <-ended) })
	return e
}

// serveAPI serves the management API for the networks of the store.
func (w *world) serveAPI(token string, exporter *telemetry.Exporter) *httptest.Server {
	w.t.Helper()
	auth, err := azure.NewAuth(azure.AuthConfig{Token: token, Now: time.Now})
	testkit.NoError(w.t, err)
	api, err := azure.NewServer(w.t.Context(), azure.Config{
		Store: w.store, Auth: auth, Now: time.Now, Log: slog.New(slog.NewTextHandler(w.log, nil)), Scraper: telemetry.NewScraper(nil), Exporter: exporter,
	})
	testkit.NoError(w.t, err)
	s := httptest.NewTLSServer(api)
	w.t.Cleanup(s.Close)
	return s
}

// documentedConfiguration returns the configurations of docs/operate/monitoring.md as one, with short intervals.
// The interval is also the time limit of a scrape.
// addresses are pairs of an address in the page, and the test's own.
func documentedConfiguration(t *testing.T, addresses ...string) string {
	t.Helper()
	page, err := os.ReadFile(testkit.Repo("docs/operate/monitoring.md"))
	testkit.NoError(t, err)
	found := regexp.MustCompile("(?s)```yaml\n(global: [^`]*?scrape_configs:\n)(.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(found) != 2 || found[0][1] != found[1][1] {
		t.Fatalf("got %q, want two configurations that differ only in their jobs", found)
	}
	text := found[0][1] + found[0][2] + found[1][2]
	for pair := range slices.Chunk(append(addresses, "scrape_interval: 15s", "scrape_interval: 2s, evaluation_interval: 1s"), 2) {
		if !strings.Contains(text, pair[0]) {
			t.Fatalf("got %s, want %s in it", text, pair[0])
		}
		text = strings.ReplaceAll(text, pair[0], pair[1])
	}
	return text
}

// startPrometheus runs Prometheus in a directory with files. Its result evaluates an expression, and returns
// the different values of a label, sorted.
func (w *world) startPrometheus(files map[string]string) func(expression, label string) []string {
	t, dir := w.t, w.t.TempDir()
	t.Helper()
	for name, text := range files {
		testkit.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	binary, err := exec.LookPath("prometheus")
	if err != nil {
		binary = testkit.Repo(".cache", "prometheus", "usr", "bin", "prometheus")
	}
	log, err := os.Create(filepath.Join(dir, "log")) //nolint:gosec // the test's directory
	testkit.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), binary, "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address=127.0.0.1:0") //nolint:gosec // see above
	cmd.Dir, cmd.Stderr, cmd.SysProcAttr = dir, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatalf("this test needs Prometheus: run make needs: %v", err)
	}
	t.Cleanup(func() { _, _ = cmd.Wait(), log.Close() })
	var said []byte
	var listening [][]byte
	w.eventually(time.Minute, "Prometheus listens", func() bool {
		said, _ = os.ReadFile(log.Name())
		listening = regexp.MustCompile(`"Listening on".* address=(127\.0\.0\.1:[1-9]\d*)\s`).FindSubmatch(said)
		return listening != nil && strings.Contains(string(said), "Server is ready")
	}, func() any { return string(said) })
	return func(expression, label string) []string {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://%s/api/v1/query?query=%s", listening[1], url.QueryEscape(expression)), nil)
		testkit.NoError(t, err)
		response, err := http.DefaultClient.Do(request)
		testkit.NoError(t, err)
		defer func() { _ = response.Body.Close() }()
		var reply struct {
			Error string
			Data  struct {
				Result []struct{ Metric map[string]string }
			}
		}
		if err := json.NewDecoder(response.Body).Decode(&reply); err != nil || reply.Error != "" {
			t.Fatalf("%s: status %d: %s %v", expression, response.StatusCode, reply.Error, err)
		}
		values := map[string]bool{}
		for _, r := range reply.Data.Result {
			values[r.Metric[label]] = true
		}
		return slices.Sorted(maps.Keys(values))
	}
}
