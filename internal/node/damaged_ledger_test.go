package node_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// withOldLedgerFiles starts a service whose first ledger file is neither in memory nor open.
func withOldLedgerFiles(t *testing.T, nodes int) *service {
	s := startNodes(t, nodes, func(cfg object) {
		set(cfg, "200KB", "ledger", "chunk_size")
		if cfg["command"].(object)["type"] == "Join" {
			set(cfg, false, "command", "join", "fetch_recent_snapshot")
		}
	})
	for i := range 30 {
		s.put(s.nodes[0], i, strings.Repeat("x", 100<<10))
	}
	for _, r := range s.nodes {
		s.shows(r, 29, strings.Repeat("x", 100<<10))
	}
	return s
}

// damageFirstFile changes a byte in the first entry of a node's ledger, or removes the file if at
// is negative. It returns the file, and a function that restores it.
func (s *service) damageFirstFile(r *running, at int) (path string, restore func()) {
	s.t.Helper()
	files, err := filepath.Glob(filepath.Join(r.dir, "ledger", "ledger_1-*.committed"))
	if err != nil || len(files) != 1 {
		s.t.Fatalf("first files: %v, %v; want one", files, err)
	}
	path = files[0]
	content, err := os.ReadFile(path)
	must := func(err error) {
		if err != nil {
			s.t.Fatal(err)
		}
	}
	must(err)
	restore = func() { must(os.WriteFile(path, content, 0o600)) }
	if at < 0 {
		must(os.Remove(path))
		return path, restore
	}
	const fileHeader = 8
	content[fileHeader+at] ^= ledger.FlagForceChunkBefore
	restore()
	content[fileHeader+at] ^= ledger.FlagForceChunkBefore
	return path, restore
}

func (s *service) wantLedgerDamaged(r *running, want bool) {
	s.t.Helper()
	s.poll("the metric", func() error {
		if body := s.request(r, "GET", "/node/metrics", "").body; !strings.Contains(body, fmt.Sprintf(`"ledger_damaged":%v`, want)) {
			return fmt.Errorf("got %s, want ledger_damaged %v", body, want)
		}
		return nil
	})
}

// joinsWithoutSnapshot adds a voter that asks for the ledger from its first entry on.
func (s *service) joinsWithoutSnapshot() *running {
	s.t.Helper()
	r := s.join(func(cfg object) { set(cfg, false, "ledger", "fetch_missing_files") })
	s.trust(r)
	s.voting(len(s.nodes))
	s.put(r, 99, "with the new node")
	s.shows(r, 99, "with the new node")
	s.shows(r, 0, strings.Repeat("x", 100<<10))
	return r
}

// TestNodeJoinsDespiteDamagedFile: if no node has the entries, the primary offers a snapshot.
func TestNodeJoinsDespiteDamagedFile(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, c := range map[string]struct{ nodes, at int }{
		"missing": {1, -1}, "changed type": {1, ledger.PublicAt}, "changed flag": {1, 1}, "on all nodes": {2, ledger.TagAt},
	} {
		t.Run(name, func(t *testing.T) {
			s := withOldLedgerFiles(t, c.nodes)
			first := s.primary()
			path, restore := s.damageFirstFile(first, c.at)
			for _, r := range s.followers() {
				s.damageFirstFile(r, c.at)
			}
			s.logs(s.joinsWithoutSnapshot(), "resumed from a snapshot")
			s.logs(first, path)
			s.wantLedgerDamaged(first, true)
			restore()
			s.wantLedgerDamaged(first, false)
		})
	}
}

// TestDamagedPrimaryHandsOver: a new node gets the whole ledger from a voter that has it.
func TestDamagedPrimaryHandsOver(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := withOldLedgerFiles(t, 2)
	first := s.primary()
	s.damageFirstFile(first, -1)
	r := s.joinsWithoutSnapshot()
	if from := s.ledgerFrom(r); from != 1 {
		t.Errorf("the new node's ledger begins at %d, want 1", from)
	}
	s.wantLedgerDamaged(first, true)
}

// TestDamagedPrimaryRetires: its successor began with a snapshot, and would hand back for the new
// node. So the primary helps that node first.
func TestDamagedPrimaryRetires(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := withOldLedgerFiles(t, 1)
	first := s.primary()
	s.snapshotAfter(first, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	s.trust(s.join(func(cfg object) {
		set(cfg, true, "command", "join", "fetch_recent_snapshot")
		set(cfg, false, "ledger", "fetch_missing_files")
	}))
	s.voting(2)
	s.damageFirstFile(first, 1)
	r := s.join(nil)
	s.status(s.nodeID(r), tables.NodePending)
	s.pass(trustAction(s.nodeID(r)), removeAction(s.nodeID(first)))
	s.ready(r)
	s.Node = r.Node
	s.removable(s.nodeID(first))
	s.put(r, 99, "without the first node")
}
