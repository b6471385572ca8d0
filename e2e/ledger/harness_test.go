//go:build e2e

package ledger

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

const (
	adminID = "00000000-0000-0000-0000-00000000000a"
	guestID = "00000000-0000-0000-0000-00000000000b"
)

type object = map[string]any

// ledger is a running sandbox, and the files that doc.go describes.
type ledger struct {
	harness.Sandbox

	home       string // the directory of the programs
	identities string // the address of the identity service
}

func (l *ledger) write(t *testing.T, name, content string) {
	t.Helper()
	testkit.NoError(t, os.WriteFile(filepath.Join(l.home, name), []byte(content), 0o600))
}

// newLedger runs a private ledger with three nodes until the test ends.
func newLedger(t *testing.T) *ledger {
	t.Helper()
	l := &ledger{home: t.TempDir()}
	l.issueTokens(t)
	curve := identity.FoundingCurve.Name() // the options of CCF's sandbox would bring P-384
	l.start(t, 3, "--members", "1", "--users", "2", "--jwt-issuer", harness.IssuerFile(t), "--curve", curve)
	for i, name := range []string{"admin.pem", "guest.pem"} {
		cert := harness.ReadText(t, l.Users[i]+"_cert.pem")
		block, _ := pem.Decode([]byte(cert))
		l.write(t, name, cert+harness.ReadText(t, l.Users[i]+"_privk.pem"))
		l.write(t, name+".id", wire.Fingerprint(block.Bytes))
	}
	l.fill(t)
	return l
}

func (l *ledger) issueTokens(t *testing.T) {
	t.Helper()
	for name, id := range map[string]string{"admin.token": adminID, "guest.token": guestID} {
		l.write(t, name, harness.Token(t, object{"aud": wire.DefaultAudience, "oid": id, "sub": "not the user ID"}))
		l.write(t, name+".id", id)
	}
}

func (l *ledger) start(t *testing.T, nodes int, flags ...string) {
	t.Helper()
	// The programs do not expect an election, however busy the machine is.
	args := append([]string{"--kind", "ledger", "--workspace", t.TempDir(), "--election-timeout-ms", "120000"}, flags...)
	l.Sandbox = harness.In(l.home).StartSandbox(t, append(args, harness.LocalNodes(nodes)...)...)
	l.serveIdentity(t)
}

// serveIdentity stands in for synod server, because a sandbox has no identity service.
func (l *ledger) serveIdentity(t *testing.T) {
	t.Helper()
	document := object{"ledgerId": "audit", "ledgerTlsCertificate": harness.ReadText(t, l.ServiceCert)}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /ledgerIdentity/audit", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(document) // the SDK reports a failure
	})
	server := httptest.NewTLSServer(mux)
	t.Cleanup(server.Close)
	l.identities = server.URL
	l.write(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
}

// dial connects as an administrator.
func (l *ledger) dial(t *testing.T) *client.Client {
	t.Helper()
	c, err := client.Dial(l.URL, client.WithoutProxy(), client.WithServiceCertificateFile(l.ServiceCert),
		client.WithClientCertificateFiles(l.Users[0]+"_cert.pem", l.Users[0]+"_privk.pem"))
	testkit.NoError(t, err)
	return c
}

// fill makes the collections of collections.txt, and the user of admin.token.
func (l *ledger) fill(t *testing.T) {
	t.Helper()
	c := l.dial(t)
	defer c.Close()
	const version = "?api-version=" + wire.APIVersion
	_, err := c.Do(t.Context(), client.Request{
		Method: http.MethodPatch, Path: "/app/users/" + adminID + version,
		Header: http.Header{"Content-Type": {"application/merge-patch+json"}}, Body: []byte(`{"assignedRole":"Administrator"}`),
	})
	testkit.NoError(t, err)
	names := make([]string, wire.PageMax+1)
	for i := range names {
		names[i] = fmt.Sprint("a/b:c &d=e+f#g%41{h}?é;", i)
		_, err = c.Post(t.Context(), "/app/transactions"+version+"&collectionId="+url.QueryEscape(names[i]), object{"contents": "first"}, nil)
		testkit.NoError(t, err)
	}
	l.write(t, "collections.txt", strings.Join(names, "\n"))
}

// run runs a program that must succeed. It inherits no proxy and no setting for Azure.
func (l *ledger) run(t *testing.T, p program, args ...string) {
	t.Helper()
	env := append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME")}, p.env...)
	args = slices.Concat(p.command[1:], []string{l.identities}, args)
	out, code := harness.Runner{Dir: l.home, Env: env, Timeout: 5 * time.Minute}.TryCombined(t, p.command[0], args...)
	if code != 0 {
		t.Fatalf("exit code %d (make ledger-sdks installs and compiles the programs)\n%s", code, out)
	}
}
