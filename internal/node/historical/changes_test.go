package historical

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/historical/feed"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
)

// TestChangesFollowTheLedgerFromAnyStart follows CCF's ledger from its start, and from the middle.
func TestChangesFollowTheLedgerFromAnyStart(t *testing.T) {
	p := ccfPast(t)
	only := false
	follow := func(after synod.SeqNo, n int, maps ...string) (ids []string) {
		t.Helper()
		enough := errors.New("enough")
		err := p.Changes(t.Context(), app.FeedQuery{After: after, Maps: maps, MapsOnly: only}, func(s *app.State) error {
			ids = append(ids, s.ID().String())
			// Of the third life the fixture lacks the endorsement.
			if proof, err := s.Proof(); s.ID().View < 6 && (err != nil || len(proof.Receipt) == 0) {
				t.Errorf("%s: proof %v", s.ID(), err)
			}
			if s.Len("records") > 0 && only && !slices.Contains(maps, "records") {
				t.Errorf("%s shows a private map", s.ID())
			}
			if len(ids) == n {
				return enough
			}
			return nil
		}, nil)
		if !errors.Is(err, enough) {
			t.Fatalf("got %v, want %v", err, enough)
		}
		return ids
	}
	for _, only = range []bool{false, true} {
		if got := fmt.Sprint(follow(0, 8, "public:records")); got != "[2.39 2.40 2.42 2.43 2.44 2.45 4.133 6.154]" {
			t.Errorf("got %v, want %q", got, "[2.39 2.40 2.42 2.43 2.44 2.45 4.133 6.154]")
		}
		if got := fmt.Sprint(follow(44, 2, "public:records", "none")); got != "[2.45 4.133]" {
			t.Errorf("got %v, want %q", got, "[2.45 4.133]")
		}
		if got := len(follow(0, 50, "records", "public:records")); got != 50 {
			t.Errorf("got %v, want 50", got)
		}
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := p.Changes(ctx, app.FeedQuery{After: p.last.SeqNo, Maps: []string{"records"}}, nil, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("without anything to come: %v", err)
	}
	// A changed entry is not told of, nor what comes after it.
	bad := bytes.Clone(p.entries[42])
	bad[len(bad)-1] ^= 1
	p.entries[42] = bad
	err := p.Changes(t.Context(), app.FeedQuery{Maps: []string{"public:records"}, MapsOnly: true}, func(s *app.State) error {
		t.Errorf("told of %s", s.ID())
		return nil
	}, nil)
	if !errors.Is(err, ErrNotBelieved) {
		t.Errorf("a changed entry: %v", err)
	}
}

func TestFeedResumesOnlyAfterAvailableCommittedTransactions(t *testing.T) {
	p := ccfPast(t)
	delete(p.entries, 50) // pruned
	for id, code := range map[string]string{
		"2.45": "", "6.157": "", "2.49": "ResourceNotFound", "2.127": "TransactionInvalid", "6.158": "TransactionPendingOrUnknown", "9.9": "TransactionInvalid",
	} {
		err := p.Resumable(txID(t, id))
		var wire *synod.Error
		switch {
		case code == "" && err == nil:
		case !errors.As(err, &wire) || wire.Code != code || wire.Status != 404:
			t.Errorf("after %s: %v, want %q", id, err, code)
		}
	}
	if err := p.Resumable(synod.TxID{}); err != nil {
		t.Errorf("from the start: %v", err)
	}
	delete(p.entries, 1)
	if err := p.Resumable(synod.TxID{}); err == nil {
		t.Error("from a start that is gone")
	}
	err := p.Changes(t.Context(), app.FeedQuery{After: 48, Maps: []string{"records"}}, func(*app.State) error { return nil }, nil)
	if wire := (*synod.Error)(nil); !errors.As(err, &wire) || wire.Code != synod.CodeResourceNotFound {
		t.Errorf("over a hole: %v", err)
	}
}

func TestNodeThatFetchesFilesSaysHowFarItIs(t *testing.T) {
	p := ccfPast(t)
	delete(p.entries, 1)
	p.cfg.Fetched = func() synod.SeqNo { return 26 }
	const progress = "from transaction 26 on"
	err := p.Resumable(synod.TxID{})
	if wire, ok := errors.AsType[*synod.Error](err); !ok || wire.Status != 503 || !strings.Contains(wire.Message, progress) {
		t.Errorf("a feed: got %v, want 503 with the progress", err)
	}
	f := p.Follow("records", func(synod.TxID, kv.MapWrites) {})
	var upTo synod.SeqNo
	for err = nil; err == nil && upTo == 0; runtime.Gosched() {
		upTo, err = f.UpTo()
	}
	if upTo != 0 || !strings.Contains(err.Error(), progress) {
		t.Errorf("an index: got %d and %v, want 0 and the progress", upTo, err)
	}
	for lost, status := range map[bool]int{false: 503, true: 404} {
		const advice = "transaction 25 (why). An operator can copy it"
		p.cfg.Stuck = func() (string, bool) { return "why", lost }
		wire, _ := errors.AsType[*synod.Error](p.Resumable(synod.TxID{}))
		if _, err := f.UpTo(); wire.Status != status || !strings.Contains(wire.Message, advice) || !strings.Contains(err.Error(), advice) {
			t.Errorf("got %v and %v, want %d and advice", wire, err, status)
		}
	}
}

func TestFeedReportsItsPositionOnALongStretchWithoutEvents(t *testing.T) {
	p := ccfPast(t)
	all, enough := p.cfg.Entries, errors.New("enough")
	synctest.Test(t, func(t *testing.T) {
		p.cfg.Entries = func(from, to synod.SeqNo, _ int) ([][]byte, error) {
			time.Sleep(feed.AliveEvery / 4)
			return all(from, to, 1)
		}
		var at synod.TxID
		err := p.Changes(t.Context(), app.FeedQuery{Maps: []string{"public:none"}, MapsOnly: true}, nil, func(upTo synod.TxID) error {
			at = upTo
			return enough
		})
		if !errors.Is(err, enough) || at.SeqNo == 0 || at.SeqNo >= p.last.SeqNo {
			t.Errorf("got %v at %s, want a position before %s", err, at, p.last)
		}
	})
}

func TestFeedReportsItsPositionBetweenSlowEvents(t *testing.T) {
	p := ccfPast(t)
	synctest.Test(t, func(t *testing.T) {
		told, enough := 0, errors.New("enough")
		slow := func(*app.State) error {
			told++
			time.Sleep(2 * feed.AliveEvery)
			return nil
		}
		q := app.FeedQuery{Maps: []string{"public:ccf.gov.members.info", "public:ccf.internal.tree"}, MapsOnly: true}
		err := p.Changes(t.Context(), q, slow, func(synod.TxID) error { return enough })
		if !errors.Is(err, enough) || told != 1 {
			t.Errorf("got %v after %d events, want the position after the first", err, told)
		}
	})
}

// TestFeedReadsTheLedgerOnce counts the work of a feed from the start, at two sizes.
func TestFeedReadsTheLedgerOnce(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	for _, signatures := range []int{40, 400} {
		l := newLongLedger(t, signatures, 100, true)
		size := 0
		for _, e := range testkit.Must(l.log.Read(1, l.last.SeqNo, 0)) {
			size += len(e)
		}
		for _, hardware := range []bool{false, true} {
			h, read := l.history(reader{joined: true, hardware: hardware}), 0
			h.cfg.Entries = func(from, to synod.SeqNo, most int) ([][]byte, error) {
				entries, err := l.log.Read(from, to, most)
				for _, e := range entries {
					read += len(e)
				}
				return entries, err
			}
			followAll(t, h)
			if read > size*5/4 {
				t.Errorf("%d signatures, hardware %t: read %d bytes, want little more than the ledger's %d", signatures, hardware, read, size)
			}
		}
	}
}

// followAll follows a longLedger from its start to its last write.
func followAll(t testing.TB, h *History) {
	t.Helper()
	enough, last := errors.New("enough"), h.cfg.Committed().SeqNo-1
	err := h.Changes(t.Context(), app.FeedQuery{Maps: []string{"records"}, MapsOnly: true}, func(s *app.State) error {
		if s.ID().SeqNo == last {
			return enough
		}
		return nil
	}, func(synod.TxID) error { return nil })
	if !errors.Is(err, enough) {
		t.Fatal(err)
	}
}

// A recovery continues whatever ledger the host gave it, so its signatures cover that ledger too. Only the
// lost service's secret authenticates it.
func TestFeedShowsNoLostLedgerBeforeItsSecret(t *testing.T) {
	const batch, lost = 10, 20
	l := newLongLedger(t, 4, batch, false)
	for _, hardware := range []bool{false, true} {
		h := l.history(reader{hardware: hardware})
		h.cfg.Hidden, h.cfg.Secrets = func() bool { return true }, secrets.NewChain()
		h.cfg.Secrets.Set(lost+1, l.secret)
		if got, err := h.fetchChanges(1, l.last.SeqNo, false); len(got.states) != 0 || !errors.Is(err, secrets.ErrNoSecret) {
			t.Errorf("hardware %t, the lost service: got %d entries and %v, want none and ErrNoSecret", hardware, len(got.states), err)
		}
		if got, err := h.fetchChanges(lost+1, l.last.SeqNo, false); len(got.states) != 2*batch || err != nil {
			t.Errorf("hardware %t, the new service: got %d entries and %v, want %d", hardware, len(got.states), err, 2*batch)
		}
	}
}
