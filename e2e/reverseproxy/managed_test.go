//go:build e2e

package reverseproxy

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

func TestNginxInFrontOfTheManagedServer(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	listen := ports.Address(t)
	var settings map[string]any
	testkit.NoError(t, json.Unmarshal([]byte(p.adapt(block(t, "json", "publicUrl"))), &settings))
	file := harness.WriteJSON(t, filepath.Join(p.dir, "server.json"), settings)
	server := harness.StartTempServer(t, harness.Bin("synod"), "--config", file, "--listen", listen)
	if !strings.HasPrefix(server.Portal, p.url()+"/portal/") {
		t.Errorf("the link to the portal does not begin with %s", p.url())
	}
	config := strings.NewReplacer("127.0.0.1:8400", listen, "/etc/nginx/server_ca.pem", server.CA).Replace(block(t, "nginx", "managed.example"))
	dir := t.TempDir()
	through := func(p *proxy, config string) harness.Runner {
		certFile := p.makeCertificate(t)
		p.startNginx(t, harness.NginxHTTP(config))
		return harness.In(dir).WithEnv(append(os.Environ(), "XDG_STATE_HOME="+dir, "XDG_CONFIG_HOME="+dir,
			"SYNOD_SERVER="+p.url(), "SYNOD_SERVER_CA="+certFile, "SYNOD_TOKEN="+strings.TrimSpace(harness.ReadText(t, server.TokenFile))))
	}
	synod := harness.Bin("synod")

	// The command follows the server's link to the operation.
	run := through(p, config)
	run.Run(t, synod, "member", "keygen", "--name", "member0", "--enc-key")
	out := run.RunCombined(t, synod, "network", "create", "bank", "--node-count", "1", "--after-reboot", "people",
		"--members", "{certificate:member0_cert.pem,identifier:member0,encryption-key:member0_enc_pubk.pem}")
	if !strings.Contains(out, "bank: Active") {
		t.Errorf("got %s, want an active network", out)
	}

	run = through(newProxy(t), strings.Replace(config, "proxy_set_header Host $http_host;", "", 1))
	out, code := run.TryCombined(t, synod, "network", "delete", "bank", "--yes")
	for _, want := range []string{"the server refers to another address", "header Host", "publicUrl"} {
		if code != 1 || !strings.Contains(out, want) {
			t.Errorf("without the header Host: got exit code %d and %s, want 1 and %q", code, out, want)
		}
	}
}
