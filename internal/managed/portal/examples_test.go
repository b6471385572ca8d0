package portal

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"

	"synod/internal/consortium/genesis"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/built"
)

// TestLocalPortalServesItsOwnExamples: the wizard's charter needs an example's exact bytes, and not from the server.
func TestLocalPortalServesItsOwnExamples(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the server was asked for %s", r.URL.Path)
	}))
	defer server.Close()
	upstream, err := url.Parse(server.URL)
	testkit.NoError(t, err)
	local := Local(SampleFiles(t), upstream, &tls.Config{MinVersion: tls.VersionTLS12}, &net.TCPAddr{Port: 80}, slog.New(slog.DiscardHandler))
	for _, name := range append(model.FirstApps(), "unknown") {
		w := httptest.NewRecorder()
		local.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/portal/examples/"+name, nil))
		want, err := built.Application(name)
		if err != nil {
			if w.Code == http.StatusOK {
				t.Errorf("%s: got status 200 for an application that this binary lacks", name)
			}
			continue
		}
		var got genesis.Application
		testkit.NoError(t, json.Unmarshal(w.Body.Bytes(), &got))
		if !bytes.Equal(got.Bundle, want.Bundle) || !slices.Equal(got.Actions, want.Actions) {
			t.Errorf("%s differs from the application with which a server founds a network", name)
		}
	}
}
