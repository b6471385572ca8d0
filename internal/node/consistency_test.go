package node_test

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/nodewire"
	"synod/receipt"
)

// rootAt returns a node's verified root, which includes all that is committed, and the proof from a size.
func (s *service) rootAt(r *running, since synod.SeqNo) nodewire.Root {
	s.t.Helper()
	var out nodewire.Root
	err := json.Unmarshal([]byte(s.responses(r, 200, fmt.Sprintf("/node/root?since=%d", since), "x-synod-consistency", "linearizable")), &out)
	if err == nil {
		err = out.Root.Verify(receipt.Options{ServiceCert: []byte(s.ServiceCertificate())})
	}
	if err != nil {
		s.t.Fatalf("the root since %d: %v", since, err)
	}
	return out
}

// wantExtended wants a node to prove that its root extends each of these, and that each extends those before it.
func (s *service) wantExtended(r *running, roots ...*receipt.SignedRoot) *receipt.SignedRoot {
	s.t.Helper()
	var now nodewire.Root
	for i, root := range roots {
		now = s.rootAt(r, root.TxID.SeqNo)
		if err := receipt.Consistent(root, now.Root, now.Proof); err != nil || now.Proof == nil {
			s.t.Errorf("from %s: got the proof %x and %v, want a valid one", root.TxID, now.Proof, err)
		}
		for _, older := range roots[:i] {
			var out nodewire.Consistency
			body := s.responses(r, 200, fmt.Sprintf("/node/consistency?from=%d&to=%d", older.TxID.SeqNo, root.TxID.SeqNo))
			if err := errors.Join(json.Unmarshal([]byte(body), &out), receipt.Consistent(older, root, out.Proof)); err != nil {
				s.t.Errorf("from %s to %s: %v", older.TxID, root.TxID, err)
			}
		}
	}
	return now.Root
}

// wantSharedProofs checks that one request gets the proofs from two roots to a third, and none from a size beyond it.
func (s *service) wantSharedProofs(r *running, first, second, newest *receipt.SignedRoot) {
	s.t.Helper()
	var out nodewire.Consistency
	to := newest.TxID.SeqNo
	body := s.responses(r, 200, fmt.Sprintf("/node/consistency?from=%d&to=%d&also=%d,%d", first.TxID.SeqNo, to, second.TxID.SeqNo, to+1))
	err := json.Unmarshal([]byte(body), &out)
	if err != nil || len(out.Also) != 2 || len(out.Also[1]) != 0 {
		s.t.Fatalf("got %s, %v, want a further proof and an empty one", body, err)
	}
	err = errors.Join(receipt.Consistent(first, newest, out.Proof), receipt.Consistent(second, newest, out.Also[0]))
	if err != nil {
		s.t.Error(err)
	}
}

// verifiedWrite writes through a node, checks the proofs in the response against a known root, and returns the receipt's root.
func (s *service) verifiedWrite(r *running, known *receipt.SignedRoot, header ...string) *receipt.SignedRoot {
	s.t.Helper()
	resp := s.request(r, "POST", "/app/log/private", `{"id":1,"msg":"verified"}`,
		append(header, "x-synod-wait", "committed", "x-synod-since", fmt.Sprint(known.TxID.SeqNo))...)
	id, errID := synod.ParseTxID(resp.header.Get("x-ms-ccf-transaction-id"))
	raw, errReceipt := base64.StdEncoding.DecodeString(resp.header.Get("x-synod-cose-receipt"))
	hashes, errProof := base64.StdEncoding.DecodeString(resp.header.Get("x-synod-consistency-proof"))
	rec, err := receipt.ParseCOSE(raw)
	if err := errors.Join(errID, errReceipt, errProof, err); err != nil {
		s.t.Fatalf("%+v: %v", resp, err)
	}
	var proof receipt.ConsistencyProof
	for hash := range slices.Chunk(hashes, 32) {
		proof = append(proof, [32]byte(hash))
	}
	_, err = rec.Verify(receipt.Options{ServiceCert: []byte(s.ServiceCertificate()), TxID: id})
	if err := errors.Join(err, receipt.Consistent(known, rec.SignedRoot(), proof)); err != nil {
		s.t.Fatalf("the proofs of %s: %v", id, err)
	}
	return rec.SignedRoot()
}

// TestEveryNodeProvesItsRoots goes from forwarded writes over COSE-only signatures to a node that began from a snapshot.
func TestEveryNodeProvesItsRoots(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2)
	primary, follower := s.primary(), s.followers()[0]
	roots := []*receipt.SignedRoot{s.rootAt(follower, 0).Root}
	write := func(r *running, header ...string) {
		t.Helper()
		roots = append(roots, s.verifiedWrite(r, roots[len(roots)-1], header...))
	}
	write(follower, "idempotency-key", "once")
	write(primary)
	write(follower, "idempotency-key", "once") // a repeat has no proof from the replica
	s.wantSharedProofs(follower, roots[0], roots[1], roots[2])
	s.pass(chooseSignatures(true))
	s.untilCOSEOnly(primary)
	write(follower)
	s.wantExtended(follower, roots...)

	s.snapshotAfter(primary, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	third := s.join(nil)
	s.trust(third)
	s.voting(3)
	if state := s.decoded(third, "/node/state"); state["startup_seqno"].(float64) <= float64(roots[4].TxID.SeqNo) {
		t.Fatalf("got the state %v, want a node that began after %s", state, roots[4].TxID)
	}
	write(third)
	newest := s.wantExtended(third, roots...).TxID.SeqNo
	var earlier [][]byte
	for from := int(newest); from > 1; from = int(newest) - len(earlier) { //nolint:gosec // few transactions. One response has those of only a few signatures
		var listed nodewire.Consistency
		err := json.Unmarshal([]byte(s.responses(third, 200, fmt.Sprintf("/node/consistency?from=%d&to=%d&earlier=100000", from, newest))), &listed)
		if err != nil || len(listed.Earlier) == 0 {
			t.Fatalf("got %v and no roots before %d, want some", err, from)
		}
		earlier = slices.AppendSeq(earlier, slices.Chunk(listed.Earlier, 32))
	}
	if len(earlier) != int(newest)-1 { //nolint:gosec // a few transactions
		t.Fatalf("got %d roots before %d, want all", len(earlier), newest)
	}
	for _, root := range roots {
		if size := root.TxID.SeqNo; size < newest && [32]byte(earlier[newest-1-size]) != root.Root {
			t.Errorf("got the root %x for %s, want %x", earlier[newest-1-size], root.TxID, root.Root)
		}
	}

	if got := s.rootAt(primary, 1<<40); got.Proof != nil {
		t.Errorf("from a future size: got the proof %x, want none", got.Proof)
	}
	for path, want := range map[string]int{
		"/node/root?since=2.40": 400, "/node/consistency": 400, "/node/consistency?from=0&to=3": 400,
		"/node/consistency?from=4&to=3": 400, "/node/consistency?from=3&to=18446744073709551615": 503,
		"/node/consistency?from=3&to=4&also=": 400, "/node/consistency?from=3&to=4&also=3" + strings.Repeat(",3", nodewire.AlsoMax): 400,
	} {
		if got := s.request(primary, "GET", path, ""); got.status != want || want == 503 && got.header.Get("retry-after") == "" {
			t.Errorf("%s: got %+v, want status %d", path, got, want)
		}
	}
	if got := s.request(primary, "POST", "/app/log/private", `{"id":1,"msg":"x"}`, "x-synod-since", "-1"); got.status != 400 {
		t.Errorf("x-synod-since -1: got %+v, want status 400", got)
	}
}

func TestRootsExtendOverResumeAndRecovery(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startSealing(t)
	node := func() *running { return &running{Node: s.Node} }
	s.open()
	s.allowSealing(true)
	first := s.rootAt(node(), 0).Root
	s.rekey()
	s.record(1, "before the resume")
	second := s.wantExtended(node(), first)

	s = killed(s, s)[0]
	s.launch(s.resumeCommand(), s.directories())
	<-s.Opened()
	third := s.verifiedWrite(node(), s.wantExtended(node(), first, second))

	s = s.recover(true)
	s.governed()
	if got := s.request(node(), "GET", "/node/root", ""); got.status != 503 {
		t.Errorf("before the shares: got %+v, want status 503", got)
	}
	s.reopen()
	s.verifiedWrite(node(), s.wantExtended(node(), first, second, third))
}
