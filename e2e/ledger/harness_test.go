//go:build e2e

package ledger

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/client"
	"synod/internal/ledgerapp/wire"
)

const (
	issuer  = "https://issuer.example"
	adminID = "00000000-0000-0000-0000-00000000000a"
	guestID = "00000000-0000-0000-0000-00000000000b"
)

type object = map[string]any

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// repo returns an absolute path in the repository.
func repo(t *testing.T, path string) string {
	t.Helper()
	name, err := filepath.Abs(filepath.Join("..", "..", path))
	check(t, err)
	return name
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(name)
	check(t, err)
	return string(content)
}

// ledger is a running sandbox, and the files that doc.go describes.
type ledger struct {
	URL         string   `json:"url"`
	Common      string   `json:"dir"`
	Ledger      string   `json:"ledger"`
	ServiceCert string   `json:"service_cert"`
	Users       []string `json:"users"`
	Others      []struct {
		URL string `json:"url"`
	} `json:"others"`

	dir        string
	identities string // the address of the identity service
	stop       func()
}

func (l *ledger) write(t *testing.T, name, content string) {
	t.Helper()
	check(t, os.WriteFile(filepath.Join(l.dir, name), []byte(content), 0o600))
}

// newLedger runs a private ledger with three nodes until the test ends.
func newLedger(t *testing.T) *ledger {
	t.Helper()
	l := &ledger{dir: t.TempDir()}
	l.issueTokens(t)
	l.start(t, 3, "--members", "1", "--users", "2", "--jwt-issuer", "issuer.json")
	for i, name := range []string{"admin.pem", "guest.pem"} {
		cert := readFile(t, l.Users[i]+"_cert.pem")
		block, _ := pem.Decode([]byte(cert))
		l.write(t, name, cert+readFile(t, l.Users[i]+"_privk.pem"))
		l.write(t, name+".id", wire.Fingerprint(block.Bytes))
	}
	l.fill(t)
	return l
}

func (l *ledger) issueTokens(t *testing.T) {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	check(t, err)
	encode := base64.RawURLEncoding.EncodeToString
	l.write(t, "issuer.json", fmt.Sprintf(`{"issuer":%q,"jwks":{"keys":[{"kty":"RSA","kid":"1","e":"AQAB","n":%q}]}}`, issuer, encode(key.N.Bytes())))
	for name, id := range map[string]string{"admin.token": adminID, "guest.token": guestID} {
		claims, err := json.Marshal(object{
			"iss": issuer, "aud": wire.DefaultAudience, "oid": id, "sub": "not the user ID", "nbf": 1, "exp": time.Now().Add(time.Hour).Unix(),
		})
		check(t, err)
		text := encode([]byte(`{"alg":"RS256","kid":"1"}`)) + "." + encode(claims)
		digest := sha256.Sum256([]byte(text))
		signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
		check(t, err)
		l.write(t, name, text+"."+encode(signature))
		l.write(t, name+".id", id)
	}
}

func (l *ledger) start(t *testing.T, nodes int, flags ...string) {
	t.Helper()
	// The programs do not expect an election, however busy the machine is.
	args := append([]string{"sandbox", "-o", "json", "--kind", "ledger", "--workspace", t.TempDir(), "--election-timeout-ms", "30000"}, flags...)
	for range nodes {
		args = append(args, "--node", "local://127.0.0.1:0")
	}
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, repo(t, "bin/synod"), args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // ends its nodes too
	var errs bytes.Buffer
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = l.dir, &errs, time.Minute
	out, err := cmd.StdoutPipe()
	check(t, err)
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run make build first", err)
	}
	l.stop = sync.OnceFunc(func() {
		cancel()
		_ = cmd.Wait() // always reports the cancellation
		if t.Failed() {
			t.Logf("synod sandbox:\n%s", &errs)
		}
	})
	t.Cleanup(l.stop)
	if err := json.NewDecoder(out).Decode(l); err != nil {
		t.Fatalf("synod sandbox did not start: %v", err)
	}
	l.serveIdentity(t)
}

// serveIdentity stands in for synod server, because a sandbox has no identity service.
func (l *ledger) serveIdentity(t *testing.T) {
	t.Helper()
	identity := object{"ledgerId": "audit", "ledgerTlsCertificate": readFile(t, l.ServiceCert)}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /ledgerIdentity/audit", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(identity) // the SDK reports a failure
	})
	server := httptest.NewTLSServer(mux)
	t.Cleanup(server.Close)
	l.identities = server.URL
	l.write(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
}

// fill makes the collections of collections.txt, and the user of admin.token.
func (l *ledger) fill(t *testing.T) {
	t.Helper()
	c, err := client.Dial(l.URL, client.WithoutProxy(), client.WithServiceCertificateFile(l.ServiceCert),
		client.WithClientCertificateFiles(l.Users[0]+"_cert.pem", l.Users[0]+"_privk.pem"))
	check(t, err)
	defer c.Close()
	const version = "?api-version=" + wire.APIVersion
	_, err = c.Do(t.Context(), client.Request{
		Method: http.MethodPatch, Path: "/app/users/" + adminID + version,
		Header: http.Header{"Content-Type": {"application/merge-patch+json"}}, Body: []byte(`{"assignedRole":"Administrator"}`),
	})
	check(t, err)
	names := make([]string, wire.PageMax+1)
	for i := range names {
		names[i] = fmt.Sprint("a/b:c &d=e+f#g%41{h}?é;", i)
		_, err = c.Post(t.Context(), "/app/transactions"+version+"&collectionId="+url.QueryEscape(names[i]), object{"contents": "first"}, nil)
		check(t, err)
	}
	l.write(t, "collections.txt", strings.Join(names, "\n"))
}

// run runs a program that must succeed. It inherits no proxy and no setting for Azure.
func (l *ledger) run(t *testing.T, p program, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, p.command[0], p.command[1:]...)
	cmd.Args = append(append(cmd.Args, l.identities), args...)
	cmd.Dir, cmd.Env = l.dir, append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME")}, p.env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v (make ledger-sdks installs and compiles the programs)\n%s", err, out)
	}
}
