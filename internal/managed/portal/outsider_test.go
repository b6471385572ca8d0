package portal_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod/internal/managed/portal"
)

func TestOutsidersGetOnlyWhatANetworkServesToEveryone(t *testing.T) {
	var asked atomic.Int64
	s := newService(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Cookie")+r.Header.Get("Authorization") != "" {
			t.Errorf("%s has credentials", r.URL)
		}
		if r.URL.Path == "/node/network" {
			asked.Add(1)
		}
		_, _ = w.Write([]byte(`{"service_certificate":"public","value":[]}`))
	})
	n, err := s.store.NetworkNamed(t.Context(), "net-1")
	if err != nil {
		t.Fatal(err)
	}
	n.Status.AppURI = "https://net-1.example:8500"
	if err := s.store.PutStatus(t.Context(), n.ID, n.Status); err != nil {
		t.Fatal(err)
	}
	const route = "/portal/v1/audit-record?address="
	s.want(http.StatusNotFound, "GET", route+n.Status.AppURI, "")
	s.want(http.StatusOK, "GET", route+n.Status.AppURI, "", "Cookie", s.signIn())

	s.config.PublicAudits = true
	public, err := portal.New(s.config)
	if err != nil {
		t.Fatal(err)
	}
	get := func(address string, status int, times int64) {
		t.Helper()
		w := httptest.NewRecorder()
		public.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "GET", route+address, nil))
		if w.Code != status || asked.Load() != times || strings.Contains(w.Body.String(), n.Status.Nodes[0].Address) {
			t.Errorf("%s: got %d after %d audits of the node: %s; want %d after %d", address, w.Code, asked.Load(), w.Body, status, times)
		}
	}
	get("https://"+n.Status.Nodes[0].Address, http.StatusNotFound, 1) // not a network's address
	get("", http.StatusNotFound, 1)
	get(n.Status.AppURI, http.StatusOK, 2)
	get(n.Status.AppURI+"/", http.StatusOK, 2)
	s.moved.Add(int64(2 * time.Minute))
	get(n.Status.AppURI, http.StatusOK, 3)
}
