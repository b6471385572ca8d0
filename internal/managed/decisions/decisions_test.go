package decisions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	_ "modernc.org/sqlite" // the driver of the index

	"synod"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// recorded is a ledger that CCF wrote, through two recoveries.
const recorded = "../../store/check/testdata/ledger"

func newStore(t *testing.T, path string) *Store {
	t.Helper()
	s, err := Open(t.Context(), path, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func update(t *testing.T, s *Store, service, dir string) {
	t.Helper()
	if err := s.Update(t.Context(), "bank", service, nodefiles.Dirs{Ledgers: []string{dir}, Unfinished: true}); err != nil {
		t.Fatal(err)
	}
}

// all returns everything that the index has of the network, as JSON.
func all(t *testing.T, s *Store) string {
	t.Helper()
	page, err := s.List(t.Context(), "bank", Query{Limit: 100})
	if err != nil {
		t.Fatal(err)
	}
	out := []any{page}
	for _, p := range page.Proposals {
		_, events, err := s.Get(t.Context(), "bank", p.ID)
		if err != nil {
			t.Fatal(err)
		}
		changes, err := s.Changes(t.Context(), "bank", p.ID)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, events, changes)
	}
	text, err := json.MarshalIndent(out, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestIndexHasTheProposalsOfALedger(t *testing.T) {
	s := newStore(t, filepath.Join(t.TempDir(), "index"))
	update(t, s, "", recorded)
	page, err := s.List(t.Context(), "bank", Query{Limit: 100})
	if err != nil {
		t.Fatal(err)
	}
	votes := map[string]int{}
	states := map[string]int{}
	for _, p := range page.Proposals {
		states[p.State]++
		_, events, err := s.Get(t.Context(), "bank", p.ID)
		if err != nil {
			t.Fatal(err)
		}
		if events[0].What != Proposed || len(events[0].Message) == 0 || events[0].Certificate == "" || p.At == 0 || p.Proposer == "" {
			t.Errorf("%s: %+v, first event %+v", p.Title, p, events[0])
		}
		for _, e := range events {
			if e.What == Voted {
				votes[e.Vote]++
				if len(e.Message) == 0 || e.Name == "" || e.At == 0 {
					t.Errorf("%s: vote without its message, name or time: %+v", p.Title, e)
				}
			}
		}
	}
	// The same counts as in the test of package governance.
	if page.Total != 8 || states["Accepted"] != 6 || votes[For]+votes[Against]+votes[Failed]+votes[""] != 14 || votes[Against] != 2 {
		t.Errorf("%d proposals, states %v, votes %v", page.Total, states, votes)
	}
	if page.From != 1 {
		t.Errorf("the index begins at %d", page.From)
	}
}

// TestIndexResumesAfterEachFile reads the files one by one, with a restart after each, and gets the same index.
func TestIndexResumesAfterEachFile(t *testing.T) {
	whole := newStore(t, filepath.Join(t.TempDir(), "index"))
	update(t, whole, "", recorded)
	files, err := os.ReadDir(recorded)
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(files, func(a, b os.DirEntry) int {
		x, _ := ledger.ParseName(a.Name())
		y, _ := ledger.ParseName(b.Name())
		return int(x.Start) - int(y.Start) //nolint:gosec // a test's numbers are small
	})
	dir, path := t.TempDir(), filepath.Join(t.TempDir(), "index")
	for i, f := range files {
		text, err := os.ReadFile(filepath.Join(recorded, f.Name()))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, f.Name()), text, 0o600); err != nil {
			t.Fatal(err)
		}
		s := newStore(t, path)
		update(t, s, fmt.Sprint("service ", i/3), dir)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := all(t, newStore(t, path)), all(t, whole); got != want {
		t.Errorf("read file by file:\n%.3000s\nread at once:\n%.3000s", got, want)
	}
}

// TestIndexFollowsAReplacedLedger gives a network another ledger, as a restore does.
func TestIndexFollowsAReplacedLedger(t *testing.T) {
	s := newStore(t, filepath.Join(t.TempDir(), "index"))
	update(t, s, "one", "../../node/testdata/release-0.1.0/ledger")
	before := all(t, s)
	update(t, s, "two", recorded)
	fresh := newStore(t, filepath.Join(t.TempDir(), "index"))
	update(t, fresh, "two", recorded)
	if got := all(t, s); got != all(t, fresh) || got == before {
		t.Errorf("the index has proposals of the earlier ledger:\n%.2000s", got)
	}
	if err := s.Keep(t.Context(), map[string]bool{"another": true}); err != nil {
		t.Fatal(err)
	}
	var left int
	if err := s.read.QueryRowContext(t.Context(), "SELECT (SELECT count(*) FROM proposals) + (SELECT count(*) FROM events) + (SELECT count(*) FROM state)").Scan(&left); err != nil || left != 0 {
		t.Errorf("%d rows of a deleted network are left, err %v", left, err)
	}
}

// TestUnusableIndexIsRebuilt begins again if the file is of another release, or is none of ours.
func TestUnusableIndexIsRebuilt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "index")
	s := newStore(t, path)
	update(t, s, "", recorded)
	want := all(t, s)
	if _, err := s.write.ExecContext(t.Context(), "PRAGMA user_version = 99"); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		s := newStore(t, path)
		update(t, s, "", recorded)
		if got := all(t, s); got != want {
			t.Error("the index differs")
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte("this is no database, and it is long enough to be read as one"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// TestPagesListEveryProposal pages through more proposals than a page has.
func TestPagesListEveryProposal(t *testing.T) {
	const count = 3000
	s := newStore(t, filepath.Join(t.TempDir(), "index"))
	r := &indexer{store: s, ctx: t.Context(), key: "bank", cursor: cursor{first: 1}, found: true}
	if err := r.begin(); err != nil {
		t.Fatal(err)
	}
	info, err := json.Marshal(tables.ProposalInfo{State: tables.ProposalOpen, ProposerID: "m"})
	if err != nil {
		t.Fatal(err)
	}
	for i := range count {
		id, at := fmt.Appendf(nil, "%064d", i), synod.TxID{View: 2, SeqNo: synod.SeqNo(i + 1)}
		body := fmt.Appendf(nil, `{"actions":[{"name":"set_recovery_threshold","args":{"recovery_threshold":%d}}]}`, i)
		w := &writer{ctx: t.Context(), tx: r.tx, network: r.cursor.network, entry: entry{at, []kv.MapWrites{
			{Name: tables.Proposals, Writes: []kv.Write{{Key: id, Value: body}}},
			{Name: tables.ProposalsInfo, Writes: []kv.Write{{Key: id, Value: info}}},
		}}}
		if err := w.add(); err != nil {
			t.Fatal(err)
		}
		r.cursor.id, r.cursor.digest = at, []byte{1}
	}
	if err := r.commit(); err != nil {
		t.Fatal(err)
	}
	seen := 0
	for before := synod.SeqNo(0); ; {
		page, err := s.List(t.Context(), "bank", Query{Before: before, Limit: 700})
		if err != nil || page.Total != count {
			t.Fatalf("got %d proposals, %v, want %d", page.Total, err, count)
		}
		for _, p := range page.Proposals {
			seen++
			if want := fmt.Sprintf("Set the recovery threshold to %d", count-seen); p.Title != want {
				t.Fatalf("proposal %d is %q, want %q", seen, p.Title, want)
			}
		}
		if len(page.Proposals) == 0 {
			break
		}
		before = page.Proposals[len(page.Proposals)-1].TxID.SeqNo
	}
	if seen != count {
		t.Errorf("%d of %d proposals", seen, count)
	}
	if page, err := s.List(t.Context(), "bank", Query{Text: "to 2999", Limit: 5}); err != nil || page.Total != 1 {
		t.Errorf("search: %d, %v", page.Total, err)
	}
	if page, err := s.List(t.Context(), "bank", Query{Text: "%", Limit: 5}); err != nil || page.Total != 0 {
		t.Errorf("search for a percent sign: %d, %v", page.Total, err)
	}
}

// countdown is a context that ends after it was asked a number of times.
type countdown struct {
	context.Context
	left atomic.Int64
}

func (c *countdown) Err() error {
	if c.left.Add(-1) < 0 {
		return context.DeadlineExceeded
	}
	return nil
}

// TestTimeoutKeepsWhatWasRead has too little time for whole files. What was read of them must stay.
func TestTimeoutKeepsWhatWasRead(t *testing.T) {
	s, whole := newStore(t, filepath.Join(t.TempDir(), "index")), newStore(t, filepath.Join(t.TempDir(), "index"))
	update(t, whole, "", recorded)
	src := nodefiles.Dirs{Ledgers: []string{recorded}, Unfinished: true}
	files, err := src.Ledger(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	within := false
	for steps := range int64(1000) {
		ctx := &countdown{Context: context.WithoutCancel(t.Context())}
		ctx.left.Store(steps)
		if s.Update(ctx, "bank", "", src) == nil {
			break
		}
		c, err := s.cursor(t.Context(), "bank")
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			name, _ := ledger.ParseName(f.Name)
			within = within || name.Start <= c.id.SeqNo && c.id.SeqNo < name.End
		}
	}
	if same := all(t, s) == all(t, whole); !within || !same {
		t.Errorf("kept a part of a file: %t; the same index: %t", within, same)
	}
}

func TestIndexAdvancesIfEachFileTakesTooLong(t *testing.T) {
	s := newStore(t, filepath.Join(t.TempDir(), "index"))
	var last synod.SeqNo
	for range 3 {
		err := s.Update(&late{context.WithoutCancel(t.Context())}, "bank", "", nodefiles.Dirs{Ledgers: []string{recorded}})
		c, readErr := s.cursor(t.Context(), "bank")
		if err == nil || readErr != nil || c.id.SeqNo <= last {
			t.Fatalf("got %v and %v at entry %d, want an interruption after entry %d", err, readErr, c.id.SeqNo, last)
		}
		last = c.id.SeqNo
	}
}

// late is a context whose time is over whenever the indexer asks.
type late struct{ context.Context }

func (*late) Err() error { return context.DeadlineExceeded }

// busySource calls meanwhile in the middle of an update.
type busySource struct {
	nodefiles.Dirs
	meanwhile func()
}

func (s busySource) Ledger(context.Context, synod.SeqNo) ([]nodefiles.File, error) {
	s.meanwhile()
	return nil, nil
}

func TestUpdateDoesNotOutwaitItsContextForAnother(t *testing.T) {
	s := newStore(t, filepath.Join(t.TempDir(), "index"))
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	var second error
	first := s.Update(t.Context(), "bank", "", busySource{meanwhile: func() { second = s.Update(ended, "bank", "", nodefiles.Dirs{}) }})
	if first != nil || !errors.Is(second, context.Canceled) {
		t.Errorf("got %v and %v, want only the second update canceled", first, second)
	}
}
