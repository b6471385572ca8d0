package node_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/verify/ledgercheck"
	"synod/receipt"
)

// ledgerFrom is the first entry of the part of the ledger that a node has without a gap.
func (s *service) ledgerFrom(r *running) synod.SeqNo {
	s.t.Helper()
	var state struct {
		First synod.SeqNo `json:"ledger_first_seqno"`
	}
	a := s.requestOn(r, "self", "GET", "/node/state", "")
	if err := json.Unmarshal([]byte(a.body), &state); err != nil {
		s.t.Fatalf("%s: %v", a.body, err)
	}
	return state.First
}

// whole waits until a node has fetched the whole ledger, and says so.
func (s *service) whole(r *running) {
	s.t.Helper()
	s.poll("the whole ledger", func() error {
		if from := s.ledgerFrom(r); from != 1 {
			return fmt.Errorf("it begins at %d", from)
		}
		if !strings.Contains(r.said.String(), "The ledger is complete: fetched all earlier files from other nodes") {
			return errRetry
		}
		return nil
	})
}

// replaceAll exchanges all nodes for ones that join from a snapshot.
func (s *service) replaceAll() {
	s.t.Helper()
	s.snapshotAfter(s.primary(), func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	old := slices.Clone(s.nodes)
	for range old {
		r := s.join(nil)
		s.trust(r)
		if !strings.Contains(r.said.String(), "Joining from snapshot") {
			s.t.Fatal("it joined without a snapshot")
		}
	}
	for _, r := range s.nodes[len(old):] {
		s.whole(r)
	}
	s.Node = s.nodes[len(s.nodes)-1].Node
	for _, r := range old {
		s.retire(r)
	}
}

// TestHistoryOutlivesNodes replaces all nodes twice by ones that join from snapshots. The history
// is still there, from the first transaction on.
func TestHistoryOutlivesNodes(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3, snapshotEvery(1_000_000), func(cfg object) { set(cfg, "20KB", "ledger", "chunk_size") })
	first := s.put(s.primary(), 1, "one")
	for i := range 20 {
		s.put(s.primary(), 2+i, strings.Repeat("more", 500))
	}
	for round := range 2 {
		s.replaceAll()
		s.put(s.primary(), 100+round, "of a new node")
	}
	for _, r := range s.nodes {
		c := s.at(r.Node, s.user)
		for _, id := range []synod.TxID{{View: 2, SeqNo: 1}, first} {
			if _, err := c.Receipt(t.Context(), id, receipt.Options{TxID: id}); err != nil {
				t.Errorf("receipt of %s: %v", id, err)
			}
		}
		c.Close()
	}
	last := s.nodes[0]
	s.gone(last)
	report, err := ledgercheck.Inspect(t.Context(), ledgercheck.Options{}, filepath.Join(last.dir, "ledger"))
	if err != nil || report.Chunks[0].First != 1 || report.Good.SeqNo <= first.SeqNo || len(report.Skipped) != 0 {
		t.Errorf("the ledger of a new node: %+v, %v", report, err)
	}
}

// TestNewNodeSaysThatItsHistoryIsNotReady withholds the first ledger file from a node for a while.
func TestNewNodeSaysThatItsHistoryIsNotReady(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, snapshotEvery(1_000_000))
	write := client.Request{Method: "POST", Path: "/app/log/public", Wait: client.WaitCommitted, Body: []byte(`{"id":1,"msg":"old"}`)}
	if _, err := s.at(s.primary().Node, s.user).Do(t.Context(), write); err != nil {
		t.Fatal(err)
	}
	s.snapshotAfter(s.primary(), func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	_, restore := s.damageFirstFile(s.primary(), -1)
	r := s.join(nil)
	s.trust(r)
	wantRange := func(status int, text string) {
		t.Helper()
		s.poll("the range", func() error {
			if a := s.request(r, "GET", "/app/log/public/historical/range?id=1", ""); a.status != status || !strings.Contains(a.body, text) {
				return fmt.Errorf("got %d %s, want %d with %q", a.status, a.body, status, text)
			}
			return nil
		})
	}
	const progress = "is fetching earlier ledger files"
	wantRange(202, progress)
	a := s.request(r, "GET", "/node/changes?since=start&maps=public:ccf.gov.nodes.info", "")
	if a.status != 503 || a.header.Get("retry-after") == "" || !strings.Contains(a.body, progress) {
		t.Errorf("a feed: got %d %s, want 503 with retry-after and the progress", a.status, a.body)
	}
	restore()
	wantRange(200, `"msg":"old"`)
}

// The ledger with the last signature had a gap. A node that joins brings the file from another disk.
func TestRecoveredNodeFetchesWhatALaterNodeBrings(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	s.record(1, "early")
	s.pass(client.Action{Name: "trigger_snapshot"})
	s.poll("a snapshot", func() error { return hasFile(s.path("snapshots"), "*.committed") })
	s.record(2, "late")
	testkit.NoError(t, s.stop())

	next := &service{t: t, app: s.app, dir: t.TempDir(), members: s.members, shares: s.shares, user: s.user}
	for _, name := range []string{"ledger", "snapshots"} {
		testkit.NoError(t, os.CopyFS(next.path(name), os.DirFS(s.path(name))))
	}
	testkit.NoError(t, os.WriteFile(next.path("previous.pem"), []byte(s.ServiceCertificate()), 0o600))
	testkit.NoError(t, os.Remove(testkit.Must(filepath.Glob(filepath.Join(next.path("ledger"), "ledger_1-*")))[0]))
	next.recoverHere()
	next.governed()
	next.attach(s.dir).wantState("PartOfPublicNetwork")
	next.reopen()
	next.poll("the first file", func() error { return hasFile(next.path("ledger"), "ledger_1-*") })
}

func hasFile(dir, pattern string) error {
	if len(testkit.Must(filepath.Glob(filepath.Join(dir, pattern)))) == 0 {
		return errRetry
	}
	return nil
}
