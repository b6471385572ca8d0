//go:build e2e

package data

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// recipesApplication makes a project of the page's code, and checks its types.
func recipesApplication(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "recipes")
	harness.In(".").Run(t, harness.Bin("synod"), "app", "init", dir)
	blocks := harness.CodeBlocks(harness.ReadText(t, testkit.Repo("docs/develop/javascript.md")), "ts")
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "src/app.ts"), []byte(strings.Join(blocks, "\n")), 0o600))
	route := func(method, function, policy string) map[string]any {
		return map[string]any{method: map[string]any{"js_module": "app.js", "js_function": function, "mode": "readwrite", "authn_policies": []string{policy}}}
	}
	harness.WriteJSON(t, filepath.Join(dir, "app.json"), map[string]any{"endpoints": map[string]any{
		"/secrets/{name}":   route("put", "addSecret", "member_cert"),
		"/sign":             route("post", "sign", "user_cert"),
		"/records":          route("post", "record", "user_cert"),
		"/lookups/{digest}": route("post", "lookUp", "user_cert"),
	}})
	harness.In(dir).Run(t, testkit.Repo("examples/node_modules/.bin/tsc"))
	return dir
}

// callerOf returns a function that sends a request with a key, requires a status, and returns the body.
func callerOf(t *testing.T, s harness.Sandbox, key string) func(status int, method, path, body string) []byte {
	t.Helper()
	c := testkit.Must(client.Dial(s.URL, client.WithServiceCertificateFile(s.ServiceCert), client.WithRetries(0),
		client.WithClientCertificateFiles(key+"_cert.pem", key+"_privk.pem")))
	t.Cleanup(c.Close)
	return func(status int, method, path, body string) []byte {
		t.Helper()
		resp, err := c.Do(t.Context(), client.Request{Method: method, Path: "/app" + path, Body: []byte(body)})
		if resp == nil || resp.Status != status {
			t.Fatalf("%s %s: got %v and %v, want status %d", method, path, resp, err, status)
		}
		return resp.Body
	}
}

func TestRecipesDoWhatTheySay(t *testing.T) {
	s := harness.In(".").StartSandbox(t, "--app", recipesApplication(t), "--members", "1", "--dir", t.TempDir(), "--address", "127.0.0.1:0")
	user, member := callerOf(t, s, s.Users[0]), callerOf(t, s, s.Members[0])
	setData := func(data string) { s.Synod(t, "user", "set-data", "user0", data, "--as", s.Members[0]) }

	user(403, "POST", "/sign", "text")
	setData(`{"roles": ["clerk"]}`)
	user(409, "POST", "/sign", "text")

	user(401, "PUT", "/secrets/partner", "of the user")
	member(204, "PUT", "/secrets/partner", "of the member")
	member(409, "PUT", "/secrets/partner", "another")
	member(409, "PUT", "/secrets/p%61rtner", "another spelling")
	member(400, "PUT", "/secrets/%ff", "no UTF-8")
	mac := hmac.New(sha256.New, []byte("of the member"))
	mac.Write([]byte("text"))
	signature := user(200, "POST", "/sign", "text")
	if !bytes.Equal(signature, mac.Sum(nil)) {
		t.Errorf("got the signature %x, want %x", signature, mac.Sum(nil))
	}

	salt := strings.Repeat("s", 32)
	user(400, "POST", "/records", `{"document": "personal", "salt": "short"}`)
	user(200, "POST", "/records", `{"document": "personal", "salt": "`+salt+`"}`)
	digest := sha256.Sum256([]byte(`["` + salt + `","personal"]`))
	hexDigest := fmt.Sprintf("%x", digest)
	found := user(200, "POST", "/lookups/"+hexDigest, "")
	if string(found) != `{"found":true}` {
		t.Errorf("got %s for the digest of the document and its salt", found)
	}

	found = user(200, "POST", fmt.Sprintf("/lookups/%%%x%s", hexDigest[0], hexDigest[1:]), "")
	if string(found) != `{"found":true}` {
		t.Errorf("got %s for a digest with an escape", found)
	}

	for range 98 {
		user(200, "POST", "/lookups/unknown", "")
	}
	user(429, "POST", "/lookups/unknown", "")

	setData(`{"roles": "former clerk"}`)
	user(403, "POST", "/sign", "text")
}
