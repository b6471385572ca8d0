package node_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
)

// logs waits until a node has logged a text.
func (s *service) logs(r *running, text string) {
	s.t.Helper()
	s.logsWhile(r, text, func() {})
}

// auditPasses stops a node, and checks that the audit explains all that is in its ledger.
func (s *service) auditPasses(r *running) {
	s.t.Helper()
	_ = r.stop()
	_, report, err := governance.Directory(s.t.Context(), ledgercheck.Inspect, filepath.Join(r.dir, "ledger"))
	if err != nil || len(report.Findings) > 0 {
		s.t.Errorf("audit: %v, %+v", err, report)
	}
}

func TestSnapshotsOfOperators(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2, func(cfg object) {
		set(cfg, []string{"SnapshotCreate", "SnapshotRead"}, "network", "rpc_interfaces", "main", "enabled_operator_features")
		set(cfg, object{"enabled": true, "retry_interval": "20ms", "max_attempts": 1000, "target_rpc_interface": "self"}, "snapshots", "backup_fetch")
	})
	primary, follower := s.primary(), s.followers()[0]
	want := func(r *running, itf, method, path string, status int) {
		t.Helper()
		if a := s.requestOn(r, itf, method, path, ""); a.status != status {
			t.Fatalf("%s on %s: %d %s, want %d", path, itf, a.status, a.body, status)
		}
	}
	want(primary, "self", "POST", "/node/snapshot:create", 404)
	want(follower, "main", "POST", "/node/snapshot:create", 308)
	s.put(primary, 1, "after the snapshot of the opening")
	name := s.snapshotAfter(primary, func() { want(primary, "main", "POST", "/node/snapshot:create", 204) })
	s.logs(follower, name)
	if !slices.Contains(s.committed(follower), name) {
		t.Errorf("the follower has %v", s.committed(follower))
	}
	want(primary, "main", "GET", fmt.Sprint("/node/snapshot?since=", seqnoOf(name)), 308)
	want(primary, "main", "GET", fmt.Sprint("/node/snapshot?since=", seqnoOf(name)+1), 404)
	if a := s.request(primary, "GET", "/node/snapshot/"+name, "", "range", "bytes=0-9"); len(a.body) != 10 || !strings.HasPrefix(a.header.Get("content-range"), "bytes 0-9/") {
		t.Errorf("%d bytes, %v", len(a.body), a.header)
	}
	joined := s.join(nil)
	s.logs(joined, "Joining from snapshot")
	s.trust(joined)
	s.auditPasses(primary)
}

func TestSnapshotsByTime(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, func(cfg object) { set(cfg, "100ms", "snapshots", "time_interval") })
	for i := range 2 {
		s.snapshotAfter(s.primary(), func() { s.put(s.primary(), i, "far below tx_count") })
	}
}

func TestCopiedChunksAreRemoved(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	archive := t.TempDir()
	s := startNodes(t, 1, func(cfg object) {
		set(cfg, []string{archive}, "ledger", "read_only_directories")
		set(cfg, object{"max_committed_ledger_chunks": 0, "interval": "20ms"}, "files_cleanup")
	})
	r := s.primary()
	old := s.put(r, 1, "old")
	s.pass(client.Action{Name: "trigger_ledger_chunk"})
	name := s.snapshotAfter(r, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	s.poll("only the file with the snapshot's entry to be left", func() error {
		left, _ := filepath.Glob(filepath.Join(r.dir, "ledger", "*.committed"))
		for _, path := range left {
			copied := filepath.Join(archive, filepath.Base(path))
			if _, err := os.Stat(copied); err == nil {
				continue
			}
			content, err := os.ReadFile(path)
			if err = errors.Join(err, os.WriteFile(copied, content, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		if len(left) != 1 || !strings.HasSuffix(left[0], fmt.Sprintf("-%d.committed", seqnoOf(name))) {
			return fmt.Errorf("%v beside %s", left, name)
		}
		return nil
	})
	s.poll("an old receipt", func() error {
		if a := s.request(r, "GET", "/node/receipt?transaction_id="+old.String(), ""); a.status != 200 {
			return errors.New(a.body)
		}
		return nil
	})
}

func TestSilentPendingNodeIsRemoved(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, func(cfg object) { cfg["pending_node_timeout"] = "2s" })
	r, asking, silent := s.primary(), s.join(nil), newApplicant(t)
	s.status(s.nodeID(asking), tables.NodePending)
	if a := s.apply(r, silent); a.status != 200 {
		t.Fatalf("got %v, want status 200", a.body)
	}
	id := identity.NodeIDOf(&silent.key.PublicKey)
	s.logs(r, string(id))
	if _, left := s.rows("/node/network/nodes")[id]; left || strings.Count(r.said.String(), "Removed a Pending node") != 1 {
		t.Errorf("left: %v\n%s", left, r.said)
	}
	s.trust(asking)
	s.auditPasses(r)
}

// The primary would remove a node that only ever asks a follower.
func TestFollowerRedirectsPendingNode(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2, func(cfg object) { cfg["pending_node_timeout"] = "4s" })
	waiting := newApplicant(t)
	for _, want := range []int{200, 308} {
		s.poll("the follower's response", func() error {
			s.apply(s.primary(), waiting)
			if a := s.apply(s.followers()[0], waiting); a.status != want {
				return fmt.Errorf("%d %s, want %d", a.status, a.body, want)
			}
			return nil
		})
	}
}

func TestConfiguredSizeLimitsAreEnforced(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, func(cfg object) {
		set(cfg, "32KB", "ledger", "max_transaction_size")
		set(cfg, object{"max_request_target_size": "1KB"}, "network", "rpc_interfaces", "main", "http_configuration")
	})
	record := func(size int) string { return `{"id": 1, "msg": "` + strings.Repeat("x", size) + `"}` }
	target := func(size int) string { return "/node/state?" + strings.Repeat("x", size-len("/node/state?")) }
	for _, x := range []struct {
		method, path, body string
		status             int
		code               string
	}{
		{"POST", "/app/log/private", record(32 << 10), 413, "TransactionTooLarge"},
		{"POST", "/app/log/private", record(31 << 10), 200, ""},
		{"GET", target(1025), "", 414, "RequestTargetTooLong"},
		{"GET", target(1024), "", 200, ""},
	} {
		if a := s.request(s.primary(), x.method, x.path, x.body); a.status != x.status || !strings.Contains(a.body, x.code) {
			t.Errorf("%.20s: %d %s, want %d", x.path, a.status, a.body, x.status)
		}
	}
}
