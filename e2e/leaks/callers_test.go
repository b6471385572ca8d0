//go:build e2e

package leaks

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// caller is somebody with a plain HTTP client, which keeps its connections and cookies, and follows redirects.
type caller struct {
	t         *testing.T
	name      string
	client    *http.Client
	transport *http.Transport
	header    http.Header
}

type response struct {
	request string // the method and the URL
	path    string // after all redirects
	status  int
	header  http.Header
	body    []byte
	marks   []*mark
}

func (r response) errorf(format string, a ...any) error {
	return fmt.Errorf("%s: %s: status %d: %.300q", r.request, fmt.Sprintf(format, a...), r.status, r.body)
}

// newCaller returns a caller without a credential.
func (s *service) newCaller(name string) *caller {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(harness.ReadText(s.t, s.cert)))
	if s.server != nil {
		roots.AppendCertsFromPEM([]byte(harness.ReadText(s.t, s.path("synod-server/ca.pem"))))
	}
	// Each caller has its own address, because the server limits the failed sign-ins of one.
	s.callers++
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, s.callers)}}
	transport := &http.Transport{DialContext: dialer.DialContext, TLSClientConfig: &tls.Config{RootCAs: roots}}
	s.t.Cleanup(transport.CloseIdleConnections)
	client := &http.Client{Transport: transport, Jar: testkit.Must(cookiejar.New(nil)), Timeout: patience}
	return &caller{t: s.t, name: name, client: client, transport: transport, header: http.Header{"Content-Type": {"application/json"}}}
}

func (s *service) keyPair(keys string) tls.Certificate {
	return testkit.Must(tls.LoadX509KeyPair(s.path(keys+"_cert.pem"), s.path(keys+"_privk.pem")))
}

func (s *service) withKey(name, keys string) *caller {
	c := s.newCaller(name)
	c.transport.TLSClientConfig.Certificates = []tls.Certificate{s.keyPair(keys)}
	return c
}

func (s *service) idOf(keys string) string {
	digest := sha256.Sum256(s.keyPair(keys).Certificate[0])
	return hex.EncodeToString(digest[:])
}

func (c *caller) send(method, url, body string) (response, error) {
	request := testkit.Must(http.NewRequestWithContext(c.t.Context(), method, url, strings.NewReader(body)))
	maps.Copy(request.Header, c.header)
	answer, err := c.client.Do(request)
	if err != nil {
		return response{}, err
	}
	defer answer.Body.Close()
	got := response{request: method + " " + url, path: answer.Request.URL.Path, status: answer.StatusCode, header: answer.Header}
	if strings.HasPrefix(answer.Header.Get("Content-Type"), "text/event-stream") {
		got.body, err = firstEvent(answer.Body)
	} else {
		got.body, err = io.ReadAll(answer.Body)
	}
	return got, err
}

// firstEvent reads a stream, which never ends, up to its first data.
func firstEvent(stream io.Reader) ([]byte, error) {
	lines := bufio.NewReader(stream)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil || bytes.HasPrefix(line, []byte("data:")) {
			return line, err
		}
	}
}

func (c *caller) call(method, url, body string) response {
	c.t.Helper()
	got, err := c.send(method, url, body)
	if err != nil {
		c.t.Fatalf("%s: %s %s: %v", c.name, method, url, err)
	}
	return got
}

// must is call for a request that has to succeed.
func (c *caller) must(method, url, body string) response {
	c.t.Helper()
	got := c.call(method, url, body)
	if got.status >= http.StatusMultipleChoices {
		c.t.Fatal(got.errorf("%s is refused", c.name))
	}
	return got
}

// try calls a route, and finds the marks in the response's body and headers.
func (s *service) try(c *caller, base string, r route) response {
	s.t.Helper()
	body := "{}"
	if r.isRead() {
		body = ""
	}
	got := c.call(r.method, base+s.fill(r), body)
	found, isKnown := s.scanned[string(got.body)]
	if !isKnown {
		found = marksIn(got.body, s.allMarks())
		s.scanned[string(got.body)] = found
	}
	got.marks = append(marksIn(fmt.Append(nil, got.header), []*mark{s.private, s.public}), found...)
	return got
}
