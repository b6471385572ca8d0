package node_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
	"synod/receipt"
)

func chooseSignatures(coseOnly bool) client.Action {
	return client.Action{Name: "set_ledger_signatures", Args: object{"cose_only": coseOnly}}
}

// signedAlone writes a record, and reports whether only the service has signed it.
func (s *service) signedAlone(r *running) (synod.TxID, bool) {
	s.t.Helper()
	id := s.put(r, 1, "signed")
	var raw []byte
	s.poll("the signature after "+id.String(), func() (err error) {
		at, ok := r.Replica().SignatureAfter(id.SeqNo)
		if !ok {
			return errRetry
		}
		raw, err = r.Replica().Entry(at)
		return err
	})
	e, err := ledger.ParseEntry(raw)
	if err != nil {
		s.t.Fatal(err)
	}
	return id, !bytes.Contains(e.PublicMaps, []byte(tables.Signatures))
}

// untilCOSEOnly writes until only the service signs, and returns such a transaction.
func (s *service) untilCOSEOnly(r *running) (id synod.TxID) {
	s.t.Helper()
	s.poll("a COSE-only signature", func() error {
		var alone bool
		if id, alone = s.signedAlone(r); !alone {
			return errRetry
		}
		return nil
	})
	return id
}

// proves verifies both kinds of receipts that a node gives for a transaction.
func (s *service) proves(r *running, id synod.TxID) {
	s.t.Helper()
	want := receipt.Options{ServiceCert: []byte(s.ServiceCertificate()), TxID: id}
	rec, err := receipt.Parse([]byte(s.responses(r, 200, "/node/receipt?transaction_id="+id.String())))
	if err == nil {
		_, err = rec.Verify(want)
	}
	if err != nil {
		s.t.Errorf("the JSON receipt of %s: %v", id, err)
	}
	cose, err := receipt.ParseCOSE([]byte(s.responses(r, 200, "/node/receipt/cose?transaction_id="+id.String())))
	if err == nil {
		_, err = cose.Verify(want)
	}
	if err != nil {
		s.t.Errorf("the COSE receipt of %s: %v", id, err)
	}
	for _, prefix := range []string{"/node", "/app"} {
		for identity, status := range map[string]int{"CLASSICAL": 200, "PQ": 404, "pq": 400, "": 400} {
			s.responses(r, status, prefix+"/receipt/cose?transaction_id="+id.String()+"&identity_type="+identity)
		}
	}
}

// wantSnapshotReceipt has a snapshot written, and checks the first byte of its receipt.
func (s *service) wantSnapshotReceipt(r *running, want byte) {
	s.t.Helper()
	name := s.snapshotAfter(r, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	file, err := os.ReadFile(filepath.Join(r.dir, "snapshots", name))
	if err != nil {
		s.t.Fatal(err)
	}
	proof, err := snapshot.Verify(bytes.NewReader(file), int64(len(file)), snapshot.Trust{Service: []byte(s.ServiceCertificate())})
	if err != nil {
		s.t.Fatalf("%s: %v", name, err)
	}
	if file[proof.Size] != want {
		s.t.Errorf("the receipt of %s begins with %#x, want %#x", name, file[proof.Size], want)
	}
}

func (s *service) wantAudit(dir string) {
	s.t.Helper()
	if _, audit, err := governance.Directory(s.t.Context(), ledgercheck.Inspect, filepath.Join(dir, "ledger")); err != nil || len(audit.Findings) > 0 {
		s.t.Errorf("the audit: %+v, %v", audit, err)
	}
}

// TestMembersSwitchToCOSEOnlySignaturesAndBack follows a service from the members' choice, over a new node and an election, back to
// both signatures.
func TestMembersSwitchToCOSEOnlySignaturesAndBack(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2)
	first := s.primary()
	both, alone := s.signedAlone(first)
	if alone {
		t.Fatal("only the service signs, but nobody has chosen that")
	}
	s.pass(chooseSignatures(true))
	early := s.untilCOSEOnly(first)
	for _, r := range s.nodes {
		s.proves(r, both)
		s.proves(r, early)
		resp, err := s.at(r.Node, s.user).Do(t.Context(), client.Request{
			Method: "POST", Path: "/app/log/private", Wait: client.WaitReceipt, Body: []byte(`{"id":2,"msg":"proved"}`),
		})
		if err != nil {
			t.Fatal(err)
		}
		rec, err := receipt.Parse(resp.Receipt)
		if err == nil {
			_, err = rec.Verify(receipt.Options{ServiceCert: []byte(s.ServiceCertificate()), TxID: resp.TxID})
		}
		if err != nil {
			t.Errorf("the receipt in the response: %v", err)
		}
	}
	if state := s.decoded(first, "/node/state"); state["last_signed_seqno"].(float64) <= float64(early.SeqNo) {
		t.Errorf("after %s, the state is %v", early, state)
	}

	if info := s.responses(first, 200, "/gov/service/info?api-version=2024-07-01"); !strings.Contains(info, `"coseOnlySignatures":{"chosen":true,"inForce":true}`) {
		t.Errorf("the service shows %s", info)
	}

	s.wantSnapshotReceipt(first, 0xd2)
	third := s.join(nil)
	s.trust(third)
	s.voting(3)
	if state := s.decoded(third, "/node/state"); state["startup_seqno"].(float64) <= float64(early.SeqNo) {
		t.Errorf("the new node began without a snapshot after %s: %v", early, state)
	}
	s.gone(first)
	next := s.primary()
	s.Node = next.Node
	late, alone := s.signedAlone(next)
	if !alone {
		t.Error("the next primary signs too")
	}
	s.proves(third, late)

	s.pass(chooseSignatures(false))
	if _, alone := s.signedAlone(next); alone {
		t.Error("only the service signs, although members have ended that")
	}
	s.proves(next, late)
	s.wantSnapshotReceipt(next, '{')
	s.wantAudit(first.dir)
}

// A member acknowledges the newest signed state, and not the last one that a node has signed.
func TestCOSEOnlyStateDigest(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	s.pass(chooseSignatures(true))
	s.untilCOSEOnly(s.nodes[0])
	seen := map[string]bool{}
	for range 2 {
		s.put(s.nodes[0], 1, "another state")
		if _, err := s.member(0).ActivateUnchecked(t.Context()); err != nil {
			t.Fatal(err)
		}
		digest := s.decoded(s.nodes[0], fmt.Sprintf("/gov/members/state-digests/%s?api-version=2024-07-01", string(s.member(0).ID())))
		seen[digest["stateDigest"].(string)] = true
	}
	if len(seen) != 2 {
		t.Errorf("two states have the digests %v", seen)
	}
	if err := s.nodes[0].stop(); err != nil {
		t.Fatal(err)
	}
	s.wantAudit(s.nodes[0].dir)
}

func TestCOSEOnlyRecovery(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	s.pass(chooseSignatures(true))
	s.untilCOSEOnly(&running{Node: s.Node})
	s.snapshotAfter(&running{Node: s.Node, dir: s.dir}, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	for _, snapshot := range []bool{true, false} {
		old := s.record(2, "before a recovery")
		s = s.recover(snapshot)
		s.reopen()
		s.wantRecord(2, "before a recovery")
		id, alone := s.signedAlone(&running{Node: s.Node})
		if !alone {
			t.Error("the recovery has ended the members' choice")
		}
		for _, id := range []synod.TxID{old, id, s.Replica().Committed()} {
			if _, err := s.dial(nil).Receipt(t.Context(), id, receipt.Options{}); err != nil {
				t.Errorf("the receipt of %s: %v", id, err)
			}
		}
	}
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	s.wantLedger()
	s.wantAudit(s.dir)
}
