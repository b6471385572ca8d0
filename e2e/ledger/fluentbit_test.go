//go:build e2e

package ledger

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

func requireFluentBit(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("fluent-bit"); err != nil {
		t.Skip("fluent-bit is not on the PATH: install Fluent Bit to test its configuration in " + shippersPage)
	}
}

// fluentBit returns a function that starts Fluent Bit. Each start continues with the files of the one before.
func (s shipper) fluentBit(t *testing.T) (start func() *harness.Process) {
	t.Helper()
	dir := t.TempDir()
	address, err := url.Parse(s.url)
	testkit.NoError(t, err)
	config := s.configure(t, dir, "yaml",
		"ledger.example.com", address.Hostname(),
		"port: 443", "port: "+address.Port(),
		"/etc/fluent-bit/ledger/service_cert.pem", s.serviceCert,
		"/etc/fluent-bit/ledger/shipper", s.user,
		"/var/lib/fluent-bit", dir)
	return func() *harness.Process { // after SIGTERM, it would wait five seconds
		return withoutProxy(dir).Start(t, syscall.SIGKILL, "fluent-bit", "--config", config)
	}
}

func (l *ledger) testFluentBit(t *testing.T) {
	requireFluentBit(t)
	good := shipper{url: l.Others[0].URL, serviceCert: l.ServiceCert, user: l.Users[0], changes: []string{"collectionId=app", "collectionId=fluent"}}

	t.Run("through a follower", func(t *testing.T) {
		s := good
		lines := append(logLines(1000), "", "a\x00b\x1b", "😀") // more than one chunk
		s.lines = append(lines, "caf\xe9 \xff\xfe \xed\xa0\x80 \xf0\x9f")
		var got []string
		for _, contents := range l.delivered(t, s.fluentBit(t)(), "fluent", len(s.lines)) {
			var line struct{ Log string }
			testkit.NoError(t, json.Unmarshal([]byte(contents), &line))
			got = append(got, line.Log)
		}
		if len(got) != len(s.lines) || !slices.Equal(got[:len(lines)], lines) || !strings.HasPrefix(got[len(lines)], "caf") {
			t.Errorf("got %d lines, which end with %q", len(got), got[1000:])
		}
	})

	stranger := newUser(t)
	for name, c := range map[string]struct {
		change func(*shipper)
		output string
	}{
		"a wrong CA":        {func(s *shipper) { s.serviceCert = l.home + "/ca.pem" }, "certificate verify failed"},
		"a wrong host name": {func(s *shipper) { s.changes = append(s.changes, "tls: on", "tls: on\n      tls.vhost: other.invalid") }, "certificate verify failed"},
		"no role":           {func(s *shipper) { s.user = stranger }, "chunk will not be retried"},
		"a long line":       {func(s *shipper) { s.lines = []string{strings.Repeat("x", 32<<10+1)} }, "Skipping file"},
	} {
		t.Run(name, func(t *testing.T) {
			s := good
			s.lines = logLines(1)
			s.changes = []string{"collectionId=app", "collectionId=refused"}
			c.change(&s)
			awaitOutput(t, s.fluentBit(t)(), c.output)
			if got := l.contents(t, "refused"); len(got) > 0 {
				t.Errorf("got %q", got)
			}
		})
	}
}

// The shortest lines make the longest batches. A server stands in for the ledger, which would need long for them.
func TestFluentBitKeepsItsBatchesSmallAndUntilTheySucceed(t *testing.T) {
	t.Parallel()
	requireFluentBit(t)
	var failures, accepted atomic.Int64
	var open atomic.Bool
	s := standIn(t, func(w http.ResponseWriter, r *http.Request) {
		var batch []json.RawMessage
		body, err := gzip.NewReader(r.Body)
		if err == nil {
			err = json.NewDecoder(body).Decode(&batch)
		}
		switch {
		case err != nil: // the shipper was killed, and sends the batch again
			w.WriteHeader(http.StatusBadRequest)
		case len(batch) > longBatch:
			t.Errorf("a batch has %d lines", len(batch))
		case open.Load():
			accepted.Add(int64(len(batch)))
		default:
			w.WriteHeader(http.StatusServiceUnavailable + int(failures.Add(1)%2))
		}
	})
	s.lines = make([]string, longBatch+1)
	s.changes = []string{"scheduler.cap: 30", "scheduler.cap: 1"} // seconds between retries
	start := s.fluentBit(t)
	first := start()
	first.Await(t, func() error { return atLeast(failures.Load(), 5, "failures") }) // by default, each of the two chunks gets two attempts
	first.Kill(t)
	open.Store(true)
	start().Await(t, func() error { return atLeast(accepted.Load(), int64(len(s.lines)), "lines") })
}

func atLeast(got, want int64, what string) error {
	if got < want {
		return fmt.Errorf("%d of %d %s", got, want, what)
	}
	return nil
}
