package transport

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"
)

const (
	// tunnelMax bounds the time in which a proxy must have connected to a server.
	tunnelMax = 30 * time.Second
	// proxyResponseMax bounds a proxy's response to CONNECT, in bytes.
	proxyResponseMax = 16 << 10
)

// ProxyEnvironment returns this process's variables about proxies, as NAME=VALUE, for the processes
// that it starts.
func ProxyEnvironment() (env []string) {
	for _, name := range []string{"HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "NO_PROXY", "no_proxy"} {
		if value := os.Getenv(name); value != "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// A Dialer connects to servers through the proxy in HTTPS_PROXY, except to those in NO_PROXY.
//
// It makes the tunnel itself. With http.Transport.Proxy, the TLS configuration for the server would
// also apply to an https proxy: the proxy would have to match the pin, and would get the client's
// certificate. Here the caller's TLS runs inside the tunnel, and does not know of the proxy.
type Dialer struct {
	// Timeout bounds the time to connect to the server or to the proxy. 0 means no limit.
	Timeout time.Duration
	// Proxy replaces http.ProxyFromEnvironment.
	Proxy func(*http.Request) (*url.URL, error)

	proxyTLS *tls.Config // nil: the system's root certificates
}

// ProxyFor returns the proxy for a scheme and a host:port, or nil. Addresses of this machine and of its
// link have none: the proxy would reach its own.
func (d Dialer) ProxyFor(scheme, address string) (*url.URL, error) {
	target := &url.URL{Scheme: scheme, Host: address}
	host := strings.ToLower(strings.TrimSuffix(target.Hostname(), "."))
	ip, _ := netip.ParseAddr(host) // a name is no address of any kind
	if ip = ip.Unmap(); host == "" || isLocalhost(host) || ip.IsLoopback() || ip.IsUnspecified() || ip.IsLinkLocalUnicast() {
		return nil, nil
	}
	if d.Proxy == nil {
		d.Proxy = http.ProxyFromEnvironment
	}
	return d.Proxy(&http.Request{URL: target})
}

// DialContext connects to address, which is host:port.
func (d Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	proxy, err := d.ProxyFor("https", address)
	if err != nil {
		return nil, err
	}
	if proxy == nil {
		return (&net.Dialer{Timeout: d.Timeout}).DialContext(ctx, network, withoutSubdomain(address))
	}
	conn, err := d.tunnel(ctx, proxy, address)
	if err != nil {
		// Callers know by the operation "dial" that nothing was sent. The proxy's URL can have a password.
		return nil, &net.OpError{Op: "dial", Net: network, Err: fmt.Errorf(
			"the proxy %s did not connect to %s: %w. Correct HTTPS_PROXY, or add the host to NO_PROXY", proxy.Host, address, err)}
	}
	return conn, nil
}

// isLocalhost reports whether a host is localhost, or a name below it.
func isLocalhost(host string) bool {
	return strings.HasSuffix("."+strings.ToLower(strings.TrimSuffix(host, ".")), ".localhost")
}

// withoutSubdomain turns NAME.localhost:PORT into localhost:PORT. Browsers and curl do so too (RFC 6761 §6.3),
// but Go would ask the DNS server, which may know no such name, or name another machine.
func withoutSubdomain(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || !isLocalhost(host) {
		return address
	}
	return net.JoinHostPort("localhost", port)
}

func (d Dialer) tunnel(ctx context.Context, proxy *url.URL, address string) (net.Conn, error) {
	port, known := map[string]string{"http": "80", "https": "443", "socks5": "1080", "socks5h": "1080"}[proxy.Scheme]
	if !known {
		return nil, errors.New("its scheme is not http, https or socks5")
	}
	if strings.ContainsFunc(address, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, errors.New("the address has a space or a character that is not printable ASCII")
	}
	ctx, cancel := context.WithTimeout(ctx, tunnelMax)
	defer cancel()
	plain, err := (&net.Dialer{Timeout: d.Timeout}).DialContext(ctx, "tcp", net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), port)))
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = plain.Close() })
	conn, ask := plain, askHTTP
	switch proxy.Scheme {
	case "https":
		config := cmp.Or(d.proxyTLS, &tls.Config{MinVersion: tls.VersionTLS12}).Clone()
		config.ServerName = proxy.Hostname()
		conn = tls.Client(plain, config)
	case "socks5", "socks5h":
		ask = askSOCKS
	}
	err = ask(conn, proxy.User, address)
	if !stop() {
		return nil, ctx.Err()
	}
	if err != nil {
		_ = plain.Close()
		return nil, err
	}
	return conn, nil
}

// askHTTP asks an HTTP proxy for a tunnel (RFC 9110 §9.3.6).
func askHTTP(conn net.Conn, user *url.Userinfo, address string) error {
	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	if user != nil {
		password, _ := user.Password()
		req.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := req.Write(conn); err != nil {
		return err
	}
	resp, err := http.ReadResponse(bufio.NewReader(bytewise{io.LimitReader(conn, proxyResponseMax)}), req) //nolint:bodyclose // the body is the tunnel
	switch {
	case err != nil:
		return err
	case resp.StatusCode/100 != 2:
		return fmt.Errorf("it responded with %d %s", resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	return nil
}

// bytewise keeps a buffer from reading beyond the proxy's response: a mail server speaks first.
type bytewise struct{ r io.Reader }

func (b bytewise) Read(p []byte) (int, error) { return b.r.Read(p[:min(len(p), 1)]) }
