package endpoint

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/net/transport"
)

// site returns a server that ends TLS, and responds with a text. It listens at l, unless that is nil.
func site(t *testing.T, text string, l net.Listener) string {
	t.Helper()
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, text) }))
	if l != nil {
		testkit.NoError(t, s.Listener.Close())
		s.Listener = l
	}
	s.StartTLS()
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// share returns the address of a shared port, at which the portal responds "portal".
func share(t *testing.T, s *SharedPort) string {
	t.Helper()
	all := testkit.Must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	return site(t, "portal", s.Split(t.Context(), all))
}

func connect(t *testing.T, address string) net.Conn {
	t.Helper()
	conn := testkit.Must(new(net.Dialer).DialContext(t.Context(), "tcp", address))
	t.Cleanup(func() { _ = conn.Close() })
	testkit.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return conn
}

// call returns the end of the response to a request for a name, or the error.
func call(conn net.Conn, name string) string {
	config := transport.Unverified()
	config.ServerName = name
	secure := tls.Client(conn, config)
	defer secure.Close()
	if _, err := io.WriteString(secure, "GET / HTTP/1.0\r\n\r\n"); err != nil {
		return err.Error()
	}
	response, err := io.ReadAll(secure)
	if err != nil {
		return err.Error()
	}
	_, body, _ := strings.Cut(string(response), "\r\n\r\n")
	return body
}

const refused = "remote error: tls: unrecognized name"

func TestSharedPortRoutesByName(t *testing.T) {
	t.Parallel()
	shared := &SharedPort{Domain: "net.example", Earlier: []string{"old.example"}}
	address := share(t, shared)
	proxies := &Proxies{Bind: "127.0.0.1", Shared: shared}
	open := func(network, text string) Endpoint {
		e := testkit.Must(proxies.Open(t.Context(), network, ports.Address(t), func() {}))
		t.Cleanup(e.Close)
		e.Route(site(t, text, nil))
		return e
	}
	expect := func(name, want string) {
		t.Helper()
		if got := call(connect(t, address), name); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
	bank := open("bank", "bank")
	open("readers", "a network called readers")
	readers := testkit.Must(proxies.OpenReaders(t.Context(), "bank", ports.Address(t), func() {}))
	defer readers.Close()
	readers.Route(site(t, "read replica", nil))
	for name, want := range map[string]string{
		"bank.net.example": "bank", "BANK.Net.Example": "bank", "bank.old.example": "bank",
		"readers.bank.net.example": "read replica", "readers.net.example": "a network called readers",
		"": "portal", "portal.example": "portal", "net.example": "portal", "banknet.example": "portal", "bank.net.example.org": "portal",
		"shop.net.example": refused, "x.bank.net.example": refused, "shop.old.example": refused,
	} {
		expect(name, want)
	}
	if got := call(connect(t, bank.Address()), ""); got != "bank" {
		t.Errorf("at its own port: got %q, want bank", got)
	}
	if got := bank.NamedAddress(); got != "bank.net.example" {
		t.Errorf("got %s, want bank.net.example", got)
	}

	bank.Close()
	expect("bank.net.example", refused)
	open("bank", "the new bank")
	bank.Close()
	expect("bank.net.example", "the new bank")
}

// dripping sends each byte of its first write, the ClientHello, in a TLS record of its own.
type dripping struct {
	net.Conn
	done bool
}

func (c *dripping) Write(p []byte) (int, error) {
	if c.done {
		return c.Conn.Write(p)
	}
	c.done = true
	for _, b := range p[5:] {
		if _, err := c.Conn.Write([]byte{p[0], p[1], p[2], 0, 1, b}); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func TestSharedPortReadsAHelloInPieces(t *testing.T) {
	t.Parallel()
	address := share(t, &SharedPort{Domain: "net.example"})
	for name, want := range map[string]string{"bank.net.example": refused, "portal.example": "portal"} {
		if got := call(&dripping{Conn: connect(t, address)}, name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestSharedPortLetsThePortalExplainPlainHTTP(t *testing.T) {
	t.Parallel()
	conn := connect(t, share(t, &SharedPort{Domain: "net.example"}))
	testkit.Must(io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n"))
	if got := testkit.Must(io.ReadAll(conn)); !bytes.Contains(got, []byte("HTTP request to an HTTPS server")) {
		t.Errorf("got %q, want an explanation", got)
	}
}

func TestSharedPortBoundsHellos(t *testing.T) {
	t.Parallel()
	expectClosed := func(what string, conn net.Conn) {
		t.Helper()
		got, err := io.ReadAll(conn)
		if len(got) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: got %q and %v, want the connection closed", what, got, err)
		}
	}
	// A record of 16 KiB, with the start of a ClientHello of 60 KiB.
	huge := append([]byte{22, 3, 1, 0x40, 0, 1, 0, 0xf0, 0}, make([]byte, 16<<10-4)...)

	slow := connect(t, share(t, &SharedPort{Domain: "net.example", helloWait: time.Millisecond}))
	_, _ = slow.Write(huge[:20]) // it may be closed already
	expectClosed("slow", slow)

	address := share(t, &SharedPort{Domain: "net.example", helloWait: time.Hour, waitingMax: 2})
	large := connect(t, address)
	testkit.Must(large.Write(huge))
	expectClosed("large", large)

	oldest := connect(t, address)
	connect(t, address)
	if got := call(connect(t, address), ""); got != "portal" {
		t.Errorf("beside silent clients: got %q, want portal", got)
	}
	expectClosed("oldest", oldest)
}
