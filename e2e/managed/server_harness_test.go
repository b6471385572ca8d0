//go:build e2e

package managed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"synod/internal/managed/alerts"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/process"
)

// realServer is the command synod server with the ledger "book", and the receivers of its notifications.
type realServer struct {
	t         *testing.T
	dir, data string
	env       []string
	cmd       *exec.Cmd
	driver    *process.Driver

	mu       sync.Mutex
	received string // guarded by mu: a line for each webhook and e-mail
}

// newRealServer starts a server on a data directory, and creates the ledger. Its alert about availability
// begins without the usual delay. settings are added to its configuration.
func newRealServer(t *testing.T, data string, nodes int, settings map[string]any) *realServer {
	t.Helper()
	s := &realServer{t: t, dir: t.TempDir(), data: data}
	s.env = append(os.Environ(), "SYNOD_SERVER_DATA="+data, "XDG_STATE_HOME="+s.dir, "XDG_CONFIG_HOME="+s.dir)
	must(t, os.Chmod(data, 0o700)) //nolint:gosec // a directory
	store, err := model.OpenStore(t.Context(), filepath.Join(data, "server.db"), time.Now)
	must(t, err)
	must(t, store.Document("alerts").Save(alerts.State{Settings: []alerts.Setting{{Rule: "SynodNetworkUnavailable"}}}))
	must(t, store.Close())

	settings["notifications"] = map[string]any{
		"webhooks": []any{map[string]string{"url": s.receiveWebhooks(), "secret": "whsec_" + strings.Repeat("QUJD", 10)}},
		"email":    map[string]any{"server": s.receiveMail(), "security": "none", "from": "synod@example.com", "to": []string{"ops@example.com"}},
	}
	config, err := json.Marshal(settings)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(s.dir, "config.json"), config, 0o600))
	s.driver, err = process.New(process.Options{Dir: filepath.Join(data, "networks")})
	must(t, err)
	t.Cleanup(func() {
		s.cutPower()
		must(t, s.driver.StopAll(context.Background())) // of other networks
	})
	s.start()
	out, code := s.run("network", "up", "book", "--kind", "ledger", "--node-count", fmt.Sprint(nodes))
	if code != 0 {
		t.Fatal(out)
	}
	s.env = append(s.env, regexp.MustCompile(`SYNOD_\w+=\S+`).FindAllString(out, -1)...)
	return s
}

// endpointPorts returns a configuration with ten ports. Each server needs its own, because it gives them up
// while it restarts.
func endpointPorts(from int) map[string]any {
	return map[string]any{"endpoint": map[string]int{"portsFrom": from, "portsTo": from + 10}}
}

func (s *realServer) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, repo("bin", "synod"), args...) //nolint:gosec // the test's own arguments
	cmd.Dir, cmd.Env = s.dir, s.env
	return cmd
}

func (s *realServer) start() {
	s.t.Helper()
	s.cmd = s.command(context.Background(), "server", "--no-portal", "--config", "config.json", "--listen", "127.0.0.1:0")
	s.cmd.Stderr = s.t.Output()
	must(s.t, s.cmd.Start())
	s.prints(0, "", "network", "list")
}

// kill ends the server. Its nodes go on.
func (s *realServer) kill() {
	s.t.Helper()
	if s.cmd == nil {
		return
	}
	must(s.t, s.cmd.Process.Kill())
	if err := s.cmd.Wait(); !errors.As(err, new(*exec.ExitError)) {
		s.t.Errorf("the killed server ended with %v", err)
	}
	s.cmd = nil
}

// cutPower ends the server and its nodes. Each keeper ends before its node, so that no end is recorded.
func (s *realServer) cutPower() {
	s.t.Helper()
	s.kill()
	nodes, err := s.driver.Nodes(context.Background(), "book")
	must(s.t, err)
	for _, n := range nodes {
		if !n.Alive {
			continue
		}
		text, err := os.ReadFile(filepath.Join(s.data, "networks", "book", "nodes", fmt.Sprint(n.Ordinal), process.ProcessFile))
		must(s.t, err)
		var recorded struct{ Parent *struct{ PID int } }
		must(s.t, json.Unmarshal(text, &recorded))
		must(s.t, syscall.Kill(recorded.Parent.PID, syscall.SIGKILL))
		must(s.t, syscall.Kill(n.PID, syscall.SIGKILL))
	}
}

// run runs the command synod, and returns its output and exit code.
func (s *realServer) run(args ...string) (string, int) {
	s.t.Helper()
	cmd := s.command(s.t.Context(), args...)
	out, err := cmd.CombinedOutput()
	if !errors.As(err, new(*exec.ExitError)) {
		must(s.t, err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// await waits until the result of read matches a pattern.
func (s *realServer) await(pattern string, read func() string) {
	s.t.Helper()
	want, deadline := regexp.MustCompile(pattern), time.Now().Add(90*time.Second)
	for got := read(); !want.MatchString(got); got = read() {
		if time.Now().After(deadline) {
			s.t.Fatalf("got:\n%s\nwant %s", got, pattern)
		}
		<-time.After(500 * time.Millisecond)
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
	l, err := (&net.ListenConfig{}).Listen(s.t.Context(), "tcp", "127.0.0.1:0")
	must(s.t, err)
	s.t.Cleanup(func() { must(s.t, l.Close()) })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			s.serveSMTP(textproto.NewConn(conn))
		}
	}()
	return l.Addr().String()
}

func (s *realServer) serveSMTP(c *textproto.Conn) {
	defer c.Close()
	const awaitsText = "354 go on"
	for reply := "220 test"; c.PrintfLine("%s", reply) == nil; {
		if reply == awaitsText {
			lines, err := c.ReadDotLines()
			s.receive("mail", fmt.Sprint(lines, err))
			reply = "250 ok"
			continue
		}
		switch line, err := c.ReadLine(); {
		case err != nil:
			return
		case line == "DATA":
			reply = awaitsText
		case line == "QUIT":
			reply = "221 bye"
		default:
			reply = "250 ok"
		}
	}
}
