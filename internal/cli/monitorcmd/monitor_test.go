package monitorcmd

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest"
	"synod/internal/lab/fakeledger"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/receipt"
)

func TestAlertsAreBoundedAndPrintable(t *testing.T) {
	var r record
	r.raise(kindFork, "", "a fork")
	r.raise(kindFork, "", "the same fork")
	for i := range 10 * alertsOfKindMax {
		r.raise(kindCode, fmt.Sprint(i), "%s", "\x1b[2J\n"+strings.Repeat("x", 10*alertTextMax))
	}
	if len(r.Alerts) != 1+alertsOfKindMax || r.Alerts[0].Text != "a fork" {
		t.Fatalf("got %d alerts, the first is %q, want the fork and %d others", len(r.Alerts), r.Alerts[0].Text, alertsOfKindMax)
	}
	if text := r.Alerts[1].Text; len(text) > 2*alertTextMax || strings.ContainsAny(text, "\x1b\n") {
		t.Errorf("got %d bytes that begin with %.20q, want one short line", len(text), text)
	}
}

// sightAfter returns a poll at transaction 10, and a later one at which a group was written.
func sightAfter(group string) (*seen, *sight) {
	before := seen{Anchor: founding.Anchor{Committed: synod.TxID{View: 2, SeqNo: 10}}}
	written := map[string]map[string]synod.SeqNo{group: {"table": 15}}
	return &before, &sight{seen: before, watch: &founding.Watch{Written: written}, writes: map[string][]synod.SeqNo{}}
}

func TestNodeThatCameAndWentRaisesAnAlert(t *testing.T) {
	s := &service{env: &command.Env{}}
	before, now := sightAfter(founding.GroupNodes)
	for digit, status := range map[string]tables.NodeStatus{"a": tables.NodeTrusted, "b": tables.NodePending, "c": tables.NodeTrusted} {
		q, err := attest.VirtualQuote(strings.Repeat(digit, 64), attest.ReportData{})
		if err != nil {
			t.Fatal(err)
		}
		node := tables.NodeInfo{Status: status, QuoteInfo: tables.QuoteInfo{Format: string(q.Format), Quote: q.Evidence}}
		if digit == "a" {
			before.Code = []string{s.codeOf(node.QuoteInfo)}
		}
		row, err := json.Marshal(node)
		if err := errors.Join(err, s.note(now, founding.GroupNodes, 15, client.ChangedValue{Value: row})); err != nil {
			t.Fatal(err)
		}
	}
	var r record
	if r.compare(before, now); len(r.Alerts) != 1 || r.Alerts[0].Kind != kindCode || !strings.Contains(r.Alerts[0].Text, strings.Repeat("c", 64)) {
		t.Errorf("got %v, want one alert, for the trusted node with other code", r.Alerts)
	}
}

func TestWriteThatTheNodeHidesRaisesAnAlert(t *testing.T) {
	for group, kind := range map[string]string{founding.GroupMembers: kindMembers, founding.GroupNodes: kindCode} {
		before, now := sightAfter(group)
		now.unread = errors.New("the ledger file is missing")
		var r record
		if r.compare(before, now); len(r.Alerts) != 1 || r.Alerts[0].Kind != kind {
			t.Errorf("%s: got %v, want one alert of kind %s", group, r.Alerts, kind)
		}
	}
}

func TestOnlyAFoundingStatementExplainsALoss(t *testing.T) {
	m := &memory{state: &client.State{Root: &receipt.SignedRoot{TxID: synod.TxID{View: 2, SeqNo: 50}}}}
	m.Seen = &seen{Anchor: founding.Anchor{Statement: "first", Since: 1}}
	resume := func(last synod.SeqNo) *founding.Statement {
		return &founding.Statement{Kind: founding.Resume, Previous: &founding.Previous{
			Last: synod.TxID{View: 2, SeqNo: last}, ViewStarts: []synod.SeqNo{1, 1}, Statements: []string{"first"},
		}}
	}
	if got, want := lossOf(m, "second", resume(40)), (lost{41, 50, 10, founding.Resume}); got == nil || *got != want {
		t.Errorf("got %v, want %v", got, &want)
	}
	for name, got := range map[string]*lost{
		"a start":             lossOf(m, "second", &founding.Statement{Kind: founding.Start}),
		"the known statement": lossOf(m, "first", resume(40)),
		"a whole ledger":      lossOf(m, "second", resume(50)),
	} {
		if got != nil {
			t.Errorf("%s: got %v, want no explanation", name, got)
		}
	}
}

// keyboard is a terminal with typed text.
type keyboard struct{ io.Reader }

func (keyboard) Stat() (fs.FileInfo, error) {
	return fstest.MapFS{"tty": {Mode: fs.ModeCharDevice}}.Stat("tty")
}

func TestLossNeedsItsNumberFromAPerson(t *testing.T) {
	for name, c := range map[string]struct {
		in       io.Reader
		accepted bool
	}{
		"the number": {keyboard{strings.NewReader("10\r\n")}, true},
		"yes":        {keyboard{strings.NewReader("yes\n")}, false},
		"nothing":    {keyboard{strings.NewReader("")}, false},
		"a pipe":     {strings.NewReader("10\n"), false},
	} {
		a := &acceptance{service: &service{env: &command.Env{Stdin: c.in, Stderr: io.Discard}}}
		if err := a.confirm(t.Context(), &memory{}, &lost{41, 50, 10, founding.Resume}); (err == nil) != c.accepted {
			t.Errorf("%s: got %v, want accepted = %t", name, err, c.accepted)
		}
	}
}

func TestWebhookIsRetriedByTheNextRunAndStaysSecret(t *testing.T) {
	bodies := make(chan string, 10)
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if bodies <- fmt.Sprint(string(body), err); len(bodies) == 1 {
			w.WriteHeader(http.StatusBadGateway)
		}
	}))
	defer web.Close()
	dir, file := directory(t.TempDir()), filepath.Join(t.TempDir(), "hook.json")
	if err := os.WriteFile(file, fmt.Appendf(nil, "\ufeff{\"url\": %q,\r\n\"secret\": \"whsec_%s\"}", web.URL+"/hidden", strings.Repeat("QUJD", 10)), 0o600); err != nil {
		t.Fatal(err)
	}
	var printed bytes.Buffer
	m := &memory{state: &client.State{}}
	m.raise(kindFork, "", "two histories")
	synctest.Test(t, func(t *testing.T) {
		for run, limit := range []time.Duration{time.Second, time.Minute, time.Minute} {
			hook, err := openWebhook(t.Context(), &command.Env{Stderr: &printed}, file, dir)
			if err := errors.Join(err, hook.send(m)); err != nil {
				t.Fatal(err)
			}
			if hook.drain(t.Context(), limit); len(bodies) != min(run+1, 2) {
				t.Fatalf("run %d: got %d requests, want one failure and then one success", run, len(bodies))
			}
		}
	})
	if body := <-bodies; !strings.Contains(body, "two histories") {
		t.Errorf("got %s, want the alert", body)
	}
	stored, err := os.ReadFile(dir.path(webhookFile))
	if all := printed.String() + string(stored); err != nil || !strings.Contains(all, "502") || strings.Contains(all, "hidden") || strings.Contains(all, "QUJD") {
		t.Errorf("got %s, %v, want the failure without the webhook's secrets", all, err)
	}
}

func TestConfirmedKeyReplacesThePolicysKeysForOneCommand(t *testing.T) {
	l := fakeledger.New()
	node := httptest.NewUnstartedServer(l)
	node.TLS = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{l.ID.Node}}
	node.StartTLS()
	defer node.Close()
	policy := filepath.Join(t.TempDir(), "policy.json")
	text := fmt.Appendf(nil, `{"format": "synod attestation policy 1", "service_keys": [{"value": %q}],
		"virtual": {"host_data": [{"value": %q}], "measurements": [{"value": %q}]}}`, strings.Repeat("0", 64), fakeledger.Code, attest.VirtualMeasurement)
	if err := os.WriteFile(policy, text, 0o600); err != nil {
		t.Fatal(err)
	}
	a := &acceptance{service: &service{env: &command.Env{}, policy: policy, timeout: time.Minute}}
	if _, err := a.connect(t.Context(), node.URL, nil); client.StageOf(err) != client.StageIdentity {
		t.Fatalf("before the confirmation: got %v, want a refusal", err)
	}
	if err := a.trustConfirmed([]byte(l.ID.Cert)); err != nil || !strings.Contains(a.next, l.ID.Fingerprint()+" into service_keys") {
		t.Fatalf("got %q, %v, want the change to the policy", a.next, err)
	}
	confirmed, err := a.connect(t.Context(), node.URL, nil)
	if err != nil {
		t.Fatal(err)
	}
	confirmed.Close()
}

func TestOnlyACleanPollUnderATrustedKeyIsVerified(t *testing.T) {
	key := new("key")
	for i, s := range []status{{Proven: true, Trusted: key}, {Proven: true}, {Trusted: key}, {Proven: true, Trusted: key, Alerts: []alert{{}}}} {
		if text := s.text(); strings.Contains(text, "verified") != (i == 0) {
			t.Errorf("%+v: got %q", s, text)
		}
	}
}
