//go:build e2e

package ledger

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/ledgerapp/wire"
)

// The ledger is killed while lines arrive, and comes back with another key. Neither syslog-ng nor the proxy is touched.
func TestSyslogNGOutlastsARecoveryThroughTheProxy(t *testing.T) {
	t.Parallel()
	l, workspace := &ledger{home: t.TempDir()}, t.TempDir()
	run := harness.In(l.home).WithEnv(append(os.Environ(), "XDG_STATE_HOME="+t.TempDir()))
	port, _ := ports.Range(t, 1)
	flags := []string{"--kind", "ledger", "--node", fmt.Sprint("local://127.0.0.1:", port)}
	l.Sandbox = run.StartSandbox(t, append(flags, "--workspace", workspace, "--members", "1", "--users", "1")...)
	var proxy struct{ URL string }
	// With so short a time limit, the outage also reaches the shipper.
	run.StartSynod(t, &proxy, "proxy", "--url", l.URL, "--policy", filepath.Join(l.Dir, "trust.json"), "--as", l.Users[0],
		"--listen", "127.0.0.1:0", "--timeout", "3s")

	lines := logLines(300)
	s := shipper{url: proxy.URL, serviceCert: l.ServiceCert, user: l.Users[0], lines: lines[:100], log: l.home + "/app.log"}
	s.changes = []string{"collectionId=app", "collectionId=app&packed=true"}
	p := s.startSyslogNG(t)
	logMore := func(more []string) {
		file, err := os.OpenFile(s.log, os.O_APPEND|os.O_WRONLY, 0)
		testkit.NoError(t, err)
		_, err = file.WriteString(strings.Join(more, "\n") + "\n")
		testkit.NoError(t, err)
		testkit.NoError(t, file.Close())
	}
	l.awaitMessages(t, p, lines[:100])

	logMore(lines[100:200])
	l.Kill(t)
	logMore(lines[200:])
	awaitOutput(t, p, "status_code='50")
	earlier := l.Sandbox
	l.Sandbox = run.StartSandbox(t, append(flags, "--recover", "--workspace", t.TempDir(), "--common-dir", earlier.Dir, "--ledger-dir", earlier.Ledger)...)
	l.Users = earlier.Users
	l.awaitMessages(t, p, lines)
	if out := p.Output(t); strings.Contains(out, "status_code='4") {
		t.Errorf("another shipper would have dropped a batch: %s", out)
	}
}

// awaitMessages waits until the packs of syslog-ng have these messages in order. A batch that the shipper
// has repeated may be there twice.
func (l *ledger) awaitMessages(t *testing.T, p *harness.Process, want []string) {
	t.Helper()
	p.Await(t, func() error {
		var got []string
		for _, contents := range l.contents(t, "app") {
			lines, _ := wire.PackLines(contents)
			for _, text := range lines {
				var line struct{ Message string }
				testkit.NoError(t, json.Unmarshal([]byte(text), &line))
				if !slices.Contains(got, line.Message) {
					got = append(got, line.Message)
				}
			}
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("%d of %d lines", len(got), len(want))
		}
		return nil
	})
}
