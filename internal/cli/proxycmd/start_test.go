package proxycmd

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

// earlyProxy is a proxy that has started before any node of its service.
type earlyProxy struct {
	t             *testing.T
	listens, node string
	output        *bufio.Reader
	ended         chan error
}

func startEarly(t *testing.T, trusted *fakeledger.Identity) *earlyProxy {
	t.Helper()
	dir := t.TempDir()
	cert := filepath.Join(dir, "cert.pem")
	testkit.NoError(t, os.WriteFile(cert, []byte(trusted.Cert), 0o600))
	reader, writer, err := os.Pipe()
	testkit.NoError(t, err)
	p := &earlyProxy{t: t, listens: ports.Address(t), node: ports.Address(t), output: bufio.NewReader(reader), ended: make(chan error, 1)}
	c := New(&command.Env{Stdout: writer, Stderr: writer, Getenv: func(string) string { return "" }})
	c.SilenceErrors, c.SilenceUsage = true, true
	c.SetArgs([]string{"--url", "https://" + p.node, "--listen", p.listens, "--service-cert", cert, "--state", filepath.Join(dir, "state.json"), "--any-account"})
	ctx, stop := context.WithCancel(t.Context())
	go func() { // Goroutine: the cleanup ends the proxy, and reads its output to the end.
		p.ended <- c.ExecuteContext(ctx)
		_ = writer.Close()
	}()
	t.Cleanup(func() {
		stop()
		_, _ = io.Copy(io.Discard, reader)
		_ = reader.Close()
	})
	p.awaitLine("the proxy waits until a node serves")
	return p
}

func (p *earlyProxy) awaitLine(text string) {
	p.t.Helper()
	for {
		line, err := p.output.ReadString('\n')
		if err != nil {
			p.t.Fatalf("the proxy has ended before it printed %q: %v", text, <-p.ended)
		}
		if strings.Contains(line, text) {
			return
		}
	}
}

// startNode starts a node whose interface does not accept the missing paths.
func (p *earlyProxy) startNode(id *fakeledger.Identity, missing ...string) {
	routes := http.NewServeMux()
	routes.Handle("/", fakeledger.NewAs(id))
	for _, path := range missing {
		routes.Handle(path, http.NotFoundHandler())
	}
	node := httptest.NewUnstartedServer(routes)
	testkit.NoError(p.t, node.Listener.Close())
	node.Listener = testkit.Must(new(net.ListenConfig).Listen(p.t.Context(), "tcp", p.node))
	node.TLS = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{id.Node}}
	node.StartTLS()
	p.t.Cleanup(node.Close)
}

func (p *earlyProxy) wantStatus(want int) {
	p.t.Helper()
	resp, err := http.DefaultClient.Do(testkit.Must(http.NewRequestWithContext(p.t.Context(), http.MethodGet, "http://"+p.listens+"/node/network", nil)))
	testkit.NoError(p.t, err)
	defer resp.Body.Close()
	if resp.StatusCode != want {
		p.t.Errorf("got %s with %s, want %d", resp.Status, testkit.Must(io.ReadAll(resp.Body)), want)
	}
}

func TestProxyThatStartsBeforeItsNodesServesOnceTheyAreUp(t *testing.T) {
	t.Parallel()
	id := fakeledger.NewIdentity(nil)
	p := startEarly(t, id)
	p.wantStatus(http.StatusServiceUnavailable)
	p.startNode(id)
	p.awaitLine("trusted " + id.Fingerprint())
	p.wantStatus(http.StatusOK)
}

func TestProxyThatHasWaitedRefusesAnotherService(t *testing.T) {
	t.Parallel()
	p := startEarly(t, fakeledger.NewIdentity(nil))
	p.startNode(fakeledger.NewIdentity(nil))
	err := <-p.ended
	if client.StageOf(err) != client.StageIdentity {
		t.Errorf("got %v, want a refused identity", err)
	}
}

func TestProxyDoesNotWaitForAServerWithoutRoots(t *testing.T) {
	t.Parallel()
	id := fakeledger.NewIdentity(nil)
	p := startEarly(t, id)
	p.startNode(id, "/node/root")
	for lines := bufio.NewScanner(p.output); lines.Scan(); {
		if strings.Contains(lines.Text(), client.ErrNoRoots.Error()) {
			t.Fatalf("got the warning %q, want the proxy to exit", lines.Text())
		}
	}
	err := <-p.ended
	if !errors.Is(err, client.ErrNoRoots) {
		t.Errorf("got %v, want %v", err, client.ErrNoRoots)
	}
}
