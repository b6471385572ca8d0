package cli

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/node/tee"
)

func TestListOfHalfAResponseIsNoSuccess(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"member list", "user list", "proposal list", "jwt list", "seat list", "app ci-key list", "trust status", "trust successions --out $DIR/successions.json",
		"network list", "network events bank", "operation list bank", "backup list bank",
		"server tokens list", "logs bank", "recovery offers", "app show", "backup show bank monday", "network show bank",
		"operation show 0f9619ff-8b86-4011-b42d-00cf4fc964ff", "network notifications list bank --as $DIR/north",
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			var requests atomic.Int64
			address, certificate := provisiontest.NewNode(t, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				if r.URL.Path == "/portal/v1/challenge" {
					_, _ = io.WriteString(w, `{"challenge":"whole"}`)
					return
				}
				requests.Add(1)
				_, _ = io.WriteString(w, `{"value":[{"name":"first"},{"na`)
			})
			dir := t.TempDir()
			file := filepath.Join(dir, "cert.pem")
			testkit.NoError(t, os.WriteFile(file, []byte(certificate), 0o600))
			variables := map[string]string{
				"XDG_STATE_HOME": dir, "SYNOD_URL": "https://" + address, "SYNOD_SERVICE_CERT": file,
				"SYNOD_SERVER": "https://" + address, "SYNOD_SERVER_CA": file, "SYNOD_TOKEN": "token",
			}
			var out strings.Builder
			env := command.Env{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: &out, Getenv: func(name string) string { return variables[name] }}
			if strings.Contains(line, "--as") {
				Run(t.Context(), env, []string{"member", "keygen", "--enc-key=false", "--curve", "secp256r1", "--name", "north", "--dir", dir})
			}
			code := Run(t.Context(), env, strings.Fields(strings.ReplaceAll(line, "$DIR", dir)))
			if code == command.ExitOK || requests.Load() == 0 {
				t.Errorf("got exit code %d after %d requests, want a refusal of the response\n%s", code, requests.Load(), &out)
			}
		})
	}
}

// withholdHistory puts a relay before the node that passes on all but its history, and who is the primary. Later commands trust both.
func (c *consortium) withholdHistory() {
	service := testkit.Must(os.ReadFile(c.env["SYNOD_SERVICE_CERT"]))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(service)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	c.t.Cleanup(transport.CloseIdleConnections)
	relay := httputil.NewSingleHostReverseProxy(testkit.Must(url.Parse(c.env["SYNOD_URL"])))
	relay.Transport = transport
	address, certificate := provisiontest.NewNode(c.t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/node/changes" || r.URL.Path == "/node/consensus" {
			http.Error(w, `{"error":{"code":"ResourceNotFound","message":"Unknown path."}}`, http.StatusNotFound)
			return
		}
		relay.ServeHTTP(w, r)
	})
	c.must(os.WriteFile("both.pem", append([]byte(certificate), service...), 0o600))
	c.env["SYNOD_URL"], c.env["SYNOD_SERVICE_CERT"], c.env["XDG_STATE_HOME"] = "https://"+address, "both.pem", "relayed"
}

func TestListThatANodeLeavesIncompleteIsNoSuccess(t *testing.T) {
	tier.Check(t)
	t.Chdir(t.TempDir())
	c := &consortium{t: t, env: map[string]string{"XDG_STATE_HOME": "state"}}
	c.newShareHolder("m")
	c.must(os.WriteFile("constitution.js", []byte(constitutions.Seats()), 0o600))
	c.node("node", `"type": "Start", "start": {"constitution_files": ["constitution.js"],
  "members": [{"certificate_file": "m_cert.pem", "encryption_public_key_file": "m_enc_pubk.pem"}]}`, tee.Virtual())
	c.run(0, "member activate --as m", "")
	c.must(os.MkdirAll("app/src", 0o700))
	c.must(os.WriteFile("app/app.json", []byte(`{"endpoints":{"/":{"get":{"js_module":"a.js","js_function":"f","mode":"readonly",
  "forwarding_required":"sometimes","authn_policies":["no_auth"]}}}}`), 0o600))
	deploy := func(version string) {
		c.must(os.WriteFile("app/src/a.js", []byte("export const f = () => ({ body: '"+version+"' })"), 0o600))
		c.run(0, "app deploy app --as m", "")
	}
	deploy("one")
	deploy("two")
	c.run(0, "ledger download copy --as m", "")
	deploy("three")
	deploy("two")
	c.run(0, "member keygen --enc-key=false --curve secp256r1 --name host", "")
	c.run(0, "seat add bank --host host_cert.pem --as m", "")
	c.run(0, "seat list", "bank +empty")

	c.withholdHistory()
	c.run(1, "seat list", "(?s)bank .*the states of the seats are unknown")
	c.run(1, "seat show bank", "(?s)seat +bank.*the states of the seats are unknown")
	first := c.run(1, "app rollback --ledger copy --list", `(?s)\n(2\.\d+) .*deployments after .* may be missing`)[1]
	c.run(1, "app rollback --ledger copy --out previous.json", "deployments after .* may be missing")
	c.run(0, "app rollback --ledger copy --out first.json --to "+first, "wrote first.json")
	c.run(1, "proposal list", "older closed proposals may be missing")
	c.run(0, "proposal list --state open", "")
}
