package transport

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"synod/internal/lab/testkit"
)

// serve handles each connection to a new listener, and returns its address.
func serve(t *testing.T, config *tls.Config, handle func(net.Conn)) string {
	t.Helper()
	l := testkit.Must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	if config != nil {
		l = tls.NewListener(l, config)
	}
	var group sync.WaitGroup
	group.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			group.Go(func() {
				handle(conn)
				_ = conn.Close()
			})
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		group.Wait()
	})
	return l.Addr().String()
}

func shows(h *holder) *tls.Config {
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{h.cert.Raw}, PrivateKey: h.key}}, MinVersion: tls.VersionTLS12}
}

// proxyTo returns a dialer with a proxy that wants the login u:p. The proxy plays node.test:443 itself.
func proxyTo(t *testing.T, scheme, login string, server func(net.Conn)) Dialer {
	t.Helper()
	var d Dialer
	var config *tls.Config
	if scheme == "https" {
		own := certify("proxy", nil, true, nil)
		config, d.proxyTLS = shows(own), &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
		d.proxyTLS.RootCAs.AddCert(own.cert)
	}
	at := serve(t, config, func(conn net.Conn) {
		if scheme == "socks5" {
			for _, step := range [][2]string{
				{"\x05\x02\x00\x02", "\x05\x02"},
				{"\x01\x01u\x01p", "\x01\x00"},
				{"\x05\x01\x00\x03\x09node.test\x01\xbb", "\x05\x00\x00\x01\x00\x00\x00\x00\x00\x00"},
			} {
				got := make([]byte, len(step[0]))
				if _, err := io.ReadFull(conn, got); err != nil || string(got) != step[0] {
					_, _ = io.WriteString(conn, "\x01\x01")
					_, _ = io.Copy(io.Discard, conn)
					return
				}
				_, _ = io.WriteString(conn, step[1])
			}
		} else if r, err := http.ReadRequest(bufio.NewReader(conn)); err != nil || r.Method+" "+r.Host+" "+r.Header.Get("Proxy-Authorization") != "CONNECT node.test:443 Basic dTpw" {
			_, _ = io.WriteString(conn, "HTTP/1.1 407 No\r\n\r\n")
			return
		} else {
			_, _ = io.WriteString(conn, "HTTP/1.1 200 Connected\r\n\r\n")
		}
		server(conn)
	})
	d.Proxy = http.ProxyURL(testkit.Must(url.Parse(scheme + "://" + login + "@" + at)))
	return d
}

var proxySchemes = []string{"http", "https", "socks5"}

func TestProxyWeakensNoPin(t *testing.T) {
	service, other := certify("service", nil, true, nil), certify("service", nil, true, nil)
	for _, scheme := range proxySchemes {
		for signer, want := range map[*holder]bool{service: true, other: false} {
			for _, dates := range []bool{true, false} {
				node := certify("node", nil, false, signer)
				web := New(Pinned(service.cert))
				web.DialContext = proxyTo(t, scheme, "u:p", func(plain net.Conn) {
					conn := tls.Server(plain, shows(node))
					if _, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
						_, _ = io.WriteString(conn, "HTTP/1.1 204 Done\r\nConnection: close\r\n\r\n")
					}
				}).DialContext
				if !dates {
					IgnoreDates(web)
				}
				resp, err := web.RoundTrip(testkit.Must(http.NewRequestWithContext(t.Context(), http.MethodGet, "https://node.test", http.NoBody)))
				if err == nil {
					err = resp.Body.Close()
				}
				if _, refused := errors.AsType[*tls.CertificateVerificationError](err); (err == nil) != want || refused == want {
					t.Errorf("%s proxy, dates checked %t: got %v, want the certificate accepted %t", scheme, dates, err, want)
				}
			}
		}
	}
}

func TestTunnelKeepsWhatTheServerSaysFirst(t *testing.T) {
	for _, scheme := range proxySchemes {
		conn, err := proxyTo(t, scheme, "u:p", func(conn net.Conn) { _, _ = io.WriteString(conn, "220 mail") }).DialContext(t.Context(), "tcp", "node.test:443")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(conn); string(got) != "220 mail" {
			t.Errorf("%s proxy: got %q and %v, want the greeting", scheme, got, err)
		}
		_ = conn.Close()
	}
}

func TestProxyRefusalNamesTheProxyButNoPassword(t *testing.T) {
	for scheme, cause := range map[string]string{"http": "407 Proxy Authentication Required", "socks5": "refuses the user name or the password", "ftp": "not http, https or socks5"} {
		_, err := proxyTo(t, scheme, "u:secret", nil).DialContext(t.Context(), "tcp", "node.test:443")
		if got := fmt.Sprint(err); !strings.Contains(got, cause) || !strings.Contains(got, "the proxy 127.0.0.1:") || strings.Contains(got, "secret") {
			t.Errorf("%s: got %q, want the proxy and %q", scheme, got, cause)
		}
	}
	d := proxyTo(t, "https", "u:p", nil)
	d.proxyTLS.RootCAs = x509.NewCertPool()
	if _, err := d.DialContext(t.Context(), "tcp", "node.test:443"); !strings.Contains(fmt.Sprint(err), "unknown authority") {
		t.Errorf("got %v, want the proxy's certificate refused", err)
	}
}

// net/http reads the variables once, so the test has a process of its own.
func TestProxyOfTheEnvironment(t *testing.T) {
	const inChild = "SYNOD_TEST_PROXY"
	if os.Getenv(inChild) == "" {
		cmd := exec.CommandContext(t.Context(), testkit.Must(os.Executable()), "-test.run=^"+t.Name()+"$") //nolint:gosec // this process
		cmd.Env = []string{inChild + "=1", "NO_PROXY=.inside.test,10.0.0.0/8", "HTTPS_PROXY=" + serve(t, nil, func(conn net.Conn) {
			_, _ = http.ReadRequest(bufio.NewReader(conn))
			_, _ = io.WriteString(conn, "HTTP/1.1 418 No\r\n\r\n")
		})}
		if out, err := cmd.CombinedOutput(); err != nil || !bytes.Contains(out, []byte("PASS")) {
			t.Errorf("got %v, want the child process to pass:\n%s", err, out)
		}
		return
	}
	for address, want := range map[string]bool{
		"node.test:443": true, "192.0.2.1:443": true, "[2001:db8::1]:443": true, "a.inside.test:443": false, "10.1.2.3:443": false,
		"localhost:443": false, "a.localhost:443": false, "[::1]:443": false, "0.0.0.0:443": false, "[fe80::1]:443": false,
	} {
		if got, err := (Dialer{}).ProxyFor("https", address); (got != nil) != want || err != nil {
			t.Fatalf("%s: got %v and %v, want a proxy %t", address, got, err, want)
		}
	}
	if _, err := New(new(tls.Config)).DialContext(t.Context(), "tcp", "node.test:443"); !strings.Contains(fmt.Sprint(err), "418") { //nolint:gosec // no handshake
		t.Errorf("got %v, want the proxy's response", err)
	}
	if got := ProxyEnvironment(); len(got) != 2 {
		t.Errorf("got %q for other programs, want HTTPS_PROXY and NO_PROXY", got)
	}
}

func TestNamesBelowLocalhostAreThisMachine(t *testing.T) {
	_, port, _ := net.SplitHostPort(serve(t, nil, func(net.Conn) {}))
	for _, host := range []string{"bank.localhost", "readers.bank.Networks.LOCALHOST."} {
		conn, err := Dialer{}.DialContext(t.Context(), "tcp", net.JoinHostPort(host, port))
		testkit.NoError(t, err)
		testkit.NoError(t, conn.Close())
	}
	for _, other := range []string{"notlocalhost:443", "localhost.example:443"} {
		if got := withoutSubdomain(other); got != other {
			t.Errorf("got %s, want %s", got, other)
		}
	}
}
