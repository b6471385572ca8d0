//go:build e2e

package ledger

import (
	"cmp"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

const shippersPage = "docs/ledger/import.md"

// shipper is a log with the settings for the configurations of the page.
type shipper struct {
	url, serviceCert, user string
	lines                  []string
	log                    string   // its name, if the test adds lines to it
	changes                []string // pairs of a text in the configuration and its replacement
}

// configure writes the log and the page's configuration in a language to dir, and returns the latter's name.
func (s shipper) configure(t *testing.T, dir, language string, changes ...string) string {
	t.Helper()
	config := harness.CodeBlocks(harness.ReadText(t, testkit.Repo(shippersPage)), language)[0]
	log := cmp.Or(s.log, dir+"/app.log")
	for pair := range slices.Chunk(slices.Concat(changes, []string{"/var/log/app.log", log}, s.changes), 2) {
		if !strings.Contains(config, pair[0]) {
			t.Fatalf("the configuration lacks %s", pair[0])
		}
		config = strings.ReplaceAll(config, pair[0], pair[1])
	}
	name := dir + "/shipper." + language
	testkit.NoError(t, os.WriteFile(name, []byte(config), 0o600))
	testkit.NoError(t, os.WriteFile(log, []byte(strings.Join(s.lines, "\n")+"\n"), 0o600))
	return name
}

func withoutProxy(dir string) harness.Runner {
	return harness.In(dir).WithEnv([]string{"PATH=" + os.Getenv("PATH")})
}

func (s shipper) startSyslogNG(t *testing.T) *harness.Process {
	t.Helper()
	dir := t.TempDir()
	config := s.configure(t, dir, "conf",
		"https://ledger.example.com", s.url,
		"/etc/syslog-ng/ledger/service_cert.pem", s.serviceCert,
		"/etc/syslog-ng/ledger/shipper", s.user,
		"/etc/syslog-ng/ledger", dir)
	return withoutProxy(dir).Start(t, syscall.SIGTERM, testkit.Repo("tools/syslog-ng"), "--foreground", "--stderr", "--no-caps",
		"--cfgfile", config, "--persist-file", dir+"/persist", "--pidfile", dir+"/pid", "--control", dir+"/ctl")
}

// standIn returns a shipper whose ledger is a handler.
func standIn(t *testing.T, handler http.HandlerFunc) shipper {
	t.Helper()
	server := httptest.NewTLSServer(handler)
	t.Cleanup(server.Close)
	l := &ledger{home: t.TempDir()}
	l.write(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	return shipper{url: server.URL, serviceCert: l.home + "/ca.pem", user: newUser(t)}
}

// newUser makes a certificate and a key, and returns the beginning of their names.
func newUser(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	harness.In(dir).Run(t, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=shipper",
		"-keyout", "shipper_privk.pem", "-out", "shipper_cert.pem")
	return dir + "/shipper"
}

func awaitOutput(t *testing.T, p *harness.Process, text string) {
	t.Helper()
	p.Await(t, func() error {
		if !strings.Contains(p.Output(t), text) {
			return fmt.Errorf("no output with %q", text)
		}
		return nil
	})
}

func logLines(count int) (lines []string) {
	for i := range count {
		lines = append(lines, fmt.Sprintf(`[%d] sshd: "Grüße" from C:\temp`, i))
	}
	return lines
}

// curl sends a request as the administrator.
func (l *ledger) curl(t *testing.T, url string, args ...string) string {
	t.Helper()
	return harness.In(l.home).Run(t, "curl", l.curlArgs(url, args...)...)
}

func (l *ledger) curlArgs(url string, args ...string) []string {
	return append(args, "-sS", "--noproxy", "*", url,
		"--cacert", l.ServiceCert, "--cert", l.Users[0]+"_cert.pem", "--key", l.Users[0]+"_privk.pem")
}

// contents returns those of the committed entries in a collection.
func (l *ledger) contents(t *testing.T, collection string) (all []string) {
	t.Helper()
	for link := "/app/transactions?api-version=" + wire.APIVersion + "&collectionId=" + collection; link != ""; {
		var page wire.Page
		testkit.NoError(t, json.Unmarshal([]byte(l.curl(t, l.URL+link, "--fail")), &page))
		for _, e := range page.Entries {
			all = append(all, e.Contents)
		}
		link = page.NextLink
	}
	return all
}

// delivered waits for a number of entries, and returns what the collection has after the shipper has ended.
func (l *ledger) delivered(t *testing.T, p *harness.Process, collection string, count int) []string {
	t.Helper()
	p.Await(t, func() error {
		if got := len(l.contents(t, collection)); got < count {
			return fmt.Errorf("%d of %d lines", got, count)
		}
		return nil
	})
	p.Stop()
	return l.contents(t, collection)
}

func TestShippers(t *testing.T) {
	t.Parallel()
	l := &ledger{home: t.TempDir()}
	l.start(t, 3, "--members", "1", "--users", "2")

	t.Run("syslog-ng through a follower, once it has a role", func(t *testing.T) {
		lines := logLines(59)
		p := shipper{url: l.Others[0].URL, serviceCert: l.ServiceCert, user: l.Users[1], lines: append(lines, "caf\xe9")}.startSyslogNG(t)
		awaitOutput(t, p, "status_code='401'")
		block, _ := pem.Decode([]byte(harness.ReadText(t, l.Users[1]+"_cert.pem")))
		l.curl(t, l.URL+"/app/users/"+wire.Fingerprint(block.Bytes)+"?api-version="+wire.APIVersion,
			"--fail", "-X", "PATCH", "-d", `{"assignedRole":"Contributor"}`)
		var got []string
		for _, contents := range l.delivered(t, p, "app", 60) {
			var line struct{ Message string }
			testkit.NoError(t, json.Unmarshal([]byte(contents), &line))
			got = append(got, line.Message)
		}
		if !slices.Equal(got, append(lines, `caf\xe9`)) {
			t.Errorf("got %q", got)
		}
	})

	t.Run("syslog-ng with bare lines", func(t *testing.T) {
		s := shipper{url: l.URL, serviceCert: l.ServiceCert, user: l.Users[0], lines: logLines(50), changes: []string{
			"collectionId=app", "collectionId=bare", "application/x-ndjson", "text/plain", "$(format-json host=$HOST message=$MESSAGE)", "$MESSAGE",
		}}
		if got := l.delivered(t, s.startSyslogNG(t), "bare", 50); !slices.Equal(got, s.lines) {
			t.Errorf("got %q", got)
		}
	})

	t.Run("syslog-ng verifies the service", func(t *testing.T) {
		s := shipper{url: l.URL, serviceCert: l.home + "/ca.pem", user: l.Users[0], lines: logLines(25)}
		awaitOutput(t, s.startSyslogNG(t), "SSL peer certificate")
	})

	t.Run("Fluent Bit", l.testFluentBit)

	t.Run("the commands of the page", func(t *testing.T) {
		env := []string{"PATH=" + os.Getenv("PATH"), "SYNOD_URL=" + l.Others[1].URL, "SYNOD_SERVICE_CERT=" + l.ServiceCert, "SYNOD_USER=" + l.Users[0]}
		out := harness.In(l.home).WithEnv(env).Run(t, "bash", "-ec", strings.Join(harness.Commands(t, harness.PageSection(t, shippersPage, "Ship logs"), 2), ""))
		if !strings.Contains(out, `"entries":2,`) || !strings.Contains(out, "\nsynod_ledger_batch_entries_total 2\n") {
			t.Error(out)
		}
	})

	t.Run("no success without a majority", func(t *testing.T) {
		for _, follower := range l.Others {
			testkit.NoError(t, syscall.Kill(follower.PID, syscall.SIGSTOP))
			t.Cleanup(func() { testkit.NoError(t, syscall.Kill(follower.PID, syscall.SIGCONT)) })
		}
		out := l.curl(t, l.URL+"/app/batches", "-d", "[1,2,3]", "-w", "%{http_code}")
		if !strings.Contains(out, "Nothing was read or written") || !strings.HasSuffix(out, "503") { // a shipper repeats that
			t.Error(out)
		}
	})
}

// A ledger cannot be made to respond with 504 quickly, so a server stands in for it.
func TestSyslogNGKeepsABatchAfter504(t *testing.T) {
	t.Parallel()
	var attempts atomic.Int64
	s := standIn(t, func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "[0] sshd") {
			attempts.Add(1)
		}
		w.WriteHeader(http.StatusGatewayTimeout)
	})
	s.lines = logLines(25)

	s.changes = []string{"response-action(504 => disconnect)", ""}
	byDefault := s.startSyslogNG(t)
	awaitOutput(t, byDefault, "dropped")
	byDefault.Stop()
	limit := attempts.Swap(0)

	s.changes = nil
	s.startSyslogNG(t).Await(t, func() error {
		if got := attempts.Load(); got <= limit {
			return fmt.Errorf("%d attempts, and %d by default", got, limit)
		}
		return nil
	})
	t.Logf("by default, syslog-ng makes %d attempts", limit)
}
