package client

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestIdentityIsNotFetchedWithoutTLS(t *testing.T) {
	s := newService(t)
	plain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"service_status":"Open","service_certificate":%q}`, s.cert)
	}))
	defer plain.Close()
	srv := s.only("http/1.1", http.RedirectHandler(plain.URL, http.StatusTemporaryRedirect).ServeHTTP)
	if _, err := FetchIdentity(t.Context(), srv.URL, time.Minute); err == nil || !strings.Contains(err.Error(), "without TLS") {
		t.Errorf("got %v, want a refusal of the redirect to an address without TLS", err)
	}
}
