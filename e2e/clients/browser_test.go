//go:build e2e

package clients

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/evanw/esbuild/pkg/api"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// TestBrowserOnAnotherOrigin runs the packed TypeScript client in Chromium. browser.mjs has the steps.
func TestBrowserOnAnotherOrigin(t *testing.T) {
	t.Parallel()
	harness.RequireBrowser(t)
	site := http.FileServer(http.Dir(bundleForBrowser(t)))
	listed, other := httptest.NewServer(site), httptest.NewServer(site)
	defer listed.Close()
	defer other.Close()
	s := startService(t, counterApp(t, object{"cors": object{"origins": []string{listed.URL}}}), 1)
	block, _ := pem.Decode(readFile(t, s.ServiceCert))
	certificate, err := x509.ParseCertificate(block.Bytes)
	testkit.NoError(t, err)
	settings, err := json.Marshal(object{
		"url": s.URL, "listed": listed.URL, "other": other.URL, "token": token(t, "alice"),
		"policy": string(readFile(t, policyFor(t, s))), "serviceKey": certificate.RawSubjectPublicKeyInfo,
		"signer": object{
			"certificate": string(readFile(t, s.Users[0]+"_cert.pem")), "key": string(readFile(t, s.Users[0]+"_privk.pem")),
		},
	})
	testkit.NoError(t, err)
	harness.In(".").Run(t, "node", "browser.mjs", harness.WriteJSON(t, filepath.Join(t.TempDir(), "settings.json"), json.RawMessage(settings)))
}

// bundleForBrowser returns a directory with a page, the installed package as one script, and its verifier.
func bundleForBrowser(t *testing.T) string {
	t.Helper()
	project, dir := installed(t, "typescript"), t.TempDir()
	built := api.Build(api.BuildOptions{
		Stdin:  &api.StdinOptions{Contents: `import * as synod from 'synod-client'; window.synod = synod`, ResolveDir: project},
		Bundle: true, Platform: api.PlatformBrowser, Format: api.FormatESModule, Outfile: filepath.Join(dir, "js", "main.js"), Write: true,
	})
	if len(built.Errors) > 0 {
		t.Fatal(built.Errors)
	}
	verifier := readFile(t, filepath.Join(project, "node_modules", "synod-client", "verifier.wasm"))
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "verifier.wasm"), verifier, 0o600))
	const page = `<!doctype html><title>Client</title><link rel="icon" href="data:,"><script type="module" src="js/main.js"></script>`
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "index.html"), []byte(page), 0o600))
	return dir
}
