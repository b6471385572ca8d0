//go:build e2e

package reverseproxy

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

const (
	page     = "docs/operate/networking.md"
	patience = time.Minute
)

// block returns the only block of the page that is in a language, and has a text.
func block(t *testing.T, language, text string) string {
	t.Helper()
	blocks := harness.CodeBlocks(harness.ReadText(t, testkit.Repo(page)), language)
	blocks = slices.DeleteFunc(blocks, func(b string) bool { return !strings.Contains(b, text) })
	if len(blocks) != 1 {
		t.Fatalf("%s has %d blocks of %s with %q, want 1", page, len(blocks), language, text)
	}
	return blocks[0]
}

// proxy is the place of one nginx or HAProxy. Its name is localhost.
type proxy struct {
	dir     string
	address string   // in place of port 443
	changes []string // pairs of a text of the page, and what stands for it here
}

func newProxy(t *testing.T, changes ...string) *proxy {
	t.Helper()
	p := &proxy{dir: t.TempDir(), address: ports.Address(t)}
	p.changes = slices.Concat(changes, []string{
		"*:443", p.address, "https://managed.example", p.url(),
		"synod.example", "localhost", "managed.example", "localhost", "/etc/nginx", p.dir,
	})
	return p
}

func hostOf(address string) string { return strings.Replace(address, "127.0.0.1", "localhost", 1) }

func (p *proxy) url() string { return "https://" + hostOf(p.address) }

func (p *proxy) adapt(text string) string { return strings.NewReplacer(p.changes...).Replace(text) }

// makeCertificate gives the proxy a key of its own, and returns the certificate's file.
func (p *proxy) makeCertificate(t *testing.T) string {
	t.Helper()
	harness.In(p.dir).Run(t, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1",
		"-subj", "/CN=proxy", "-addext", "subjectAltName=DNS:localhost", "-keyout", "proxy_privk.pem", "-out", "proxy_cert.pem")
	return filepath.Join(p.dir, "proxy_cert.pem")
}

func (p *proxy) startHAProxy(t *testing.T, config string) {
	t.Helper()
	// By default, it takes as much memory as the limit of open files allows connections.
	p.start(t, config, "haproxy", "-db", "-n", "100", "-f")
}

// startNginx adds what Debian's nginx.conf has, without its directories of the system.
func (p *proxy) startNginx(t *testing.T, config string) {
	t.Helper()
	module := testkit.Repo(".cache/nginx/usr/lib/nginx/modules/ngx_stream_module.so")
	main := "load_module " + module + "; daemon off; master_process off; pid nginx.pid; error_log stderr; events {}\n"
	p.start(t, main+config, "nginx", "-e", "stderr", "-p", p.dir, "-c")
}

// start runs a command whose last argument is the configuration's file, and waits until it listens.
func (p *proxy) start(t *testing.T, config string, command ...string) {
	t.Helper()
	file := filepath.Join(p.dir, "proxy.conf")
	testkit.NoError(t, os.WriteFile(file, []byte(p.adapt(config)), 0o600))
	running := harness.In(p.dir).Start(t, syscall.SIGTERM, testkit.Repo("tools", "unpacked"), append(command, file)...)
	running.Await(t, func() error {
		c, err := new(net.Dialer).DialContext(t.Context(), "tcp", p.address)
		if err != nil {
			return err
		}
		return c.Close()
	})
}
