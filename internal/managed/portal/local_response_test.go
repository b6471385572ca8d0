package portal

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/textproto"
	"net/url"
	"slices"
	"strings"
	"testing"
)

func TestLocalPassesListedHeadersOnly(t *testing.T) {
	up := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for name, value := range map[string]string{
			"Clear-Site-Data": `"storage"`, "Refresh": "0; url=/", "Link": "</x>; rel=preload", "Service-Worker-Allowed": "/",
			"Access-Control-Allow-Origin": "*", "Location": "/elsewhere", "Cache-Control": "max-age=999", "Content-Type": "text/html",
			"Set-Cookie": cookieName + "=v; Domain=localhost; SameSite=None", "X-Request-Id": "r1", "Trailer": "Server-Timing",
		} {
			w.Header().Set(name, value)
		}
		w.WriteHeader(http.StatusEarlyHints)
		w.WriteHeader(http.StatusFound)
		_, _ = io.WriteString(w, "answer")
		w.Header().Set("Server-Timing", "x")
	}))
	defer up.Close()
	upstream, err := url.Parse(up.URL)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(up.Certificate())
	local := httptest.NewUnstartedServer(nil)
	local.Config.Handler = Local(nil, upstream, &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}, local.Listener.Addr(), slog.New(slog.DiscardHandler))
	local.Start()
	defer local.Close()

	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{Got1xxResponse: func(status int, h textproto.MIMEHeader) error {
		t.Errorf("got status %d with %v, want the final response only", status, h)
		return nil
	}})
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, local.URL+"/portal/v1/summary", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := local.Client().Transport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if body, err := io.ReadAll(resp.Body); err != nil || string(body) != "answer" || len(resp.Trailer) > 0 {
		t.Errorf("got %q, %v and the trailers %v, want the body alone", body, err, resp.Trailer)
	}
	resp.Header.Del("Date")
	want := http.Header{
		"Cache-Control": {"no-store"}, "Content-Type": {"application/octet-stream"}, "X-Content-Type-Options": {"nosniff"}, "X-Request-Id": {"r1"},
		"Content-Security-Policy": {"default-src 'none'; form-action 'none'; frame-ancestors 'none'"},
		"Set-Cookie":              {localCookie + "=v; Path=/; HttpOnly; SameSite=Strict"},
	}
	if !maps.EqualFunc(resp.Header, want, slices.Equal) {
		t.Errorf("got %v, want %v", resp.Header, want)
	}
}

// The server may respond without reading the body, and net/http then closes the browser's body.
func TestLocalReadsTheBodyBeforeItConnects(t *testing.T) {
	up := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_ = respond(w, len(body))
	}))
	defer up.Close()
	upstream, err := url.Parse(up.URL)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(up.Certificate())
	body, unread := strings.NewReader("{}"), -1
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{GetConn: func(string) { unread = body.Len() }})
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "http://localhost:1/portal/v1/networks/bank/tunnels", body)
	r.Header.Set("Origin", "http://localhost:1")
	r.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	Local(nil, upstream, &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}, &net.TCPAddr{Port: 1}, slog.New(slog.DiscardHandler)).ServeHTTP(w, r)
	if w.Body.String() != "2\n" || unread != 0 {
		t.Errorf("the server got %q bytes, and %d were unread at the start; want 2 and 0", w.Body, unread)
	}
}
