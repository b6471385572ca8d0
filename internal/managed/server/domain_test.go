package server

import (
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/endpoint"
)

func TestDomainIsADNSName(t *testing.T) {
	for domain, want := range map[string]bool{
		"networks.example": true, "localhost": true, "1-a.xn--p1ai": true,
		"*.example": false, ".example": false, "example.": false, "a.example:443": false, "https://a.example": false, "A.example": false,
		"192.0.2.1": false, "a_b.example": false, "bücher.example": false, strings.Repeat("a", 64) + ".example": false, strings.Repeat("a.", 100) + "a": false,
	} {
		var c Config
		c.Endpoint.Domain = domain
		if err := c.check(); (err == nil) != want {
			t.Errorf("%s: got %v, want it accepted: %t", domain, err, want)
		}
	}
}

func TestDomainsAreKeptUnlessRefused(t *testing.T) {
	s := &Server{Options: Options{Data: t.TempDir()}}
	store := testkit.Must(model.OpenStore(t.Context(), s.path("server.db"), time.Now))
	defer store.Close()
	id := model.NetworkID{Subscription: "s", Group: "g", Name: "bank"}
	testkit.Must(store.PutDesired(t.Context(), model.Network{ID: id}, model.Precondition{}, nil))
	testkit.NoError(t, store.PutStatus(t.Context(), id, model.Status{AppURI: "https://bank.old.example", PortURI: "https://ports.example:8500"}))
	start := func(url, domain string, hosts ...string) (r *running, err error) {
		s.Config.PublicURL, s.Config.Endpoint.Domain, s.Config.Hosts = url, domain, hosts
		r = &running{store: store, url: url}
		r.used, err = s.rememberHosts(t.Context(), r)
		return r, err
	}
	for _, c := range []struct{ url, host string }{
		{"https://portal.new.example", "a.example"},
		{"https://portal.old.example", "a.example"},
		{"https://portal.example", "*.NEW.example"},
	} {
		_, err := start(c.url, "new.example", c.host)
		if err == nil || !strings.Contains(err.Error(), "the domain of its networks") {
			t.Errorf("%+v: got %v, want a refusal", c, err)
		}
		if found := s.checkPorts(t.Context()); c.url != "https://portal.old.example" && found.Result != "failed" {
			t.Errorf("%+v: the doctor finds %+v, want a failure", c, found)
		}
	}
	r := testkit.Must(start("https://new.example:8400", "new.example"))
	want := []string{"bank.new.example", "readers.bank.new.example", "bank.old.example", "readers.bank.old.example"}
	if got := r.shared.CertificateHosts("bank"); !slices.Equal(got, want) || r.shared.Port != "8400" {
		t.Errorf("got %v at port %s, want %v at 8400", got, r.shared.Port, want)
	}
	if got := r.used.Networks; !slices.Equal(got, []string{"ports.example"}) {
		t.Errorf("the nodes of all networks get %v, want only ports.example", got)
	}
	testkit.NoError(t, store.PutStatus(t.Context(), id, model.Status{AppURI: "https://ports.example:8500"}))
	r = testkit.Must(start("https://new.example:8400", ""))
	if r.shared.DomainOf("bank.old.example") == "" {
		t.Error("the earlier name no longer leads to the network")
	}
}

func TestPortalServesNoNameOfANetwork(t *testing.T) {
	shared := &endpoint.SharedPort{Domain: "net.example"}
	for name, covers := range map[string]bool{
		"*.net.example": true, "Bank.Net.Example": true, "*.bank.net.example": true, "net.example": false, "*.example": false, "planet.example": false,
	} {
		err := checkCoverage(shared, &x509.Certificate{DNSNames: []string{"portal.example", name}})
		if (err != nil) != covers {
			t.Errorf("a certificate for %s: got %v, want it refused: %t", name, err, covers)
		}
	}
	for host, want := range map[string]int{"bank.net.example": 421, "BANK.net.example.:8400": 421, "net.example:8400": 404, "[::1]:8400": 404} {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", http.NoBody)
		r.Host = host
		refuseNetworks(shared, http.NotFoundHandler()).ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("a request for %s: got %d, want %d", host, w.Code, want)
		}
	}
}
