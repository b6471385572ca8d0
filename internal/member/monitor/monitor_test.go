package monitor

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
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

// observationAfter returns a poll at transaction 10, and a later one at which a group was written.
func observationAfter(group string) (*baseline, *observation) {
	before := baseline{Anchor: founding.Anchor{Committed: synod.TxID{View: 2, SeqNo: 10}}}
	written := map[string]map[string]synod.SeqNo{group: {"table": 15}}
	return &before, &observation{baseline: before, watch: &founding.Watch{Written: written}, writes: map[string][]synod.SeqNo{}}
}

func TestNodeThatCameAndWentRaisesAnAlert(t *testing.T) {
	s := &service{}
	before, now := observationAfter(founding.GroupNodes)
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
		if err := errors.Join(err, s.noteWrite(now, founding.GroupNodes, 15, client.ChangedValue{Value: row})); err != nil {
			t.Fatal(err)
		}
	}
	var r record
	if s.compare(&r, before, now); len(r.Alerts) != 1 || r.Alerts[0].Kind != kindCode || !strings.Contains(r.Alerts[0].Text, strings.Repeat("c", 64)) {
		t.Errorf("got %v, want one alert, for the trusted node with other code", r.Alerts)
	}
}

func TestMissedRecoveriesUndoNoChangeOfCode(t *testing.T) {
	groupOf := map[string]string{tables.SNPMeasurements: founding.GroupJoinPolicy}
	vote := []client.ChangedValue{{Map: tables.SNPMeasurements}}
	recovery := []client.ChangedValue{{Map: tables.SNPMeasurements}, {Map: tables.Foundings}}
	for alerts, transactions := range [][][]client.ChangedValue{{recovery, recovery, recovery}, {recovery, recovery, vote}} {
		before, now := observationAfter(founding.GroupJoinPolicy)
		seqno := before.Anchor.Committed.SeqNo
		for _, writes := range transactions {
			seqno++
			err := new(service).noteTransaction(now, groupOf, seqno, writes)
			if err != nil {
				t.Fatal(err)
			}
		}
		var r record
		new(service).compare(&r, before, now)
		if len(r.Alerts) != alerts {
			t.Errorf("got %v, want %d alerts", r.Alerts, alerts)
		}
	}
}

func TestWriteThatTheNodeHidesRaisesAnAlert(t *testing.T) {
	for group, kind := range map[string]string{founding.GroupMembers: kindMembers, founding.GroupNodes: kindCode} {
		before, now := observationAfter(group)
		now.feedErr = errors.New("the ledger file is missing")
		var r record
		if new(service).compare(&r, before, now); len(r.Alerts) != 1 || r.Alerts[0].Kind != kind {
			t.Errorf("%s: got %v, want one alert of kind %s", group, r.Alerts, kind)
		}
	}
}

func TestOnlyAFoundingStatementExplainsALoss(t *testing.T) {
	state := &State{Verified: &client.State{Root: &receipt.SignedRoot{TxID: synod.TxID{View: 2, SeqNo: 50}}}}
	state.Baseline = &baseline{Anchor: founding.Anchor{Statement: "first", Since: 1}}
	resume := func(last synod.SeqNo) *founding.Statement {
		return &founding.Statement{Kind: founding.Resume, Previous: &founding.Previous{
			Last: synod.TxID{View: 2, SeqNo: last}, ViewStarts: []synod.SeqNo{1, 1}, Statements: []string{"first"},
		}}
	}
	if got, want := lossOf(state, "second", resume(40)), (Loss{41, 50, 10, founding.Resume}); got == nil || *got != want {
		t.Errorf("got %v, want %v", got, &want)
	}
	for name, got := range map[string]*Loss{
		"a start":             lossOf(state, "second", &founding.Statement{Kind: founding.Start}),
		"the known statement": lossOf(state, "first", resume(40)),
		"a whole ledger":      lossOf(state, "second", resume(50)),
	} {
		if got != nil {
			t.Errorf("%s: got %v, want no explanation", name, got)
		}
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
	a := &acceptance{service: service{Config: Config{PolicyFile: policy, Timeout: time.Minute}}}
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
