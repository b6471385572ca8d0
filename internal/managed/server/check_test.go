package server

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

// An issuer whose metadata name another one signs no token that the server takes.
func TestDoctorChecksTheIssuer(t *testing.T) {
	response := ""
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, response) }))
	defer issuer.Close()
	s := &Server{}
	s.Config.OIDC.Issuer, s.Config.OIDC.Audience = issuer.URL, "synod"
	for text, want := range map[string]string{
		`{"issuer":"` + issuer.URL + `"}`:         "responds",
		`{"issuer":"https://sts.example/tenant"}`: "reports the name https://sts.example/tenant",
		`<html>`: "does not return the metadata of an issuer",
	} {
		response = text
		if f := s.checkIssuer(t.Context()); !strings.Contains(f.What, want) || (f.Result == "ok") != (want == "responds") {
			t.Errorf("%s: %+v, want %q", text, f, want)
		}
	}
}

// The certificate of httptest does not name localhost, which may not lead to the listener either.
func TestDoctorFindsTheServerAtItsListenAddress(t *testing.T) {
	web := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer web.Close()
	s := &Server{Options: Options{Data: t.TempDir(), Config: Config{Listen: web.Listener.Addr().String()}}}
	if err := os.WriteFile(s.path("ca.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := s.checkListen(t.Context()); got.Result != "ok" {
		t.Errorf("got %+v, want ok", got)
	}
}

func TestDoctorAsksForTheConfigurationOfAUsedDirectoryWithoutACA(t *testing.T) {
	s := &Server{Options: Options{Data: t.TempDir()}}
	if got := s.checkCertificates(t.Context()); got.Result != "ok" {
		t.Errorf("got %+v for a new directory, want ok", got)
	}
	if err := os.WriteFile(s.path("server.db"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := s.checkCertificates(t.Context()); got.Result != "warning" || !strings.Contains(got.Hint, "--config") {
		t.Errorf("got %+v, want a warning that names --config", got)
	}
}

func TestDoctorWarnsOfNetworksThatAreTooOld(t *testing.T) {
	dir, _ := releasedData(t, "0.5.0")
	s := &Server{Options: Options{Data: dir}}
	got := s.checkReleases(t.Context())
	if got.Result != "warning" || !strings.Contains(got.What, "bank") || got.Hint != model.OldNodesAdvice {
		t.Errorf("got %+v, want a warning for the network bank", got)
	}
}

func TestDoctorAsksToUpgradeANetworkWithAnAdvisory(t *testing.T) {
	dir, _ := releasedData(t, "0.6.0")
	s := &Server{Options: Options{Data: dir}}
	got := s.checkReleases(t.Context())
	if got.Result != "warning" || !strings.Contains(got.What, "known vulnerabilities: bank") || !strings.Contains(got.Hint, "synod upgrade start") {
		t.Errorf("got %+v, want advice to upgrade the network bank", got)
	}
}

// A doctor that migrated the store would take it away from the earlier server.
func TestDoctorLeavesTheStoreToItsRelease(t *testing.T) {
	dir, _ := releasedData(t, "0.4.0")
	s := &Server{Options: Options{Data: dir}}
	before := testkit.Must(os.ReadFile(s.path("server.db")))
	found := s.checkStore(t.Context())
	if found.Result != "ok" {
		t.Errorf("got %+v", found)
	}
	s.checkReleases(t.Context())
	s.checkClock(t.Context())
	if !bytes.Equal(before, testkit.Must(os.ReadFile(s.path("server.db")))) {
		t.Error("server.db was changed")
	}
}
