package node_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
)

func TestPrunedFileIsServedAndScrubbed(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, func(cfg object) {
		set(cfg, []string{"LedgerChunkRead"}, "network", "rpc_interfaces", "main", "enabled_operator_features")
	})
	r := s.primary()
	// The opening closes a file, and the evidence of its snapshot can come after the first write. This proposal makes
	// sure that the pruned file has a record before the cut.
	s.pass(client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 1}})
	cut := s.put(r, 1, "goes").SeqNo
	s.voteForCut(cut)
	s.awaitErased(r, cut)
	s.wantSoundLedger(r.Node)
	name, _ := r.Ledger().CommittedChunk(cut)
	path := filepath.Join(r.dir, "ledger", name.String())
	sound := testkit.Must(os.ReadFile(filepath.Clean(path)))

	const route = "/node/ledger_chunk/"
	if got := s.request(r, "GET", "/node/ledger_chunks", "").body; name.Pruned != cut || !strings.Contains(got, name.String()) {
		t.Errorf("the list lacks %s: %s", name, got)
	}
	if got := s.request(r, "GET", fmt.Sprint("/node/ledger_chunk?since=", cut), "").header.Get("location"); !strings.HasSuffix(got, route+name.String()) {
		t.Errorf("the dropped entry is in %q", got)
	}
	part := s.request(r, "GET", route+name.String(), "", "range", "bytes=4-99")
	if part.status != 206 || part.body != string(sound[4:100]) || part.header.Get("x-ms-ccf-ledger-chunk-name") != name.String() {
		t.Errorf("a range: status %d, headers %v", part.status, part.header)
	}
	for _, other := range []string{name.Whole().String(), "committed_prefix/" + ledger.PrefixName{Start: name.Start, End: name.End}.String()} {
		if got := s.request(r, "GET", route+other, ""); got.status != 404 {
			t.Errorf("%s: status %d", other, got.status)
		}
	}

	// The host leaves out a record. The file still agrees with all its signatures.
	entries := testkit.Must(ledgertest.Remaining(sound, name))
	record := slices.IndexFunc(entries, func(e *ledger.Entry) bool { return !e.IsSignature() })
	if seqno := entries[record].TxID.SeqNo; seqno > cut {
		t.Fatalf("the first record of %s is %d, want one before the cut", name, seqno)
	}
	replace := func(content []byte) {
		testkit.NoError(t, os.WriteFile(path, content, 0o600)) //nolint:gosec // the test's directory
		r.Ledger().Suspect(cut)
	}
	replace(ledgertest.Forge(sound, name, slices.Delete(entries, record, record+1)))
	s.wantLedgerDamaged(r, true)
	if log := r.said.String(); !strings.Contains(log, "is left out") {
		t.Errorf("the log does not say why:\n%s", log)
	}
	replace(sound)
	s.wantLedgerDamaged(r, false)
}

func TestFileThatIsPrunedWithoutAVoteIsDamaged(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	r := s.primary()
	id := s.put(r, 1, "must stay")
	s.pass(client.Action{Name: "trigger_ledger_chunk"})
	s.poll("a committed file", func() error {
		if _, ok := r.Ledger().CommittedChunk(id.SeqNo); !ok {
			return errRetry
		}
		return nil
	})
	testkit.NoError(t, r.Ledger().Prune(t.Context(), id.SeqNo))
	r.Ledger().Suspect(id.SeqNo)
	s.wantLedgerDamaged(r, true)
}
