package portal_test

import (
	"bufio"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the store's driver

	"synod/internal/base/holders"
	"synod/internal/managed/alerts"
	"synod/internal/managed/azure"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/portal"
	"synod/internal/store/founding"
)

const token = "the-development-token"

// service is a control plane with one network whose only node is node.
type service struct {
	*testing.T
	url    string
	client *http.Client
	portal *portal.Portal
	config portal.Config // of portal
	store  *model.Store
	moved  atomic.Int64 // of the portal's clock
	reads  atomic.Int64 // times that the ledger's files were listed
	unread error        // why they cannot be

	members     map[string]bool   // those that the node lists
	certificate *x509.Certificate // of the portal's server
}

func newService(t *testing.T, node http.HandlerFunc) *service {
	t.Helper()
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	s := &service{T: t, store: store}
	auth, err := azure.NewAuth(azure.AuthConfig{Token: token, Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	api, err := azure.NewServer(t.Context(), azure.Config{Store: store, Auth: auth, Now: time.Now, Log: slog.New(slog.DiscardHandler), PortalURL: "https://synod.example/portal/"})
	if err != nil {
		t.Fatal(err)
	}
	s.config = portal.Config{
		Store: store, ARM: api, Files: portal.SampleFiles(t), Token: token, Key: [32]byte{1}, Logger: slog.New(slog.DiscardHandler),
		Certificate: func() *x509.Certificate { return s.certificate },
		Now:         func() time.Time { return time.Now().Add(time.Duration(s.moved.Load())) },
		Ledger: func(context.Context, model.Network) (nodefiles.Source, error) {
			if s.unread != nil {
				return nil, s.unread
			}
			s.reads.Add(1)
			return nodefiles.Dirs{Ledgers: []string{filepath.Join("..", "..", "store", "check", "testdata", "ledger")}, Unfinished: true}, nil
		},
	}
	s.config.AskNode = func(context.Context, model.Network, string, string) ([]byte, error) {
		return json.Marshal(founding.Answer{Holders: &holders.List{Members: s.members, Users: []string{"as the operator"}}})
	}
	files := t.TempDir()
	if s.config.Notifier, err = notify.New(t.Context(), notify.Options{Document: store.Document("notifications"), Log: s.config.Logger}); err != nil {
		t.Fatal(err)
	}
	if s.config.Alerts, err = alerts.New(t.Context(), alerts.Options{Document: store.Document("alerts"), Notify: s.config.Notifier.Send, Log: s.config.Logger}); err != nil {
		t.Fatal(err)
	}
	if s.config.Decisions, err = decisions.Open(t.Context(), filepath.Join(files, "d"), s.config.Logger); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.config.Decisions.Close() })
	if s.portal, err = portal.New(s.config); err != nil {
		t.Fatal(err)
	}
	if node == nil {
		node = func(http.ResponseWriter, *http.Request) {}
	}
	behind := httptest.NewTLSServer(node)
	t.Cleanup(behind.Close)
	n := model.Network{ID: model.NetworkID{Subscription: "s", Group: "g", Name: "Net-1"}, Desired: model.Desired{
		NodeCount: 1, RunningState: model.RunningActive, Backup: model.BackupPolicy{Target: "https://store/?sig=secret"},
	}}
	if _, err := store.PutDesired(t.Context(), n, model.Precondition{}, nil); err != nil {
		t.Fatal(err)
	}
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: behind.Certificate().Raw})
	status := model.Status{ProvisioningState: model.StateSucceeded, ServiceCertificate: string(cert), Nodes: []model.NodeStatus{
		{Ordinal: 0, NodeID: strings.Repeat("ab", 32), Address: behind.Listener.Addr().String(), Role: model.RolePrimary, Health: model.HealthOk},
	}, LastBackup: &model.BackupRecord{Share: "b", Target: "https://store/?sig=secret"}}
	if err := store.PutStatus(t.Context(), n.ID, status); err != nil {
		t.Fatal(err)
	}
	front := httptest.NewUnstartedServer(s.portal)
	front.EnableHTTP2 = true
	front.StartTLS()
	t.Cleanup(front.Close)
	s.url, s.client, s.certificate = front.URL, front.Client(), front.Certificate()
	s.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return s
}

// ask sends a request with headers given as pairs and returns status and body.
func (s *service) ask(method, path, body string, headers ...string) (*http.Response, string) {
	s.Helper()
	r, err := http.NewRequestWithContext(s.Context(), method, s.url+path, strings.NewReader(body))
	if err != nil {
		s.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1]) //nolint:gosec // a wrong index fails the test
	}
	resp, err := s.client.Do(r)
	if err != nil {
		s.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		s.Fatal(err)
	}
	return resp, string(b)
}

func (s *service) want(status int, method, path, body string, headers ...string) string {
	s.Helper()
	resp, text := s.ask(method, path, body, headers...)
	if resp.StatusCode != status {
		s.Errorf("%s %s: %d, want %d: %s", method, path, resp.StatusCode, status, text)
	}
	return text
}

// signIn returns the cookie of a new session.
func (s *service) signIn() string {
	s.Helper()
	resp, text := s.ask("POST", "/portal/v1/session", `{"code":"`+s.portal.NewCode()+`"}`, "Origin", s.url, "Content-Type", "application/json")
	if resp.StatusCode != http.StatusOK || len(resp.Cookies()) != 1 {
		s.Fatalf("sign in: %d %s", resp.StatusCode, text)
	}
	c := resp.Cookies()[0]
	if !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteStrictMode || strings.Contains(c.Value, token) {
		s.Errorf("cookie %v", c)
	}
	return cookieOf(resp)
}

func TestRequestsNeedAValidSession(t *testing.T) {
	s := newService(t, nil)
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "")
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "", "Cookie", "__Host-synod=AAAA")
	post := []string{"Origin", s.url, "Content-Type", "application/json"}
	code := s.portal.NewCode()
	s.want(http.StatusOK, "POST", "/portal/v1/session", `{"code":"`+code+`"}`, post...)
	s.want(http.StatusUnauthorized, "POST", "/portal/v1/session", `{"code":"`+code+`"}`, post...) // once
	old := s.portal.NewCode()
	s.moved.Store(int64(11 * time.Minute))
	s.want(http.StatusUnauthorized, "POST", "/portal/v1/session", `{"code":"`+old+`"}`, post...) // too old
	s.want(http.StatusOK, "POST", "/portal/v1/session", `{"token":"`+token+`"}`, post...)
	s.want(http.StatusUnauthorized, "POST", "/portal/v1/session", `{"token":"another"}`, post...)
	s.want(http.StatusForbidden, "POST", "/portal/v1/session", `{"token":"`+token+`"}`, "Origin", "https://elsewhere", "Content-Type", "application/json")
	s.want(http.StatusForbidden, "POST", "/portal/v1/session", `{"token":"`+token+`"}`, "Content-Type", "application/json")
	s.want(http.StatusUnsupportedMediaType, "POST", "/portal/v1/session", `token=x`, "Origin", s.url, "Content-Type", "application/x-www-form-urlencoded")

	cookie := s.signIn()
	if text := s.want(http.StatusOK, "GET", "/portal/v1/session", "", "Cookie", cookie); !strings.Contains(text, `"until"`) {
		t.Errorf("got %v, want %#q in it", text, `"until"`)
	}
	s.moved.Store(int64(24 * time.Hour))
	if text := s.want(http.StatusOK, "GET", "/portal/v1/session", "", "Cookie", cookie); text != "{}\n" {
		t.Errorf("got %v, want %q", text, "{}\n")
	}
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "", "Cookie", cookie)
}

// TestOversizedTokenIsRefusedWithTheLimit names the limit for a token that no cookie holds.
func TestOversizedTokenIsRefusedWithTheLimit(t *testing.T) {
	s := newService(t, nil)
	for _, size := range []int{2801, 10_000} {
		text := s.want(http.StatusRequestEntityTooLarge, "POST", "/portal/v1/session", `{"token":"`+strings.Repeat("x", size)+`"}`,
			"Origin", s.url, "Content-Type", "application/json")
		if !strings.Contains(text, "the limit is 2800 bytes") {
			t.Errorf("%d bytes: %s", size, text)
		}
	}
}

// Who has signed out is signed out everywhere: a copy of the cookie is worth nothing,
// here or after a restart, and an event stream that it opened ends at once.
func TestSignOutEndsCookieCopiesAndStreams(t *testing.T) {
	s := newService(t, nil)
	cookie, other := s.signIn(), s.signIn()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second) // of the stream, should it not end
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+"/portal/v1/events", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Cookie", cookie)
	stream, err := s.client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Body.Close()
	s.want(http.StatusOK, "GET", "/portal/v1/summary", "", "Cookie", cookie)
	s.want(http.StatusForbidden, "DELETE", "/portal/v1/session", "", "Cookie", cookie, "Origin", "https://elsewhere")
	s.want(http.StatusNoContent, "DELETE", "/portal/v1/session", "", "Cookie", cookie, "Origin", s.url)
	if b, err := io.ReadAll(stream.Body); err != nil || !strings.Contains(string(b), "resync") {
		t.Errorf("the stream ended with %q, %v", b, err)
	}
	again, err := portal.New(s.config)
	if err != nil {
		t.Fatal(err)
	}
	restarted := httptest.NewTLSServer(again)
	defer restarted.Close()
	for _, at := range []*service{s, {T: t, url: restarted.URL, client: restarted.Client()}} {
		// The last digit holds bits that no byte has: in another spelling it is the same cookie.
		for _, copied := range []string{cookie, cookie[:len(cookie)-1] + string(cookie[len(cookie)-1]+1)} {
			at.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "", "Cookie", copied)
		}
		at.want(http.StatusOK, "GET", "/portal/v1/summary", "", "Cookie", other)
	}
	s.want(http.StatusNoContent, "DELETE", "/portal/v1/session", "", "Cookie", cookie, "Origin", s.url) // again
}

// A browser gives the cookie to every port of the host, so that a network's application
// can read it there. Without the key, which only the portal's pages have, it signs in
// nobody. Pages of earlier releases give no key.
func TestCookieWithoutItsKey(t *testing.T) {
	s := newService(t, nil)
	const key = "0123456789abcdef0123456789abcdef"
	post := []string{"Origin", s.url, "Content-Type", "application/json"}
	resp, text := s.ask("POST", "/portal/v1/session", `{"token":"`+token+`","key":"`+key+`"}`, post...)
	if resp.StatusCode != http.StatusOK || strings.Contains(text, key) {
		t.Fatalf("got %v, %v, want %d and no %q in it", resp.StatusCode, text, http.StatusOK, key)
	}
	cookie := cookieOf(resp)
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "", "Cookie", cookie)
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "", "Cookie", cookie, "X-Synod-Session", key[1:])
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/events?key=", "", "Cookie", cookie)
	s.want(http.StatusOK, "GET", "/portal/v1/summary", "", "Cookie", cookie, "X-Synod-Session", key)
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary?key="+key, "", "Cookie", cookie)
	s.want(http.StatusBadRequest, "POST", "/portal/v1/session", `{"token":"`+token+`","key":"short"}`, post...)
	s.want(http.StatusOK, "GET", "/portal/v1/summary", "", "Cookie", s.signIn())
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "", "Cookie", s.signIn(), "X-Synod-Session", key)
}

func cookieOf(r *http.Response) string { return r.Cookies()[0].Name + "=" + r.Cookies()[0].Value }

// A browser gives the cookie to pages of other ports of this host too, such as those of
// networks' applications. They get no response.
func TestOtherSitesRead(t *testing.T) {
	s := newService(t, nil)
	cookie := s.signIn()
	for _, path := range []string{"/portal/v1/summary", "/portal/v1/events", "/portal/v1/networks/net-1/node/any/node/network", "/portal/v1/arm/subscriptions?api-version=2020-01-01"} {
		s.want(http.StatusForbidden, "GET", path, "", "Cookie", cookie, "Sec-Fetch-Site", "same-site")
		s.want(http.StatusForbidden, "GET", path, "", "Cookie", cookie, "Origin", "https://elsewhere")
	}
	s.want(http.StatusOK, "GET", "/portal/v1/summary", "", "Cookie", cookie, "Sec-Fetch-Site", "same-origin")
	s.want(http.StatusOK, "GET", "/portal/v1/summary", "", "Cookie", cookie, "Sec-Fetch-Site", "none")
}

func TestViewsHoldNoSecret(t *testing.T) {
	s := newService(t, nil)
	cookie := s.signIn()
	for _, path := range []string{"/portal/v1/summary", "/portal/v1/networks/net-1"} {
		text := s.want(http.StatusOK, "GET", path, "", "Cookie", cookie)
		if !strings.Contains(text, `"name":"Net-1"`) || strings.Contains(text, "secret") {
			t.Errorf("%s: got %s, want the network without a secret", path, text)
		}
	}
	s.want(http.StatusNotFound, "GET", "/portal/v1/networks/none", "", "Cookie", cookie)
	s.want(http.StatusNotFound, "GET", "/portal/v1/operations/none", "", "Cookie", cookie)
	s.want(http.StatusNotFound, "GET", "/portal/v1/nothing", "", "Cookie", cookie)
	if text := s.want(http.StatusOK, "GET", "/portal/v1/arm/subscriptions?api-version=2020-01-01", "", "Cookie", cookie); !strings.Contains(text, model.DefaultSubscription) {
		t.Errorf("got %v, want %q in it", text, model.DefaultSubscription)
	}
	s.want(http.StatusForbidden, "POST", "/portal/v1/arm/subscriptions/s/providers/x/register?api-version=2020-01-01", "{}", "Cookie", cookie, "Content-Type", "application/json")
	s.want(http.StatusNotFound, "GET", "/portal/v1/arm/metrics", "", "Cookie", cookie)
}

func TestNodeProxyPassesNoWriteToAnOldNode(t *testing.T) {
	s := newService(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("the old node got %s %s", r.Method, r.URL)
		}
		_, _ = io.WriteString(w, `{"ccf_version": "synod-0.5.0"}`)
	})
	cookie := s.signIn()
	const to = "/portal/v1/networks/net-1/node/primary/gov/members/proposals"
	s.want(http.StatusOK, "GET", to, "", "Cookie", cookie)
	text := s.want(http.StatusConflict, "POST", to+":create", "signed", "Cookie", cookie, "Origin", s.url, "Content-Type", "application/cose")
	if !strings.Contains(text, "upgrade the service to 0.6.0 first") {
		t.Errorf("got %s, want the advice to upgrade", text)
	}
}

// What passes to a node is what members sign and what anybody may read;
// nothing of the session goes with it.
func TestNodeProxyPassesNoSessionData(t *testing.T) {
	s := newService(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/absent") {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("X-Ms-Ccf-Transaction-Id", "2.17")
		_, _ = io.WriteString(w, r.Method+" "+r.URL.String()+" "+string(body)+r.Header.Get("Cookie")+r.Header.Get("Authorization")) //nolint:gosec // the test's own server
	})
	cookie := s.signIn()
	const to = "/portal/v1/networks/net-1/node/"
	resp, text := s.ask("GET", to+"any/gov/service/info?api-version=2024-07-01", "", "Cookie", cookie, "Authorization", "Basic eDp4")
	if text != "GET /gov/service/info?api-version=2024-07-01 " || resp.Header.Get("X-Ms-Ccf-Transaction-Id") != "2.17" || resp.Header.Get("X-Synod-Node") == "" {
		t.Errorf("got %s %v, want the forwarded request, with the headers of transaction and node", text, resp.Header)
	}
	if text := s.want(http.StatusOK, "GET", to+"any/gov/service/javascript-modules/%2Fa%2Fb.js", "", "Cookie", cookie); text != "GET /gov/service/javascript-modules/%2Fa%2Fb.js " {
		t.Errorf("got %v, want %q", text, "GET /gov/service/javascript-modules/%2Fa%2Fb.js ")
	}
	cose := []string{"Cookie", cookie, "Origin", s.url, "Content-Type", "application/cose"}
	if text := s.want(http.StatusOK, "POST", to+"primary/gov/members/proposals:create?api-version=2024-07-01", "signed", cose...); text != "POST /gov/members/proposals:create?api-version=2024-07-01 signed" {
		t.Errorf("got %v, want the request echoed with its query and body", text)
	}
	s.want(http.StatusOK, "GET", to+strings.Repeat("ab", 32)+"/node/consensus", "", "Cookie", cookie)
	for _, path := range []string{"any/app/log/private", "any/node/../app/x", "any/metrics", strings.Repeat("cd", 32) + "/node/network"} {
		if resp, _ := s.ask("GET", to+path, "", "Cookie", cookie); resp.StatusCode < 300 {
			t.Errorf("%s passed", path)
		}
	}
	s.want(http.StatusNotFound, "GET", to+"any/gov/absent", "", "Cookie", cookie)
	s.want(http.StatusNoContent, "GET", to+"any/gov/absent", "", "Cookie", cookie, "X-Synod-Absent", "ok")
	s.want(http.StatusForbidden, "POST", to+"any/node/join", "x", cose...)
	s.want(http.StatusForbidden, "POST", to+"any/gov/x", "{}", "Cookie", cookie, "Origin", s.url, "Content-Type", "application/json")
	s.want(http.StatusRequestEntityTooLarge, "POST", to+"any/gov/x", strings.Repeat("x", 10<<20+1), cose...)

	other := newService(t, nil) // a node of another service responds at the address
	n, err := s.store.NetworkNamed(t.Context(), "net-1")
	if err != nil {
		t.Fatal(err)
	}
	foreign, err := other.store.NetworkNamed(t.Context(), "net-1")
	if err != nil {
		t.Fatal(err)
	}
	n.Status.Nodes[0].Address = foreign.Status.Nodes[0].Address
	n.Status.ServiceCertificate = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: selfSigned(t)}))
	if err := s.store.PutStatus(t.Context(), n.ID, n.Status); err != nil {
		t.Fatal(err)
	}
	s.want(http.StatusBadGateway, "GET", to+"any/node/network", "", "Cookie", cookie)
}

func TestPagesAreServedWithSecurityHeaders(t *testing.T) {
	s := newService(t, nil)
	resp, _ := s.ask("GET", "/portal/networks/net-1", "", "Accept", "text/html")
	csp := resp.Header.Get("Content-Security-Policy")
	if resp.StatusCode != http.StatusOK || !strings.Contains(csp, "require-trusted-types-for 'script'") || resp.Header.Get("Cache-Control") != "no-store" {
		t.Errorf("got %d %v, want 200 with trusted types and no-store", resp.StatusCode, resp.Header)
	}
	s.want(http.StatusNotFound, "GET", "/portal/networks/net-1", "", "Accept", "application/json")
	s.want(http.StatusNotFound, "GET", "/portal/nothing", "", "Accept", "image/png")
	s.want(http.StatusOK, "GET", "/portal/nothing", "", "Accept", "text/html") // the page says so
	for accept, status := range map[string]int{
		"": 200, "*/*": 200, "text/*;q=0.5": 200, "image/png, */*; q=0.1": 200, "TEXT/HTML": 200,
		"text/html;q=0, */*": 404, "application/json": 404, "image/*": 404,
	} {
		s.want(status, "GET", "/portal/", "", "Accept", accept)
		s.want(status, "HEAD", "/portal/", "", "Accept", accept)
	}
	s.want(http.StatusNotFound, "GET", "/portal/favicon.ico", "", "Accept", "image/png, */*")
	s.want(http.StatusNotFound, "GET", "/portal/v1/nothing", "", "Accept", "*/*")
	s.want(http.StatusNotFound, "GET", "/portal/assets/none.js", "", "Accept", "*/*")
	s.want(http.StatusNotFound, "GET", "/portal/assets/..%2f..%2fportal.go", "", "Accept", "*/*")
	if resp, _ := s.ask("GET", "/", ""); resp.Header.Get("Location") != "/portal/" {
		t.Errorf("got %+v, want Location %q", resp.Header, "/portal/")
	}
	if resp, _ := s.ask("GET", "/id/subscriptions/s/resourceGroups/g/providers/Microsoft.ConfidentialLedger/managedCCFs/net-1", ""); resp.Header.Get("Location") != "/portal/networks/net-1" {
		t.Errorf("got %+v, want Location %q", resp.Header, "/portal/networks/net-1")
	}
}

func TestEventStreamReportsChanges(t *testing.T) {
	s := newService(t, nil)
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+"/portal/v1/events", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Cookie", s.signIn())
	resp, err := s.client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	lines := bufio.NewScanner(resp.Body)
	next := func() string {
		for lines.Scan() {
			if line := lines.Text(); line != "" && !strings.HasPrefix(line, "retry") {
				return line
			}
		}
		t.Fatal("the stream ended", lines.Err())
		return ""
	}
	if a, b := next(), next(); a != "event: resync" || b != "data: {}" {
		t.Fatalf("got %v, %+v, want %q and %q", a, b, "event: resync", "data: {}")
	}
	op := &model.Operation{Network: model.NetworkID{Subscription: "s", Group: "g", Name: "Net-1"}, Kind: model.KindBackup}
	if err := s.store.StartOperation(t.Context(), op); err != nil {
		t.Fatal(err)
	}
	if got := next(); !strings.Contains(got, `"network":"Net-1"`) {
		t.Errorf("got %v, want %#q in it", got, `"network":"Net-1"`)
	}
}

func TestLedgerViewsShowEntriesWithoutLocalPaths(t *testing.T) {
	s := newService(t, nil)
	cookie := s.signIn()
	text := s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1/ledger?before=41", "", "Cookie", cookie)
	if !strings.Contains(text, `"rows":[{"tx":"2.40",`) || strings.Contains(text, "testdata") {
		t.Errorf("got %v, want rows from 2.40 and no local path", text[:200])
	}
	if text := s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1/ledger/40", "", "Cookie", cookie); !strings.Contains(text, `"transaction_id":"2.40"`) {
		t.Errorf("got %v, want %#q in it", text, `"transaction_id":"2.40"`)
	}
	s.want(http.StatusNotFound, "GET", "/portal/v1/networks/net-1/ledger/99999", "", "Cookie", cookie)
	s.want(http.StatusNotFound, "GET", "/portal/v1/networks/net-1/chunks/README.md", "", "Cookie", cookie)

	// Committed files do not change: once they are known, nodes are not asked again.
	before := s.reads.Load()
	for _, path := range []string{"ledger?before=41", "ledger/40", "chunks/ledger_31-59.committed"} {
		s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1/"+path, "", "Cookie", cookie)
	}
	if again := s.reads.Load() - before; again != 0 {
		t.Errorf("files were listed %d times", again)
	}
	if text := s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1/ledger", "", "Cookie", cookie); s.reads.Load() == before || !strings.Contains(text, `"file":"ledger_156"`) {
		t.Errorf("the newest entries are missing: %.200s", text)
	}
	s.unread = &model.Error{Code: "NoNodeRuns", Message: "Resume the network first."}
	if text := s.want(http.StatusConflict, "GET", "/portal/v1/networks/net-1/ledger", "", "Cookie", cookie); !strings.Contains(text, "Resume the network first") {
		t.Errorf("got %v, want %q in it", text, "Resume the network first")
	}
}
