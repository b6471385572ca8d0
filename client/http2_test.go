package client

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// only starts a node of the service that speaks one protocol.
func (s *service) only(protocol string, h http.HandlerFunc) *httptest.Server {
	s.t.Helper()
	srv := httptest.NewUnstartedServer(withVersion(h))
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{s.node()}, ClientAuth: tls.RequestClientCert, NextProtos: []string{protocol}}
	srv.EnableHTTP2 = protocol == "h2"
	srv.Config.ErrorLog = log.New(io.Discard, "", 0)
	srv.StartTLS()
	s.t.Cleanup(srv.Close)
	return srv
}

// TestClientSpeaksTheProtocolOfTheInterface has every way to ask a node speak what its interface
// speaks.
func TestClientSpeaksTheProtocolOfTheInterface(t *testing.T) {
	for protocol, version := range map[string]int{"h2": 2, "http/1.1": 1} {
		s := newService(t)
		srv := s.only(protocol, func(w http.ResponseWriter, r *http.Request) {
			if r.ProtoMajor != version {
				t.Errorf("%s came over %s, want %s", r.URL, r.Proto, protocol)
			}
			switch r.URL.Path {
			case "/node/network":
				fmt.Fprintf(w, `{"service_status":"Open","service_certificate":%q}`, s.cert)
			case "/node/changes":
				_, _ = io.WriteString(w, "id: 2.1\ndata: {}\n\n")
			default:
				_, _ = io.WriteString(w, `"ok"`)
			}
		})
		for name, opts := range map[string][]Option{"plain": nil, "with expired certificates": {WithExpiredCertificates()}} {
			var out string
			if _, err := s.dial(srv.URL, opts...).Get(t.Context(), "/app/x", &out); err != nil || out != "ok" {
				t.Errorf("%s, %s: got %q, %v, want ok", protocol, name, out, err)
			}
		}
		if _, err := FetchIdentity(t.Context(), srv.URL, time.Minute); err != nil {
			t.Errorf("%s: identity: %v", protocol, err)
		}
		if err := s.dial(srv.URL).Follow(t.Context(), Feed{Path: "/node/changes"}, func(Event) error { return io.EOF }); err != io.EOF {
			t.Errorf("%s: feed: %v", protocol, err)
		}
	}
}

// TestClientAsksPrimaryWhenFollowerCannotForward has a follower that forwards nothing, as over
// HTTP/2: the client asks the primary.
func TestClientAsksPrimaryWhenFollowerCannotForward(t *testing.T) {
	s := newService(t)
	refuse := func(w http.ResponseWriter) {
		w.WriteHeader(http.StatusNotImplemented)
		_, _ = io.WriteString(w, `{"error":{"code":"NotImplemented","message":"Request cannot be forwarded to primary on HTTP/2 interface."}}`)
	}
	primary := s.only("h2", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		switch r.URL.Path {
		case "/node/primary":
			return
		case "/app/never":
			refuse(w)
			return
		}
		if err != nil || r.Method != http.MethodPost || r.URL.String() != "/app/x%2Fy?z=1" {
			t.Errorf("got %s %s, %v, want POST %s", r.Method, r.URL, err, "/app/x%2Fy?z=1")
		}
		_, _ = w.Write(body)
	})
	follower := s.only("h2", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/node/primary" && r.Method == http.MethodHead {
			w.Header().Set("location", primary.URL+"/node/primary")
			w.WriteHeader(http.StatusPermanentRedirect)
			return
		}
		refuse(w)
	})
	var out string
	if _, err := s.dial(follower.URL).Post(t.Context(), "/app/x%2Fy?z=1", "written", &out); err != nil || out != "written" {
		t.Errorf("got %q, %v, want written", out, err)
	}
	if resp, err := s.dial(follower.URL).Post(t.Context(), "/app/never", "x", nil); err == nil || resp.Status != http.StatusNotImplemented {
		t.Errorf("the primary's own refusal: %+v, %v", resp, err)
	}
	primary.Close()
	var hinted interface{ Hint() string }
	_, err := s.dial(follower.URL).Post(t.Context(), "/app/x", "x", nil)
	if want := "the primary, " + strings.TrimPrefix(primary.URL, "https://"); err == nil || !strings.Contains(err.Error(), want) || !errors.As(err, &hinted) || !strings.Contains(hinted.Hint(), "elect") {
		t.Errorf("with a primary that has ended: %v, want %q", err, want)
	}
}

// TestReadsAfterWrites: where a node forwards nothing, the client reads from the primary what
// it has written there, for as long as that responds.
func TestReadsAfterWrites(t *testing.T) {
	s := newService(t)
	written := 0
	primary := s.only("h2", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/app/dies" {
			written++
			panic(http.ErrAbortHandler)
		}
		_, _ = io.WriteString(w, `"primary"`)
	})
	follower := s.only("h2", func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/node/primary":
			w.Header().Set("location", primary.URL+"/node/primary")
			w.WriteHeader(http.StatusPermanentRedirect)
		case r.Method == http.MethodPost:
			w.WriteHeader(http.StatusNotImplemented)
			_, _ = io.WriteString(w, `{"error":{"code":"NotImplemented","message":"Request cannot be forwarded to primary on HTTP/2 interface."}}`)
		default:
			_, _ = io.WriteString(w, `"backup"`)
		}
	})
	c := s.dial(follower.URL)
	read := func(path, want string) {
		t.Helper()
		var from string
		if _, err := c.Get(t.Context(), path, &from); err != nil || from != want {
			t.Errorf("%s comes from the %s, %v; want the %s", path, from, err, want)
		}
	}
	write := func() {
		t.Helper()
		if _, err := c.Post(t.Context(), "/app/x", "x", nil); err != nil {
			t.Fatal(err)
		}
	}
	read("/app/x", "backup")
	write()
	read("/app/x", "primary")
	read("/node/tx?transaction_id=2.1", "primary")
	read("/node/state", "backup")
	// What may have been done is not sent again.
	if _, err := c.Post(t.Context(), "/app/dies", "x", nil); err == nil || written != 1 {
		t.Errorf("%v after %d times", err, written)
	}
	read("/app/x", "backup")
	write()
	primary.CloseClientConnections()
	primary.Close()
	read("/app/x", "backup")
}
