//go:build e2e && unix

package clients

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// TestClientsGoByTheKey gives each client a saved certificate that has expired, of a service whose present one ends soon.
func TestClientsGoByTheKey(t *testing.T) {
	t.Parallel()
	s := startService(t, counterApp(t, nil), 1)
	saved := filepath.Join(t.TempDir(), "saved.pem")
	s.Synod(t, "proposal", "create", "--action", "set_service_certificate_validity", "--arg", "valid_from=2020-01-01T00:00:00Z", "--as", s.Members[0], "--vote")
	s.Synod(t, "identity", "get", "--out", saved)
	if testkit.Must(identity.ParseCertPEM(readFile(t, saved))).NotAfter.After(time.Now()) {
		t.Fatal("the saved certificate has not expired")
	}
	s.Synod(t, "identity", "renew", "--days", "29", "--as", s.Members[0])
	for _, language := range languages {
		d := startDriver(t, language)
		d.do(t, s.connect(object{"service_certificate": saved}))
		d.do(t, oneWrite)
		d.do(t, s.connect(object{"service_certificate": saved, "policy": filepath.Join(s.Dir, "trust.json")}))
		d.log.await(t, "synod identity renew")
	}

	var received output
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(&received, r.Body) }))
	defer receiver.Close()
	dir := t.TempDir()
	hook := harness.WriteJSON(t, filepath.Join(dir, "hook.json"), object{"url": receiver.URL, "secret": "whsec_" + strings.Repeat("A", 32)})
	for range 2 {
		s.Synod(t, "monitor", "--once", "--dir", filepath.Join(dir, "monitor"), "--service-cert", saved, "--webhook", hook)
		if strings.Count(received.String(), `"title":"expiry"`) != 2 {
			t.Errorf("the monitor's webhook got %s, want one warning for the service and one for its node", &received)
		}
	}
}
