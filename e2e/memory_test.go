//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/client"
	"synod/constitutions"
	"synod/e2e/harness"
	"synod/internal/lab/launcher"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/nodewire"
)

func TestFullServiceStaysUpInLittleMemory(t *testing.T) {
	t.Parallel()
	fillAndSurvive(t, 144<<20, 1)
}

func TestFullServiceStaysUpIn256MiB(t *testing.T) {
	tier.Search(t, "make long")
	fillAndSurvive(t, 256<<20, 8)
}

func TestFullServiceStaysUpIn1GiB(t *testing.T) {
	tier.Search(t, "make long")
	if state := fillAndSurvive(t, 1<<30, 8); state < 512<<20 {
		t.Errorf("the state got %d MiB, want at least half of the memory", state>>20)
	}
}

// fillAndSurvive fills three nodes that the kernel limits, under load, until they refuse. Then it replaces
// one, and cuts the power. width is the number of requests of each kind that a node gets at once. It returns
// the bytes of the full state.
func fillAndSurvive(t *testing.T, limit int64, width int) int64 {
	s := startLimited(t, limit, width)
	for !s.full {
		if s.batches*batchBytes > int(limit) {
			t.Fatalf("%d MiB were stored, and no write was refused", s.batches*batchBytes>>20)
		}
		s.underLoad(func() { s.add(int(limit) / 4 / batchBytes) })
	}
	m := s.metrics(s.live[0])
	t.Logf("full at %d MiB, of which %d MiB are values", m.StateBytes>>20, s.batches*batchBytes>>20)
	if m.MemoryBudget != limit {
		t.Errorf("the budget is %d, want the group's limit of %d", m.MemoryBudget, limit)
	}
	s.underLoad(func() {
		s.snapshot()
		s.replaceLast()
	})
	s.checkFull()
	for range tier.Size(t, "power cuts", 0, 1) {
		s.cutPower()
		s.checkFull()
		s.underLoad(func() {})
	}

	s.must(s.live[1], "POST", "/app/remove?0", 204)
	s.must(s.live[1], "POST", "/app/remove?1", 204)
	s.must(s.live[1], "POST", "/app/add?0", 204)
	testkit.NoError(t, launcher.AllRunning(s.live))
	t.Logf("responses under load: %v", s.seen)
	for _, want := range []string{"/app/large 200", "/app/past 200", "/app/feed 200", "/app/slow 200"} {
		if s.seen[want] == 0 {
			t.Errorf("no response was %s", want)
		}
	}
	return m.StateBytes
}

// batchBytes is the size of the values that /app/add writes.
const batchBytes = 500 * 2000

const limitedApp = `
const keys = (request) => Array.from({ length: 500 }, (_, i) => ccf.strToBuf(request.query + "-" + i));
export function add(request) { for (const k of keys(request)) ccf.kv.rows.set(k, new ArrayBuffer(2000)); return { statusCode: 204 }; }
export function remove(request) { for (const k of keys(request)) ccf.kv.rows.delete(k); return { statusCode: 204 }; }
export function has(request) { return { statusCode: keys(request).every((k) => ccf.kv.rows.has(k)) ? 204 : 404 }; }
export function large(request) { const body = request.body.arrayBuffer(); ccf.kv.large.set(ccf.strToBuf("k"), body); return { body }; }
export function past() { return { body: String(ccf.historicalState.kv.rows.size) }; }
export function feed() { return {}; }
export function slow(request) {
  const held = new Uint8Array(Number(request.query) << 20).fill(1);
  for (let i = 0; i < 100000; i++) held[i]++;
  return { body: String(held.length) };
}`

func limitedBundle() client.Action {
	endpoints := map[string]any{}
	for function, mode := range map[string]string{
		"add": "readwrite", "remove": "readwrite", "large": "readwrite", "has": "readonly", "slow": "readonly", "feed": "readonly", "past": "historical",
	} {
		method, forwarding, openapi := "get", "never", map[string]any{}
		if mode == "readwrite" {
			method, forwarding = "post", "always"
		}
		if function == "feed" {
			openapi["x-synod-feed"] = map[string]any{"maps": []string{"rows"}, "every_row": true}
		}
		endpoints["/"+function] = map[string]any{method: map[string]any{
			"js_module": "app.js", "js_function": function, "mode": mode, "forwarding_required": forwarding, "authn_policies": []string{}, "openapi": openapi,
		}}
	}
	return client.Action{Name: "set_js_app", Args: map[string]any{"bundle": map[string]any{
		"metadata": map[string]any{"endpoints": endpoints},
		"modules":  []any{map[string]any{"name": "app.js", "module": limitedApp}},
	}}}
}

// limited is a service whose nodes each run in a control group.
type limited struct {
	*launcher.Service
	t     *testing.T
	ctx   context.Context
	width int
	http  *http.Client

	// Only the test's goroutine changes these.
	live    []*launcher.Node
	batches int
	ids     []string // of the batches' transactions
	full    bool

	mu   sync.Mutex
	seen map[string]int // guarded by mu; by path and status
}

func startLimited(t *testing.T, limit int64, width int) *limited {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
	t.Cleanup(cancel)
	options := launcher.Options{Binary: harness.LimitMemory(t, harness.Bin("synod-node"), limit), Env: []string{}, EndsWithCaller: true}
	service, err := launcher.NewService(t.TempDir(), 1, constitutions.Default(), options)
	testkit.NoError(t, err)
	s := &limited{Service: service, t: t, ctx: ctx, width: width, seen: map[string]int{}}
	t.Cleanup(func() {
		for _, n := range s.Nodes {
			if t.Failed() {
				t.Logf("%s: %v\n%s", n.Dir, n.Err(), n.LogTail(2000))
			}
			n.Kill()
		}
	})
	_, err = s.Start(ctx)
	testkit.NoError(t, err)
	// On a busy machine, slow handlers would reach the usual time limit.
	s.open(limitedBundle(), client.Action{Name: "set_js_runtime_options", Args: map[string]any{
		"max_heap_bytes": 100 << 20, "max_stack_bytes": 1 << 20, "max_execution_time_ms": 120_000,
	}})
	s.must(s.live[0], "POST", "/app/large", 200)
	s.add(2)
	return s
}

// open adds two nodes to the first, and opens the service.
func (s *limited) open(actions ...client.Action) {
	for range 2 {
		_, err := s.Join(s.ctx, s.Nodes[0])
		testkit.NoError(s.t, err)
	}
	testkit.NoError(s.t, s.Open(s.ctx, actions...))
	s.live = append([]*launcher.Node{}, s.Nodes...)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(s.Certificate)
	s.http = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, MaxIdleConnsPerHost: 4 * s.width}}
	s.t.Cleanup(s.http.CloseIdleConnections)
}

var largeBody = make([]byte, 1<<20)

// send returns the status of a request, and its transaction. The status is 0 without a response.
func (s *limited) send(n *launcher.Node, method, path string, header ...string) (status int, id string) {
	url, err := n.URL(s.ctx)
	if err != nil {
		return 0, ""
	}
	var body io.Reader
	if path == "/app/large" {
		body = bytes.NewReader(largeBody)
	}
	req, err := http.NewRequestWithContext(s.ctx, method, url+path, body)
	if err != nil {
		return 0, ""
	}
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := s.http.Do(req)
	if err != nil {
		return 0, ""
	}
	defer resp.Body.Close()
	if resp.StatusCode == 500 {
		text, _ := io.ReadAll(resp.Body)
		s.t.Logf("%s: %s %s: %s", filepath.Base(n.Dir), method, path, text)
	}
	// The follower of a feed leaves after a part, while the node still sends.
	_, _ = io.CopyN(io.Discard, resp.Body, 1<<20+1)
	return resp.StatusCode, resp.Header.Get("x-ms-ccf-transaction-id")
}

// until repeats a request while the node is busy.
func (s *limited) until(n *launcher.Node, method, path string) (status int, id string) {
	s.t.Helper()
	testkit.Eventually(s.t, 2*time.Minute, "a response to "+path, func() bool {
		testkit.NoError(s.t, launcher.AllRunning(s.live))
		status, id = s.send(n, method, path, "x-synod-wait", "committed")
		return status != 0 && status != 503 && status != 429 && status != 504
	})
	return status, id
}

func (s *limited) must(n *launcher.Node, method, path string, want int) {
	s.t.Helper()
	if status, _ := s.until(n, method, path); status != want {
		s.t.Fatalf("%s %s: got %d, want %d", method, path, status, want)
	}
}

// add writes more batches, until one is refused.
func (s *limited) add(batches int) {
	for range batches {
		status, id := s.until(s.live[0], "POST", fmt.Sprint("/app/add?", s.batches))
		if status == 507 {
			s.full = true
			return
		}
		if status != 204 {
			s.t.Fatalf("batch %d: got %d", s.batches, status)
		}
		s.batches++
		s.ids = append(s.ids, id)
	}
}

// underLoad runs f while each node gets large bodies, historical reads, feeds and slow handlers.
func (s *limited) underLoad(f func()) {
	var group sync.WaitGroup
	defer group.Wait()
	ids := s.ids
	for _, n := range s.live {
		for i := range s.width {
			group.Go(func() { s.load(n, "POST", "/app/large") })
			group.Go(func() { s.load(n, "GET", fmt.Sprint("/app/slow?", []int{4, 90, 12, 30}[(i+len(ids))%4])) })
			group.Go(func() { s.load(n, "GET", "/app/feed", "last-event-id", ids[rand.IntN(len(ids)-1)]) })         //nolint:gosec // no secret
			group.Go(func() { s.load(n, "GET", "/app/past", "x-ms-ccf-transaction-id", ids[rand.IntN(len(ids))]) }) //nolint:gosec // no secret
		}
	}
	f()
}

// load sends a request twice. A node may refuse it, but must not fail.
func (s *limited) load(n *launcher.Node, method, path string, header ...string) {
	for range 2 {
		status, _ := s.send(n, method, path, header...)
		// 404 is for a transaction that a node lacks: it lags, or has begun from a snapshot.
		isRefusal := slices.Contains([]int{0, 404, 429, 503, 504}, status)
		isLateWrite := method == "POST" && status == 424
		if status != 200 && status != 202 && !isRefusal && !isLateWrite {
			s.t.Errorf("%s %s: got %d", method, path, status)
		}
		route, _, _ := strings.Cut(path, "?")
		s.mu.Lock()
		s.seen[fmt.Sprint(route, " ", status)]++
		s.mu.Unlock()
	}
}

func (s *limited) metrics(n *launcher.Node) nodewire.SynodMetrics {
	var m nodewire.Metrics
	testkit.NoError(s.t, s.Connect(s.ctx, n))
	_, err := s.Client.Get(s.ctx, "/node/metrics", &m)
	testkit.NoError(s.t, err)
	return m.Synod
}

// snapshot has the members ask for a snapshot, and waits for it.
func (s *limited) snapshot() {
	_, err := s.Commit(s.ctx, client.Action{Name: "trigger_snapshot"})
	testkit.NoError(s.t, err)
	testkit.Eventually(s.t, 3*time.Minute, "a snapshot", func() bool {
		testkit.NoError(s.t, launcher.AllRunning(s.live))
		return s.snapshotDir() != ""
	})
}

// snapshotDir returns the directory of a committed snapshot that has all batches, or "".
func (s *limited) snapshotDir() string {
	names, err := filepath.Glob(filepath.Join(s.Dir, "node*", "snapshots", "*.committed"))
	testkit.NoError(s.t, err)
	for _, name := range names {
		info, err := os.Stat(name)
		if err == nil && info.Size() > int64(s.batches)*batchBytes {
			return filepath.Dir(name)
		}
	}
	return ""
}

func (s *limited) replaceLast() {
	old, err := s.NodeID(s.ctx, s.live[2], "Trusted")
	testkit.NoError(s.t, err)
	n, err := s.Join(s.ctx, s.live[0])
	testkit.NoError(s.t, err)
	testkit.NoError(s.t, s.Trust(s.ctx, n))
	testkit.NoError(s.t, n.Ready(s.ctx, launcher.ReadyForUsers))
	_, err = s.Commit(s.ctx, client.Action{Name: "remove_node", Args: map[string]any{"node_id": old}})
	testkit.NoError(s.t, err)
	testkit.NoError(s.t, launcher.AllRunning(s.live))
	s.live[2] = n
}

// cutPower kills all nodes, and recovers the service from the files of the first.
func (s *limited) cutPower() {
	testkit.NoError(s.t, launcher.AllRunning(s.live))
	for _, n := range s.Nodes {
		n.Kill()
	}
	snapshots := s.snapshotDir()
	_, err := s.Recover(s.ctx, filepath.Join(s.live[0].Dir, "ledger"), func(c launcher.Config) { c.Set("snapshots.directory", snapshots) })
	testkit.NoError(s.t, err)
	s.open()
}

// checkFull checks that each node has the first and the last batch, and refuses more.
func (s *limited) checkFull() {
	for _, n := range s.live {
		s.must(n, "GET", "/app/has?0", 204)
		s.must(n, "GET", fmt.Sprint("/app/has?", s.batches-1), 204)
		s.must(n, "POST", fmt.Sprint("/app/add?", s.batches), 507)
	}
}
