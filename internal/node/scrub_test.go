package node_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node"
	"synod/internal/node/nodewire"
)

const damageLine = "a ledger file is missing or damaged"

// wantSoundLedger waits until a node has verified all its ledger files. It must have found no damage.
func (s *service) wantSoundLedger(n *node.Node) {
	s.t.Helper()
	c := s.at(n, nil)
	defer c.Close()
	var got nodewire.Metrics
	s.poll("a pass over the ledger", func() error {
		_, err := c.Get(s.t.Context(), "/node/metrics", &got)
		if err == nil && !*got.Synod.LedgerScrubbed {
			return errRetry
		}
		return err
	})
	if got.Synod.LedgerDamaged {
		s.t.Error("the node reports damage in a sound ledger")
	}
}

// TestFollowerReportsDamageUntilRepaired: nobody reads the file, and the node has it open.
func TestFollowerReportsDamageUntilRepaired(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, kind := range []string{"changed", "cut", "missing", "changed while incomplete"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := startNodes(t, 2)
			primary, r := s.primary(), s.followers()[0]
			const private = "pay 100 to Alice"
			id := s.put(primary, 1, private)
			if kind != "changed while incomplete" {
				s.pass(client.Action{Name: "trigger_ledger_chunk"})
				s.poll("a committed file", func() error {
					if _, ok := r.Ledger().CommittedChunk(id.SeqNo); !ok {
						return os.ErrNotExist
					}
					return nil
				})
			}
			s.wantSoundLedger(r.Node)
			s.poll("the entry on the follower's disk", func() error {
				_, err := r.Ledger().EndOf(id.SeqNo)
				return err
			})
			path := r.Ledger().Path(id.SeqNo)
			end, err := r.Ledger().EndOf(id.SeqNo)
			testkit.NoError(t, err)
			sound, err := os.ReadFile(filepath.Clean(path))
			testkit.NoError(t, err)
			overwrite := func(content []byte) {
				f, err := os.OpenFile(filepath.Clean(path), os.O_WRONLY|os.O_CREATE, 0o600)
				testkit.NoError(t, err)
				_, err = f.Write(content)
				testkit.NoError(t, err)
				testkit.NoError(t, f.Close())
			}
			switch kind {
			case "cut":
				testkit.NoError(t, os.Truncate(path, end))
			case "missing":
				testkit.NoError(t, os.Remove(path))
			default:
				changed := bytes.Clone(sound)
				changed[end-1] ^= 1
				overwrite(changed)
			}
			s.wantLedgerDamaged(r, true)
			s.wantLedgerDamaged(primary, false)
			overwrite(sound)
			s.wantLedgerDamaged(r, false)
			if log := r.said.String(); strings.Count(log, damageLine) != 1 || !strings.Contains(log, path) || strings.Contains(log, private) {
				t.Errorf("want one line about %s, and nothing private:\n%s", path, log)
			}
		})
	}
}

// TestSoundLedgerRaisesNoAlarm: neither bad requests nor suspicion of files that are being written count as damage.
func TestSoundLedgerRaisesNoAlarm(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1, func(cfg object) { set(cfg, "5KB", "ledger", "chunk_size") })
	r := s.primary()
	for _, path := range []string{
		"/node/receipt?transaction_id=2.99999", "/node/receipt?transaction_id=99.1", "/node/receipt?transaction_id=0.0",
		"/node/ledger_chunk/ledger_1-99999.committed", "/node/ledger_entries?since=0",
	} {
		if a := s.request(r, "GET", path, ""); a.status < 400 {
			t.Errorf("%s: got status %d, want a refusal", path, a.status)
		}
	}
	s.poll("a pass over the ledger", func() error {
		r.Ledger().Suspect(s.put(r, 1, strings.Repeat("x", 2000)).SeqNo)
		if body := s.request(r, "GET", "/node/metrics", "").body; !strings.Contains(body, `"ledger_scrubbed":true`) {
			return fmt.Errorf("got %s", body)
		}
		return nil
	})
	if log := r.said.String(); strings.Contains(log, damageLine) {
		t.Errorf("want no damage:\n%s", log)
	}
}
