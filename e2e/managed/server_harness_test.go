//go:build e2e

package managed

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/managed/alerts"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/process"
)

// realServer is the command synod server with the ledger "book", and the receivers of its notifications.
type realServer struct {
	t         *testing.T
	dir, data string
	env       []string
	process   *harness.Process
	driver    *process.Driver

	mu       sync.Mutex
	received string // guarded by mu: a line for each webhook and e-mail
}

// newRealServer starts a server on a data directory, and creates the ledger. Its alert about availability
// begins without the usual delay. settings are added to its configuration.
func newRealServer(t *testing.T, data string, nodes int, settings map[string]any, upFlags ...string) *realServer {
	t.Helper()
	s := &realServer{t: t, dir: t.TempDir(), data: data}
	s.env = append(os.Environ(), "SYNOD_SERVER_DATA="+data, "XDG_STATE_HOME="+s.dir, "XDG_CONFIG_HOME="+s.dir)
	testkit.NoError(t, os.Chmod(data, 0o700)) //nolint:gosec // a directory
	store, err := model.OpenStore(t.Context(), filepath.Join(data, "server.db"), time.Now)
	testkit.NoError(t, err)
	testkit.NoError(t, store.Document("alerts").Save(alerts.State{Settings: []alerts.Setting{{Rule: "SynodNetworkUnavailable"}}}))
	testkit.NoError(t, store.Close())

	settings["notifications"] = map[string]any{
		"webhooks": []any{map[string]string{"url": s.receiveWebhooks(), "secret": "whsec_" + strings.Repeat("QUJD", 10)}},
		"email":    map[string]any{"server": s.receiveMail(), "security": "none", "from": "synod@example.com", "to": []string{"ops@example.com"}},
	}
	harness.WriteJSON(t, filepath.Join(s.dir, "config.json"), settings)
	s.driver, err = process.New(process.Options{Dir: filepath.Join(data, "networks")})
	testkit.NoError(t, err)
	t.Cleanup(func() {
		s.cutPower()
		testkit.NoError(t, s.driver.StopAll(context.Background())) // of other networks
	})
	s.start()
	out, code := s.run(append([]string{"network", "up", "book", "--kind", "ledger", "--node-count", fmt.Sprint(nodes)}, upFlags...)...)
	if code != 0 {
		t.Fatal(out)
	}
	s.env = append(s.env, regexp.MustCompile(`SYNOD_\w+=\S+`).FindAllString(out, -1)...)
	return s
}

func (s *realServer) start() {
	s.t.Helper()
	s.process = harness.In(s.dir).WithEnv(s.env).Start(s.t, os.Kill, harness.Bin("synod"),
		"server", "--no-portal", "--config", "config.json", "--listen", "127.0.0.1:0")
	// Until the server has recorded its address, a command would ask whoever has the default one.
	s.await(`managed service +https://`, func() string { return s.process.Output(s.t) })
	s.prints(0, "", "network", "list")
}

// kill ends the server. Its nodes go on.
func (s *realServer) kill() {
	s.t.Helper()
	if s.process != nil && s.process.Stop() == 0 {
		s.t.Error("the server had ended before it was killed")
	}
}

// cutPower ends the server and its nodes. Each keeper ends before its node, so that no end is recorded.
func (s *realServer) cutPower() {
	s.t.Helper()
	s.kill()
	nodes, err := s.driver.Nodes(context.Background(), "book")
	testkit.NoError(s.t, err)
	for _, n := range nodes {
		if !n.Alive {
			continue
		}
		text, err := os.ReadFile(filepath.Join(s.data, "networks", "book", "nodes", fmt.Sprint(n.Ordinal), process.ProcessFile))
		testkit.NoError(s.t, err)
		var recorded struct{ Parent *struct{ PID int } }
		testkit.NoError(s.t, json.Unmarshal(text, &recorded))
		testkit.NoError(s.t, syscall.Kill(recorded.Parent.PID, syscall.SIGKILL))
		testkit.NoError(s.t, syscall.Kill(n.PID, syscall.SIGKILL))
	}
}

// run runs the command synod, and returns its output and exit code.
func (s *realServer) run(args ...string) (string, int) {
	s.t.Helper()
	return harness.Runner{Dir: s.dir, Env: s.env}.TryCombined(s.t, harness.Bin("synod"), args...)
}

// await waits until the result of read matches a pattern.
func (s *realServer) await(pattern string, read func() string) {
	s.t.Helper()
	want, got := regexp.MustCompile(pattern), ""
	matches := func() bool {
		got = read()
		return want.MatchString(got)
	}
	if !testkit.Poll(90*time.Second, 500*time.Millisecond, matches) {
		s.t.Fatalf("got:\n%s\nwant %s", got, pattern)
	}
}

// prints repeats a command until it has an exit code, and its output matches a pattern.
func (s *realServer) prints(code int, pattern string, args ...string) {
	s.t.Helper()
	s.await(fmt.Sprintf(`^exit %d\n(?s:.*)%s`, code, pattern), func() string {
		out, got := s.run(args...)
		return fmt.Sprintf("exit %d\n%s", got, out)
	})
}

func (s *realServer) notifications() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received
}

func (s *realServer) receive(channel, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received += channel + ": " + text + "\n"
}

func (s *realServer) receiveWebhooks() (url string) {
	web := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			s.receive("webhook", string(body))
		}
	}))
	s.t.Cleanup(web.Close)
	return web.URL
}

func (s *realServer) receiveMail() (address string) {
	return harness.ReceiveMail(s.t, "127.0.0.1", func(message string) { s.receive("mail", strings.ReplaceAll(message, "\n", " ")) })
}
