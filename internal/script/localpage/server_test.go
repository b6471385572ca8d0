package localpage

import (
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
)

// serve runs a server until the test ends, and returns the address of its page.
func serve(t *testing.T, s *Server) string {
	t.Helper()
	address, ended := make(chan string), make(chan error, 1)
	go func() { ended <- s.Run(t.Context(), "127.0.0.1:0", func(a string) error { address <- a; return nil }) }()
	select {
	case err := <-ended:
		t.Fatal(err)
		return ""
	case a := <-address:
		t.Cleanup(func() {
			if err := <-ended; err != nil {
				t.Error(err)
			}
		})
		return a
	}
}

func TestServerServesPageAndServiceOnLoopbackOnly(t *testing.T) {
	service := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", "script-src *")
		_, _ = io.WriteString(w, "service "+r.URL.RequestURI()+r.Header.Get("Cookie")) //nolint:gosec // the test's own server
	}))
	defer service.Close()
	at, err := url.Parse(service.URL)
	if err != nil {
		t.Fatal(err)
	}
	s := Server{
		Header: map[string]string{"content-security-policy": "own"}, Body: []byte("own page"),
		Service: at, ServiceCert: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: service.Certificate().Raw}),
	}
	page, foreign := serve(t, &s), s
	other, err := identity.NewMember("other", "", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	foreign.ServiceCert = []byte(other.CertPEM)
	for name, c := range map[string]struct {
		url, host, origin string
		status            int
		body, policy      string
	}{
		"the page":        {url: page, status: 200, body: "own page", policy: "own"},
		"the root":        {url: strings.TrimSuffix(page, "app/"), status: 200, body: "own page", policy: "own"},
		"an endpoint":     {url: page + "rows?a=%26", status: 200, body: "service /app/rows?a=%26", policy: "sandbox; default-src 'none'"},
		"another name":    {url: page, host: "site.example", status: 403, body: "another site"},
		"another site":    {url: page + "rows", origin: "https://site.example", status: 403, body: "another site"},
		"another service": {url: serve(t, &foreign) + "rows", status: 502, body: "certificate"},
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.url, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Host, req.Header = c.host, http.Header{"Origin": {c.origin}, "Cookie": {"private"}}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		if err := errors.Join(err, resp.Body.Close()); err != nil {
			t.Fatal(err)
		}
		policy := resp.Header.Get("Content-Security-Policy")
		if resp.StatusCode != c.status || !strings.Contains(string(body), c.body) || strings.Contains(string(body), "private") || policy != c.policy {
			t.Errorf("%s: %d %q with the policy %q", name, resp.StatusCode, body, policy)
		}
	}
	if err := s.Run(t.Context(), ":0", nil); !errors.Is(err, ErrNotLoopback) {
		t.Errorf("on all addresses: %v", err)
	}
}
