package managedcmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

func newCertificatePEM(t *testing.T) string {
	t.Helper()
	p, err := identity.NewUser("service", identity.Secp384r1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return p.CertPEM
}

// runHistory runs the command against a server that is also a node without any endorsement.
func runHistory(t *testing.T, present, previous string, args ...string) (output, written string, _ error) {
	t.Helper()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/ledgerIdentity/bank":
			_ = json.NewEncoder(w).Encode(api.LedgerIdentity{Certificate: present, Previous: []model.Identity{{Certificate: previous}}, AppURI: "https://" + r.Host})
		case "/node/changes":
			_, _ = w.Write([]byte("id: 2.1\n\n"))
		default:
			_ = json.NewEncoder(w).Encode(map[string]string{"service_certificate": present, "transaction_id": "2.1", "application": "native"})
		}
	}))
	defer server.Close()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "ca.pem"), []byte(identity.CertPEM(server.Certificate().Raw)), 0o600); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	c := NewIdentityHistory(&command.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }})
	c.SilenceErrors, c.SilenceUsage = true, true
	file := filepath.Join(dir, "out.pem")
	c.SetArgs(append(args, "bank", "--server", server.URL, "--data", dir, "--out", file))
	err := c.ExecuteContext(t.Context())
	text, _ := os.ReadFile(filepath.Clean(file)) // a refusal writes none
	return out.String(), string(text), err
}

func TestHistoryWritesOnlyTheKeysThatItShows(t *testing.T) {
	ours, old, theirs := newCertificatePEM(t), newCertificatePEM(t), newCertificatePEM(t)
	pin := "--fingerprint=" + model.ServiceKey(ours)
	forOpenSSL := strings.ReplaceAll(theirs, "CERTIFICATE", "TRUSTED CERTIFICATE")
	for name, test := range map[string]struct {
		present, previous string
		args              []string
		output, written   string // nothing for a refusal
	}{
		"without a key":           {ours, old, nil, "this list is unsigned", old + ours},
		"hidden in the present":   {ours + theirs, old, nil, "", ""},
		"hidden in an earlier":    {ours, old + theirs, nil, "", ""},
		"hidden in another block": {ours + forOpenSSL, old, nil, "present", old + ours},
		"not endorsed":            {ours, theirs, []string{pin}, "not endorsed", ours},
		"no endorsed predecessor": {ours, theirs, []string{pin, "--previous", filepath.Join(t.TempDir(), "previous.pem")}, "", ""},
		"another service":         {theirs, ours, []string{pin}, "", ""},
	} {
		output, written, err := runHistory(t, test.present, test.previous, test.args...)
		refused := errors.As(err, new(*command.UnverifiedError))
		if written != test.written || refused != (test.written == "") || !strings.Contains(output, test.output) {
			t.Errorf("%s: got %q, %v and the file %q", name, output, err, written)
		}
	}
}

func TestNetworkWithASecondCertificateIsRefused(t *testing.T) {
	body, err := json.Marshal(map[string]string{"serviceCertificate": newCertificatePEM(t) + newCertificatePEM(t)})
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(body, new(networkProperties)); !errors.As(err, new(*command.UnverifiedError)) {
		t.Errorf("got %v, want a refusal", err)
	}
}
