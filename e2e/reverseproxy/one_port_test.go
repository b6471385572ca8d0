//go:build e2e

package reverseproxy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/managed/provision/process"
	"synod/internal/net/transport"
)

// startOutgoingProxy returns the URL of an HTTP proxy that allows only the port of one address. It alone
// knows that all names below networks.example lead there.
func startOutgoingProxy(t *testing.T, address string) string {
	t.Helper()
	_, port, _ := net.SplitHostPort(address)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || !strings.HasSuffix(r.Host, ".networks.example:"+port) {
			http.Error(w, "not allowed", http.StatusForbidden)
			return
		}
		to, err := new(net.Dialer).DialContext(r.Context(), "tcp", address)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		from, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(errors.Join(err, to.Close()))
			return
		}
		_, _ = io.WriteString(from, "HTTP/1.1 200 OK\r\n\r\n")
		// Goroutine: ends when the handler closes the client's connection.
		go func() {
			_, _ = io.Copy(to, from)
			_ = to.Close()
		}()
		_, _ = io.Copy(from, to)
		_ = from.Close()
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func TestNetworksShareThePortOfNginx(t *testing.T) {
	t.Parallel()
	dir, listen, inner := t.TempDir(), ports.Address(t), ports.Address(t)
	p := newProxy(t, "127.0.0.1:8400", listen, "127.0.0.1:8443", inner, "/etc/nginx/server_ca.pem", filepath.Join(dir, "data", "ca.pem"))
	synod := harness.Bin("synod")
	t.Cleanup(func() { // nodes outlive their server
		nodes := testkit.Must(process.New(process.Options{Dir: filepath.Join(dir, "data", "networks"), Parent: synod}))
		testkit.NoError(t, nodes.StopAll(context.WithoutCancel(t.Context())))
	})
	settings := ports.ForServer(t, map[string]any{})
	start := func(key string) harness.Server {
		var added map[string]any
		testkit.NoError(t, json.Unmarshal([]byte(p.adapt(block(t, "json", key))), &added))
		if endpoint, ok := added["endpoint"].(map[string]any); ok {
			maps.Copy(endpoint, settings["endpoint"].(map[string]any))
		}
		maps.Copy(settings, added)
		file := harness.WriteJSON(t, filepath.Join(dir, "server.json"), settings)
		return harness.In(dir).StartServer(t, synod, "--data", "data", "--config", file, "--listen", listen)
	}
	server := start("publicUrl")
	certFile := p.makeCertificate(t)
	portal := strings.Replace(block(t, "nginx", "managed.example"), "listen *:443 ssl", "listen 127.0.0.1:8443 ssl", 1)
	p.startNginx(t, block(t, "nginx", "ssl_preread on")+harness.NginxHTTP(portal))
	run := harness.In(dir).WithEnv(append(os.Environ(), "XDG_STATE_HOME="+dir, "XDG_CONFIG_HOME="+dir,
		"HTTPS_PROXY="+startOutgoingProxy(t, p.address), "NO_PROXY=", "no_proxy=",
		"SYNOD_SERVER="+p.url(), "SYNOD_SERVER_CA="+certFile, "SYNOD_TOKEN="+strings.TrimSpace(harness.ReadText(t, server.TokenFile))))
	nodesOf := func(network string) (nodes []struct{ PID int }) {
		testkit.NoError(t, json.Unmarshal([]byte(run.Run(t, synod, "network", "nodes", network, "-o", "json")), &nodes))
		return nodes
	}
	uris := func(network string) (app, readers string) {
		var shown struct {
			Properties struct{ AppURI, ReadersURI string }
		}
		testkit.NoError(t, json.Unmarshal([]byte(run.Run(t, synod, "network", "show", network, "-o", "json")), &shown))
		return shown.Properties.AppURI, shown.Properties.ReadersURI
	}
	await := func(want string, args ...string) {
		t.Helper()
		testkit.Retry(t, 2*patience, func() error {
			out, _ := run.TryCombined(t, synod, args...)
			if !strings.Contains(out, want) {
				return fmt.Errorf("got %s, want %q", out, want)
			}
			return nil
		})
	}
	_, port, _ := net.SplitHostPort(p.address)
	named := "https://bank.networks.example:" + port
	expectEntry := func(url string) {
		t.Helper()
		await("the first entry", "entry", "list", "--as", "Bank/member0", "--url", url, "--service-cert", "Bank/service_cert.pem")
	}

	// A network from before the domain moves to its name, and keeps its port.
	run.Run(t, synod, "network", "up", "Bank", "--kind", "ledger", "--after-reboot", "people")
	earlier, _ := uris("Bank")
	run.Run(t, synod, "entry", "append", "the first entry", "--as", "Bank/member0", "--url", earlier, "--service-cert", "Bank/service_cert.pem")
	server.Stop()
	server = start("domain")
	await(named, "network", "show", "Bank")
	run.Run(t, synod, "network", "wait", "Bank", "--healthy")
	expectEntry(named)
	expectEntry(earlier)

	cutPower := func() {
		t.Helper()
		nodes := nodesOf("Bank")
		server.Stop()
		for _, node := range nodes {
			if node.PID > 0 {
				testkit.NoError(t, syscall.Kill(node.PID, syscall.SIGKILL))
			}
		}
		server = start("domain")
	}

	// A member recovers it after a power cut.
	cutPower()
	await("RecoveryVote", "network", "health", "Bank")
	run.Run(t, synod, "recovery", "approve", "--as", "Bank/member0", "--url", named, "--service-cert", "Bank/service_cert.pem")
	run.Run(t, synod, "network", "wait", "Bank", "--healthy")
	expectEntry(named)
	expectEntry(earlier)

	// So does the member's keeper.
	trusted := []string{"--url", named, "--policy", "Bank/trust.json"}
	setup := []string{"keeper", "setup", "--as", "Bank/member0", "--dir", "keeper", "--host", "operator", "--wait", "1s", "--interval", "200ms"}
	run.Run(t, synod, append(setup, trusted...)...)
	keeper := run.Start(t, os.Interrupt, synod, "keeper", "run", "--dir", "keeper")
	await("they would open the service", append([]string{"keeper", "status"}, trusted...)...)
	cutPower()
	await("the first entry", append([]string{"entry", "list", "--as", "Bank/member0"}, trusted...)...)
	keeper.Stop()
	run.Run(t, synod, "network", "wait", "Bank", "--healthy")

	run.Run(t, synod, "network", "update", "Bank", "--readers", "1")
	_, readers := uris("Bank")
	if want := "https://readers.bank.networks.example:" + port; readers != want {
		t.Errorf("the read replicas are at %s, want %s", readers, want)
	}
	await("the first entry", "entry", "list", "--as", "Bank/member0", "--url", readers, "--policy", "Bank/trust.json")

	// A browser would send this if nginx's certificate covered the name.
	request := testkit.Must(http.NewRequestWithContext(t.Context(), http.MethodGet, p.url()+"/node/version", http.NoBody))
	request.Host, request.Close = strings.TrimPrefix(named, "https://"), true
	response := testkit.Must(transport.Direct(transport.Unverified()).RoundTrip(request))
	defer response.Body.Close()
	if response.StatusCode != http.StatusMisdirectedRequest {
		t.Errorf("a request for a network on a connection to the portal: got %d, want 421", response.StatusCode)
	}

	// A new network has its name from the start, also if a deleted one had it.
	status := append([]string{"entry", "list", "--as", "Bank/member0"}, trusted...)
	run.Run(t, synod, "network", "delete", "Bank", "--yes")
	await("unrecognized name", status...)
	if out := harness.In(t.TempDir()).WithEnv(run.Env).RunCombined(t, synod, "network", "up", "bank", "--after-reboot", "people"); !strings.Contains(out, named) {
		t.Errorf("got %s, want the address %s", out, named)
	}
	if out, code := run.TryCombined(t, synod, status...); code == 0 {
		t.Errorf("the trust file of the deleted network is accepted for the new one: %s", out)
	}
	run.Run(t, synod, "network", "delete", "bank", "--yes")
}
