package client

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

func TestPipelineKeepsOrderAndStopsAtARefusal(t *testing.T) {
	const accepted = 2*pipelineDepth + 3
	var requests []Request
	for i := range accepted + 5 {
		requests = append(requests, Request{Method: http.MethodPost, Path: fmt.Sprint("/app/", i), Body: []byte("x")})
	}
	for _, c := range []struct{ protocol, via string }{{"http/1.1", ""}, {"h2", ""}, {"http/1.1", "/app/"}, {"http/1.1", "/node/primary"}} {
		var next atomic.Int64
		s := newService(t)
		primary := s.only(c.protocol, func(w http.ResponseWriter, r *http.Request) {
			if n := next.Load(); n == accepted || r.URL.Path != fmt.Sprint("/app/", n) || r.Header.Get("Authorization") != "Bearer t" {
				refuseWith(w, http.StatusConflict, "Full")
				return
			}
			next.Add(1)
		})
		first := primary
		if c.via != "" {
			first = s.only(c.protocol, func(w http.ResponseWriter, r *http.Request) {
				if !strings.HasPrefix(r.URL.Path, c.via) {
					http.NotFound(w, r)
					return
				}
				http.Redirect(w, r, primary.URL+r.URL.Path, http.StatusTemporaryRedirect) //nolint:gosec // the test's own server
			})
		}
		if _, err := newService(t).dial(first.URL, WithToken("t")).Pipeline(t.Context(), requests); !is[*tls.CertificateVerificationError](err) {
			t.Errorf("%v: got %v from another service, want a refused certificate", c, err)
		}
		if done, err := s.dial(first.URL, WithToken("t")).Pipeline(t.Context(), requests); done != accepted || !hasCode(err, "Full") {
			t.Errorf("%v: got %d, %v, want %d and the refusal", c, done, err, accepted)
		}
	}
}
