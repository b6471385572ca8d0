package node_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/base/shortage"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node"
	"synod/internal/node/nodewire"
)

// wantPaused waits until exactly these parts of a node lack descriptors. It uses a connection that is open already.
func (s *service) wantPaused(n *node.Node, parts ...string) {
	s.t.Helper()
	var want []shortage.Pause
	for _, part := range parts {
		want = append(want, shortage.Pause{Part: part, Reason: shortage.ErrFiles.Error()})
	}
	s.poll(fmt.Sprint("the paused parts ", parts), func() error {
		var got nodewire.Metrics
		_, err := s.reuse(n, nil).Get(s.t.Context(), "/node/metrics", &got)
		if err == nil && !slices.Equal(got.Synod.Paused, want) {
			return fmt.Errorf("got %v", got.Synod.Paused)
		}
		return err
	})
}

// The test is not parallel, because the limit is that of the process.
func TestNodeOutlastsAShortageOfDescriptors(t *testing.T) {
	tier.Check(t)
	s := startNodes(t, 1, func(cfg object) {
		set(cfg, t.TempDir()+"/sealed", "output_files", "sealed_ledger_secret_location")
		set(cfg, object{"enabled": true}, "snapshots", "backup_fetch")
		// Without a cap, the node would close the test's only connection to make room for the latecomer.
		set(cfg, 1000, "network", "rpc_interfaces", "main", "max_open_sessions_soft")
	})
	r := s.primary()
	s.allowSealing(true)
	sealed := s.sealing().Secret
	s.snapshotAfter(r, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	s.put(r, 1, "opens the next ledger file")
	s.wantPaused(r.Node)
	latecomer, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	testkit.NoError(t, err)
	defer syscall.Close(latecomer)
	address := netip.MustParseAddrPort(r.Address("main"))

	s.snapshotAfter(r, func() {
		allow := testkit.ForbidNewFiles(t)
		defer allow()
		s.pass(client.Action{Name: "trigger_ledger_rekey"}, client.Action{Name: "trigger_snapshot"})
		testkit.NoError(t, syscall.Connect(latecomer, &syscall.SockaddrInet4{Addr: address.Addr().As4(), Port: int(address.Port())}))
		r.Ledger().Suspect(1)
		r.FetchSnapshot()
		s.wantPaused(r.Node, "copies of snapshots", "interface main", "ledger", "scrubbing", "sealing", "snapshots")
	})
	s.wantSealed(sealed)
	s.put(r, 2, "after the shortage")
	s.wantPaused(r.Node)
	s.wantSoundLedger(r.Node)
	if log := r.said.String(); strings.Contains(log, damageLine) {
		t.Errorf("want no damage:\n%s", log)
	}
}

func TestRecoveryOutlastsAShortageOfDescriptors(t *testing.T) {
	tier.Check(t)
	lost := startSealing(t)
	lost.open()
	first := lost.record(1, "private")
	lost.pass(client.Action{Name: "trigger_ledger_chunk"})
	lost.poll("a second file", func() error {
		if _, ok := lost.Ledger().CommittedChunk(first.SeqNo); !ok {
			return errRetry
		}
		return nil
	})
	lost.record(2, "in the second file")
	s := lost.recover(false)
	s.governed()
	s.pass(client.Action{Name: "transition_service_to_open", Args: map[string]any{
		"previous_service_identity": s.previous(), "next_service_identity": s.ServiceCertificate(),
	}})
	last := len(s.members) - 1
	for i := range last {
		s.share(i)
	}
	share, err := s.decryptedShare(last)
	testkit.NoError(t, err)
	s.Ledger().Forget() // it has the earlier files open
	allow := testkit.ForbidNewFiles(t)
	if _, err := s.member(last).SubmitShare(t.Context(), share); err == nil || !strings.Contains(err.Error(), shortage.ErrFiles.Error()) {
		t.Fatalf("the last share: got %v, want the shortage", err)
	}

	// Now the node has only the file with the last signature open, which the last share needs.
	allow()
	signature := synod.SeqNo(s.Origin().Load() - 1)
	_, err = s.Ledger().Read(signature, signature, 0)
	testkit.NoError(t, err)
	allow = testkit.ForbidNewFiles(t)
	if !s.share(last).Enough() {
		t.Fatal("the service has lost the other shares")
	}
	s.poll("the pause", func() error {
		var got nodewire.Metrics
		_, err := s.reuse(s.Node, nil).Get(t.Context(), "/node/metrics", &got)
		if err == nil && !slices.Contains(got.Synod.Paused, shortage.Pause{Part: "recovery", Reason: shortage.ErrFiles.Error()}) {
			return fmt.Errorf("got %v", got.Synod.Paused)
		}
		return err
	})
	allow()
	<-s.Opened()
	s.wantRecord(1, "private")
}
