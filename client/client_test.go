package client

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"synod"
	"synod/internal/crypto/identity"
)

// service is a service's identity that can make nodes.
type service struct {
	t    *testing.T
	cert string
	node func() tls.Certificate
}

func newService(t *testing.T) *service {
	t.Helper()
	now := time.Now().Add(-time.Minute)
	key, err := identity.NewKey(identity.Secp384r1)
	if err != nil {
		t.Fatal(err)
	}
	der, err := identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=CCF Service", NotBefore: now, Days: 1})
	if err != nil {
		t.Fatal(err)
	}
	cert, err := identity.ParseCertPEM([]byte(identity.CertPEM(der)))
	if err != nil {
		t.Fatal(err)
	}
	return &service{t: t, cert: identity.CertPEM(der), node: func() tls.Certificate {
		nodeKey, err := identity.NewKey(identity.Secp384r1)
		if err != nil {
			t.Fatal(err)
		}
		csr, err := identity.NewCSR(nodeKey, "CN=CCF Node", []string{"iPAddress:127.0.0.1"})
		if err != nil {
			t.Fatal(err)
		}
		nodePEM, err := identity.Endorse(csr, key, cert, now, 1)
		if err != nil {
			t.Fatal(err)
		}
		keyPEM, err := identity.KeyPEM(nodeKey)
		if err != nil {
			t.Fatal(err)
		}
		pair, err := tls.X509KeyPair([]byte(nodePEM), []byte(keyPEM))
		if err != nil {
			t.Fatal(err)
		}
		return pair
	}}
}

// serve starts a node of the service with the given behaviour.
func (s *service) serve(h http.HandlerFunc) *httptest.Server {
	s.t.Helper()
	srv := httptest.NewUnstartedServer(withVersion(h))
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{s.node()}, ClientAuth: tls.RequestClientCert}
	srv.Config.ErrorLog = log.New(io.Discard, "", 0) // refused handshakes are the point
	srv.StartTLS()
	s.t.Cleanup(srv.Close)
	return srv
}

// withVersion responds to the client's own request before its first write.
func withVersion(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == pathVersion {
			reply(w, http.StatusOK, object{"ccf_version": "synod-0.6.0"})
			return
		}
		h(w, r)
	}
}

func (s *service) dial(url string, opts ...Option) *Client {
	s.t.Helper()
	c, err := Dial(url, append([]Option{WithServiceCertificate([]byte(s.cert))}, opts...)...)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(c.Close)
	return c
}

func TestOnlyTheServiceIsTrusted(t *testing.T) {
	svc, other := newService(t), newService(t)
	srv := svc.serve(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `"ok"`) })
	var out string
	if _, err := svc.dial(srv.URL).Get(t.Context(), "/app/x", &out); err != nil || out != "ok" {
		t.Errorf("own service: %q, %v", out, err)
	}
	if _, err := other.dial(srv.URL).Get(t.Context(), "/app/x", &out); err == nil {
		t.Error("a node of another service was believed")
	}
	// The certificate names 127.0.0.1 and no other host.
	if _, err := svc.dial(strings.Replace(srv.URL, "127.0.0.1", "localhost", 1)).Get(t.Context(), "/app/x", &out); err == nil {
		t.Error("a node was believed under another name than in its certificate")
	}
}

func TestOwnDialerKeepsTheChecks(t *testing.T) {
	svc, other := newService(t), newService(t)
	srv := svc.serve(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `"ok"`) })
	tunnel := WithDialer(func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, srv.Listener.Addr().String())
	})
	const nowhere = "https://127.0.0.1:0"
	var out string
	if _, err := svc.dial(nowhere, tunnel).Get(t.Context(), "/app/x", &out); err != nil || out != "ok" {
		t.Errorf("own service: %q, %v", out, err)
	}
	if _, err := other.dial(nowhere, tunnel).Get(t.Context(), "/app/x", &out); err == nil {
		t.Error("a node of another service was believed")
	}
}

func TestDialRefusesInsecureOrMalformedSettings(t *testing.T) {
	cert := WithServiceCertificate([]byte(newService(t).cert))
	for name, tt := range map[string]struct {
		url  string
		opts []Option
		want error
	}{
		"plain HTTP":      {"http://127.0.0.1:1", []Option{cert}, ErrNotSecure},
		"no scheme":       {"127.0.0.1:8000", []Option{cert}, nil},
		"no host":         {"https://", []Option{cert}, ErrNotSecure},
		"a path":          {"https://h:1/app", []Option{cert}, nil},
		"a password":      {"https://u:p@h:1", []Option{cert}, nil},
		"no certificate":  {"https://h:1", nil, ErrNoServiceCertificate},
		"bad certificate": {"https://h:1", []Option{WithServiceCertificate([]byte("x"))}, nil},
		"bad identity":    {"https://h:1", []Option{cert, WithClientCertificate(nil, nil)}, nil},
		"bad timeout":     {"https://h:1", []Option{cert, WithTimeout(0)}, nil},
		"bad retries":     {"https://h:1", []Option{cert, WithRetries(-1)}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := Dial(tt.url, tt.opts...); err == nil || tt.want != nil && !errors.Is(err, tt.want) {
				t.Errorf("error is %v", err)
			}
		})
	}
}

// Only the race detector can fail this test for a write to an option.
func TestGoroutinesMayShareOptions(t *testing.T) {
	user, err := identity.NewUser("user", identity.Secp384r1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	opts := []Option{WithServiceCertificate([]byte(newService(t).cert)), WithClientCertificate([]byte(user.CertPEM), []byte(user.KeyPEM))}
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			if c, err := Dial("https://127.0.0.1:1", opts...); err != nil {
				t.Errorf("Dial: got %v, want a client", err)
			} else {
				c.Close()
			}
		})
	}
	wg.Wait()
}

func TestErrorsAreTyped(t *testing.T) {
	svc := newService(t)
	srv := svc.serve(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/app/json":
			w.WriteHeader(403)
			_, _ = io.WriteString(w, `{"error":{"code":"AuthorizationFailed","message":"no","details":[{"code":"c","message":"m","auth_policy":"p"}]}}`)
		case "/app/text":
			w.WriteHeader(502)
			_, _ = io.WriteString(w, strings.Repeat("x", 1000))
		case "/app/empty":
			w.WriteHeader(503)
		}
	})
	c := svc.dial(srv.URL)
	for path, want := range map[string]*synod.Error{
		"/app/json": {
			Status: 403, Code: "AuthorizationFailed", Message: "no",
			Details: []synod.ErrorDetail{{AuthPolicy: "p", Code: "c", Message: "m"}},
		},
		"/app/text":  {Status: 502, Code: "HTTP 502", Message: strings.Repeat("x", 200)},
		"/app/empty": {Status: 503, Code: "HTTP 503", Message: "Service Unavailable"},
	} {
		resp, err := c.Get(t.Context(), path, nil)
		var got *synod.Error
		if !errors.As(err, &got) || resp == nil {
			t.Fatalf("%s: got %v, want a response with an error of the service", path, err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", path, diff)
		}
	}
	if _, err := c.Get(t.Context(), "//elsewhere/x", nil); err == nil {
		t.Error("a path went to another host")
	}
}

func TestPostIsSentAgainOnlyAfter503WithRetryAfter(t *testing.T) {
	svc := newService(t)
	for name, tt := range map[string]struct {
		status     int
		retryAfter string
		want       int32 // requests
	}{
		"nothing was done":    {503, "0", 3},
		"503 without a time":  {503, "", 1},
		"an error":            {500, "0", 1},
		"an unreadable time":  {503, "soon", 1},
		"a result":            {200, "0", 1},
		"a negative interval": {503, "-1", 1},
	} {
		t.Run(name, func(t *testing.T) {
			var count atomic.Int32
			srv := svc.serve(func(w http.ResponseWriter, r *http.Request) {
				count.Add(1)
				if body, _ := io.ReadAll(r.Body); string(body) != `{"a":1}` {
					t.Errorf("body is %q", body)
				}
				if tt.retryAfter != "" {
					w.Header().Set("retry-after", tt.retryAfter)
				}
				w.WriteHeader(tt.status)
			})
			_, err := svc.dial(srv.URL, WithRetries(2)).Post(t.Context(), "/app/x", map[string]int{"a": 1}, nil)
			if (err != nil) != (tt.status >= 400) || count.Load() != tt.want {
				t.Errorf("%d requests, want %d; error %v", count.Load(), tt.want, err)
			}
		})
	}
}

func TestRetryEndsWithTheContext(t *testing.T) {
	svc := newService(t)
	srv := svc.serve(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("retry-after", "9999999999")
		w.WriteHeader(503)
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := svc.dial(srv.URL).Get(ctx, "/app/x", nil)
	var refused *synod.Error
	if !errors.Is(err, context.DeadlineExceeded) || !errors.As(err, &refused) {
		t.Errorf("error is %v", err)
	}
}

func TestRedirectsKeepMethodAndBody(t *testing.T) {
	svc, outsider := newService(t), newService(t)
	for _, status := range []int{307, 308} {
		primary := svc.serve(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			w.Header().Set("x-ms-ccf-transaction-id", "2.7")
			_ = json.NewEncoder(w).Encode(r.Method + " " + r.URL.RequestURI() + " " + string(body))
		})
		follower := svc.serve(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("location", primary.URL+r.URL.RequestURI())
			w.WriteHeader(status)
		})
		var out string
		resp, err := svc.dial(follower.URL).Post(t.Context(), "/app/x?y=1", 5, &out)
		if err != nil || out != "POST /app/x?y=1 5" || resp.TxID != (synod.TxID{View: 2, SeqNo: 7}) {
			t.Errorf("%d: got %q, %v, %v, want the request echoed, as transaction 2.7", status, out, resp, err)
		}
	}
	t.Run("to another service", func(t *testing.T) {
		var reached atomic.Bool
		evil := outsider.serve(func(http.ResponseWriter, *http.Request) { reached.Store(true) })
		follower := svc.serve(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("location", evil.URL)
			w.WriteHeader(307)
		})
		if _, err := svc.dial(follower.URL).Post(t.Context(), "/app/x", 1, nil); err == nil || reached.Load() {
			t.Error("another service was sent the request")
		}
	})
	t.Run("to plain HTTP", func(t *testing.T) {
		follower := svc.serve(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("location", "http://127.0.0.1:1/")
			w.WriteHeader(307)
		})
		if _, err := svc.dial(follower.URL).Get(t.Context(), "/app/x", nil); !errors.Is(err, ErrNotSecure) {
			t.Errorf("error is %v", err)
		}
	})
	t.Run("for ever", func(t *testing.T) {
		var count atomic.Int32
		loop := svc.serve(func(w http.ResponseWriter, _ *http.Request) {
			count.Add(1)
			w.Header().Set("location", "/app/y")
			w.WriteHeader(308)
		})
		if _, err := svc.dial(loop.URL).Get(t.Context(), "/app/x", nil); !errors.Is(err, ErrTooManyRedirects) || count.Load() != redirectsMax+1 {
			t.Errorf("error is %v after %d requests", err, count.Load())
		}
	})
}

func TestWaitCommittedPollsUntilStatusIsFinal(t *testing.T) {
	svc := newService(t)
	for name, tt := range map[string]struct {
		prefix    string
		responses []string
		want      error
	}{
		"committed after a while": {"/node", []string{"Unknown", "Pending", "Pending", "Committed"}, nil},
		"invalid":                 {"/node", []string{"Pending", "Invalid"}, ErrInvalid},
		"over a change of view":   {"/node", []string{"Pending", "", "", "Committed"}, nil},
		"an interface for /app":   {"/app", []string{"Pending", "", "Committed"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			var i atomic.Int32
			srv := svc.serve(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/node/tx" && tt.prefix == "/app" {
					w.WriteHeader(503) // as an interface that does not accept the endpoint
					return
				}
				if r.URL.RequestURI() != tt.prefix+"/tx?transaction_id=2.9" {
					t.Errorf("asked for %s", r.URL.RequestURI())
				}
				status := tt.responses[i.Add(1)-1]
				if status == "" {
					w.Header().Set("connection", "close")
					w.WriteHeader(500)
					_, _ = io.WriteString(w, `{"error":{"code":"SessionConsistencyLost","message":"Started in view 2, now in view 3."}}`)
					return
				}
				_ = json.NewEncoder(w).Encode(map[string]string{"status": status})
			})
			err := svc.dial(srv.URL).WaitCommitted(t.Context(), synod.TxID{View: 2, SeqNo: 9})
			if !errors.Is(err, tt.want) || int(i.Load()) != len(tt.responses) {
				t.Errorf("error is %v after %d questions", err, i.Load())
			}
		})
	}
}

func TestWaitIsSentAndReportedInHeaders(t *testing.T) {
	svc := newService(t)
	srv := svc.serve(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("x-synod-wait") != "receipt" {
			t.Errorf("x-synod-wait is %q", r.Header.Get("x-synod-wait"))
		}
		w.Header().Set("x-ms-ccf-transaction-id", "2.9")
		w.Header().Set("x-synod-status", "Committed")
		w.Header().Set("x-synod-receipt", `{"a":1}`)
		w.WriteHeader(204)
	})
	resp, err := svc.dial(srv.URL).Do(t.Context(), Request{Method: "PUT", Path: "/app/x", Wait: WaitReceipt})
	if err != nil || resp.TxStatus != synod.TxCommitted || string(resp.Receipt) != `{"a":1}` {
		t.Errorf("got %+v, %v, want a committed transaction with its receipt", resp, err)
	}
}

// TestSentRequestWithoutResponseDiffersFromUnsent: what was sent and not answered is told apart from what never left.
func TestSentRequestWithoutResponseDiffersFromUnsent(t *testing.T) {
	s := newService(t)
	release := make(chan struct{})
	silent := s.serve(func(w http.ResponseWriter, r *http.Request) { <-release })
	defer close(release)
	for name, tc := range map[string]struct {
		url  string
		sent bool
	}{
		"a service that is busy": {silent.URL, true},
		"nobody there":           {"https://127.0.0.1:1", false},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := Dial(tc.url, WithServiceCertificate([]byte(s.cert)), WithTimeout(200*time.Millisecond))
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			_, err = c.Submit(t.Context(), "members/proposals:create", []byte("x"))
			unanswered, ok := errors.AsType[*UnansweredError](err)
			if ok != tc.sent || err == nil {
				t.Fatalf("got %v (sent: %t), want an error (sent: %t)", err, ok, tc.sent)
			}
			if ok && (unanswered.Method != "POST" || !errors.Is(err, context.DeadlineExceeded) || !strings.HasPrefix(err.Error(), "no response in time to ")) {
				t.Errorf("got %v, want a POST without a response in time", err)
			}
		})
	}
}

// TestGovernanceRequestsGetALongerTimeout: members' scripts run before a service responds.
func TestGovernanceRequestsGetALongerTimeout(t *testing.T) {
	s := newService(t)
	node := s.serve(func(w http.ResponseWriter, r *http.Request) {})
	for name, tc := range map[string]struct {
		options  []Option
		app, gov time.Duration
	}{
		"by default": {nil, DefaultTimeout, GovernanceTimeout},
		"as told":    {[]Option{WithTimeout(time.Minute)}, time.Minute, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := Dial(node.URL, append(tc.options, WithServiceCertificate([]byte(s.cert)))...)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if c.attemptTimeout("POST", "/app/x") != tc.app || c.attemptTimeout("GET", "/gov/x") != tc.app || c.attemptTimeout("POST", "/gov/x") != tc.gov {
				t.Errorf("got %v %v %v, want %v, %v and %v", c.attemptTimeout("POST", "/app/x"), c.attemptTimeout("GET", "/gov/x"), c.attemptTimeout("POST", "/gov/x"), tc.app, tc.app, tc.gov)
			}
		})
	}
}
