//go:build e2e

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
)

// facade is the management API of the cluster.
type facade struct{ url, ca, token string }

func (s fixture) facade() facade {
	s.t.Helper()
	s.kubectl("rollout", "status", "deployment/synod-api", "--namespace=synod", "--timeout=60s")
	address, err := s.Forward("synod-api.synod.svc:443")
	if err != nil {
		s.t.Fatal(err)
	}
	access := func(what string) string {
		return strings.TrimSpace(s.kubectl("exec", "deploy/synod-api", "--namespace=synod", "--", "synod-operator", "api", "access", what))
	}
	return facade{"https://" + address, access("ca") + "\n", access("token")}
}

// The clients of e2e/azure, which use Azure's SDKs, create, scale, back up, delete and restore networks
// through the management API of the cluster.
func TestAzureSDKsWork(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	b, api := s.bucket(), s.facade()
	ca, target := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "target.json")
	store := strings.Replace(b.address("networks/azure"), "s3://", "s3://"+url.UserPassword(accessKey, secretKey).String()+"@", 1)
	text, err := json.Marshal(map[string]any{"url": api.url, "ca": ca, "token": api.token, "nodes": 1, "backup": store})
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{ca: []byte(api.ca), target: text} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	clients := exec.CommandContext(t.Context(), "go", "test", "-tags", "e2e", "-count=1", "-v", "-run", "^TestElsewhere$", "./e2e/azure")
	clients.Dir = testkit.Repo()
	clients.Env = append(os.Environ(), "SYNOD_AZURE_TARGET="+target)
	out, err := clients.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err)
	}
}

// The portal shows the logs, the ledger and the metrics of nodes that run in pods.
func TestPortalShowsPods(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	api := s.facade()
	v := s.openAs("library", v1alpha1.NetworkSpec{Nodes: 1}, s.newMember())
	v.must(http.MethodPut, "/app/account/alice", "")

	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(api.ca))
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := &http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}}
	response := func(r *http.Response, err error) (string, error) {
		if err != nil {
			return "", err
		}
		defer r.Body.Close()
		text, err := io.ReadAll(r.Body)
		if err == nil && r.StatusCode != http.StatusOK {
			err = fmt.Errorf("%s: %s", r.Status, text)
		}
		return string(text), err
	}
	signIn, err := http.NewRequestWithContext(t.Context(), http.MethodPost, api.url+"/portal/v1/session", strings.NewReader(`{"token":"`+api.token+`"}`))
	if err != nil {
		t.Fatal(err)
	}
	signIn.Header.Set("Origin", api.url)
	signIn.Header.Set("Content-Type", "application/json")
	if _, err := response(browser.Do(signIn)); err != nil {
		t.Fatal(err)
	}
	tunnel, err := http.NewRequestWithContext(t.Context(), http.MethodPost, api.url+"/portal/v1/networks/library/tunnels", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	tunnel.Header = signIn.Header
	s.wait("a tunnel for the console", func() error {
		_, err := response(browser.Do(tunnel.Clone(t.Context())))
		return err
	})
	for _, page := range []struct{ path, has string }{
		{"logs", "Command line: /usr/bin/synod-node"},
		{"ledger", `"file":"ledger_1-`},
		{"ledger/1", "public:ccf.gov."},
		{"metrics", `"available":`},
		{"requests", `"path":"/account/{account}"`},
		{"versions", `"endpoints":4`},
		{"tables?table=public:ccf.gov.endpoints", `"rows":[{`},
	} {
		s.wait("the portal's page "+page.path, func() error {
			text, err := response(browser.Get(api.url + "/portal/v1/networks/library/" + page.path))
			if err == nil && !strings.Contains(text, page.has) {
				err = fmt.Errorf("it lacks %s: %.2000s", page.has, text)
			}
			return err
		})
	}
}
