package historical

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/node/historical/feed"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// cutAt is a horizon in CCF's ledger that has votes and writes of the application on both sides.
const cutAt synod.SeqNo = 100

func (p *past) isKept(seqno synod.SeqNo) bool {
	return testkit.Must(ledger.ParseEntry(p.entries[seqno])).Kept()
}

// moveHorizon commits what a primary records, with a count in the middle too.
func (p *past) moveHorizon(t *testing.T, horizon synod.SeqNo) {
	t.Helper()
	tx := p.cfg.Store.Begin()
	defer tx.Release()
	count := 0
	for seqno := synod.SeqNo(1); seqno <= horizon; seqno++ {
		if p.isKept(seqno) {
			count++
		}
		if seqno == horizon/2 || seqno == horizon {
			tx.Put(tables.KeptCounts, tables.SeqNoKey(seqno), fmt.Append(nil, count))
		}
	}
	tx.Put(tables.Horizon, tables.UnitKey(), testkit.Must(json.Marshal(tables.HorizonRecord{SeqNo: horizon})))
	id := p.cfg.Store.Tip()
	id.SeqNo++
	testkit.NoError(t, p.cfg.Store.Commit(tx.WriteSet(), id))
	p.cfg.Store.Compact(id.SeqNo)
}

// prune returns a node whose files are pruned, and lack one more entry unless omitted is 0.
func (p *past) prune(t *testing.T, horizon, omitted synod.SeqNo) *History {
	t.Helper()
	lacks := func(seqno synod.SeqNo) bool { return seqno == omitted || seqno <= horizon && !p.isKept(seqno) }
	cfg := p.cfg
	cfg.Entries = func(from, to synod.SeqNo, most int) ([][]byte, error) {
		next := from
		for lacks(next) {
			next++
		}
		if next > from {
			return nil, &ledger.PrunedError{SeqNo: from, Next: next}
		}
		for next < to && !lacks(next+1) {
			next++
		}
		return p.cfg.Entries(from, next, most)
	}
	h := New(cfg)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = h.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
	return h
}

func isGone(err error) bool {
	wire, ok := errors.AsType[*synod.Error](err)
	return ok && wire.Status == 410 && wire.Code == synod.CodeHistoryGone && strings.Contains(wire.Message, fmt.Sprint("number ", cutAt+1))
}

// eventsOf returns the transactions that a feed reports up to the last one.
func eventsOf(t *testing.T, h *History, after synod.SeqNo, names ...string) (found []synod.SeqNo, err error) {
	t.Helper()
	err = feed.New(ending{source{h}}, 0).Changes(t.Context(), app.FeedQuery{After: after, Maps: names}, func(s *app.State) error {
		found = append(found, s.ID().SeqNo)
		return nil
	}, func(synod.TxID) error { return nil })
	if errors.Is(err, errEnd) {
		return found, nil
	}
	return found, err
}

var errEnd = errors.New("the end of the ledger")

// ending ends a feed with errEnd after the last transaction.
type ending struct{ source }

func (e ending) Committed() synod.TxID { return synod.TxID{SeqNo: e.source.Committed().SeqNo + 1} }

func (e ending) Read(from, to synod.SeqNo, private bool) ([]feed.Transaction, synod.SeqNo, error) {
	if from == to {
		return nil, 0, errEnd
	}
	return e.source.Read(from, to-1, private)
}

func TestHorizonDecidesWhateverTheFilesHave(t *testing.T) {
	p := ccfPast(t)
	for seqno := synod.SeqNo(1); seqno <= cutAt; seqno++ {
		p.states(t, uint64(seqno), seqno, seqno) // the cache must not serve these later
	}
	p.moveHorizon(t, cutAt)
	for name, h := range map[string]*History{"whole files": p.History, "pruned files": p.prune(t, cutAt, 0)} {
		gone := 0
		for seqno := synod.SeqNo(1); seqno <= cutAt+10; seqno++ {
			s, err := h.State(h.upTo(seqno))
			for errors.Is(err, app.ErrNotYet) {
				s, err = h.State(h.upTo(seqno))
			}
			_, readErr := h.Read(t.Context(), []synod.SeqNo{seqno}, 0)
			if seqno <= cutAt && !p.isKept(seqno) {
				gone++
				if !isGone(err) || !isGone(readErr) {
					t.Fatalf("%s, transaction %d: got %v and %v, want 410", name, seqno, err, readErr)
				}
				continue
			}
			testkit.NoError(t, errors.Join(err, readErr))
			testkit.Must(s.Proof())
		}
		if gone == 0 {
			t.Fatal("the ledger has nothing to drop")
		}
		_, err := eventsOf(t, h, cutAt-1, tables.Proposals, "public:records")
		early := h.Admits(app.FeedQuery{After: cutAt - 1, Maps: []string{"public:records"}})
		at := h.At(cutAt, []string{"public:records"}, func(app.Reader) error { return nil })
		if !isGone(err) || !isGone(early) || !isGone(at) {
			t.Errorf("%s: got %v, %v and %v, want 410", name, err, early, at)
		}
		testkit.Must(eventsOf(t, h, cutAt, "public:records"))
	}
}

func TestOmittedEntryEndsAFeedWithAnError(t *testing.T) {
	p := ccfPast(t)
	names := []string{tables.Proposals, tables.ProposalsInfo, tables.Signatures}
	want := testkit.Must(eventsOf(t, p.History, 0, names...))
	p.moveHorizon(t, cutAt)
	for _, h := range []*History{p.History, p.prune(t, cutAt, 0)} {
		got, err := eventsOf(t, h, 0, names...)
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("got %v and %v, want %v", got, err, want)
		}
	}
	for omitted := synod.SeqNo(1); omitted <= cutAt+5; omitted++ {
		if omitted <= cutAt && !p.isKept(omitted) {
			continue
		}
		got, err := eventsOf(t, p.prune(t, cutAt, omitted), 0, names...)
		if err == nil || !slices.Equal(got, want[:len(got)]) {
			t.Errorf("without entry %d: got %v and %v, want only the first events, and an error", omitted, got, err)
		}
	}
}

// The count is right here, and the reader begins after the entry that makes up for the vote.
func TestForgedEntryDoesNotMakeUpForAnOmittedOne(t *testing.T) {
	p := ccfPast(t)
	votes := testkit.Must(eventsOf(t, p.History, 0, tables.ProposalsInfo))
	vote := slices.Max(slices.DeleteFunc(votes, func(seqno synod.SeqNo) bool { return seqno > cutAt/2 }))
	p.moveHorizon(t, cutAt)
	spare := vote - 1
	for p.isKept(spare) {
		spare--
	}
	id := p.upTo(spare)
	public := kv.AppendDomain(ledger.AppendPublicHeader(nil, spare, [32]byte{}, [32]byte{}), writeOf(tables.Users, []byte("k"), nil), true)
	p.entries[spare] = ledger.Build(0, [16]byte{}, secrets.IV(id, false), public, nil)
	_, err := eventsOf(t, p.prune(t, cutAt, vote), vote-1, tables.ProposalsInfo)
	if !errors.Is(err, ErrNotBelieved) {
		t.Errorf("got %v, want that the ledger was changed", err)
	}
}

func TestCountAndTimeAreVerified(t *testing.T) {
	l := newLongLedger(t, 4, 10, false)
	h := l.history(reader{joined: true, hardware: true})
	var kept []synod.SeqNo
	testkit.NoError(t, h.CountKept(t.Context(), 1, 35, func(seqno synod.SeqNo) { kept = append(kept, seqno) }))
	if !slices.Equal(kept, []synod.SeqNo{1, 10, 20, 30}) {
		t.Errorf("got %v, want the first entry and three signatures", kept)
	}
	for seqno, signature := range map[synod.SeqNo]int64{2: 10, 9: 10, 10: 10, 11: 20, 39: 40} {
		at, err := h.SignatureTime(t.Context(), seqno)
		if err != nil || at != longLedgerBegan.Unix()+signature {
			t.Errorf("transaction %d: got the time %d and %v, want that of signature %d", seqno, at, err, signature)
		}
	}
	// The host makes a kept entry look like one of an application.
	h.cfg.Entries = func(from, to synod.SeqNo, most int) ([][]byte, error) {
		entries, err := l.log.Read(from, to, most)
		for i := range entries {
			entries[i] = bytes.ReplaceAll(entries[i], []byte(tables.Service), []byte(strings.Replace(tables.Service, "ccf", "app", 1)))
		}
		return entries, err
	}
	err := h.CountKept(t.Context(), 1, 35, func(synod.SeqNo) {})
	if !errors.Is(err, ErrNotBelieved) {
		t.Errorf("got %v, want that the ledger was changed", err)
	}
}

func TestFollowerGetsTheRowsBeforeTheHorizon(t *testing.T) {
	p := ccfPast(t)
	const name = tables.COSERecentProposals // it has several rows, unlike the maps of this application
	// follow returns the rows of a new follower, and the transactions that it got.
	follow := func(h *History) (f *Follower, rows map[string]string, seqnos []synod.SeqNo) {
		rows = map[string]string{}
		f = h.Follow(name, func(id synod.TxID, w kv.MapWrites) {
			seqnos = append(seqnos, id.SeqNo)
			for _, row := range w.Writes {
				rows[string(row.Key)] = string(row.Value)
			}
			for _, key := range w.Removes {
				delete(rows, string(key))
			}
		})
		testkit.Eventually(t, time.Minute, "the follower's last transaction", func() bool {
			upTo, _ := f.UpTo()
			return upTo == p.last.SeqNo
		})
		f.Stop()
		return f, rows, seqnos
	}
	_, want, all := follow(p.History)
	horizon := all[len(all)/2]
	p.moveHorizon(t, horizon)
	h := p.prune(t, horizon, 0)
	_, got, seqnos := follow(h)
	if !maps.Equal(got, want) || !slices.IsSorted(seqnos) || seqnos[0] > horizon {
		t.Errorf("got %d rows from the transactions %v, want %d, in order and from both sides of %d", len(got), seqnos, len(want), horizon)
	}

	// This node catches up from a snapshot, and has seen only the first write.
	f := &Follower{h: h, mapName: name, told: all[0], apply: func(synod.TxID, kv.MapWrites) { t.Error("the follower goes on after a gap") }}
	h.catchUp(t.Context(), []*Follower{f})
	upTo, err := f.UpTo()
	if upTo != all[0] || err == nil {
		t.Errorf("got transaction %d and %v, want %d and an error", upTo, err, all[0])
	}
}

func TestFollowerGoesOnAfterACatchUpAcrossTheHorizon(t *testing.T) {
	p := ccfPast(t)
	const name = tables.COSERecentProposals
	horizon := p.last.SeqNo - 1
	p.moveHorizon(t, horizon)
	h := p.prune(t, horizon, 0)
	var mu sync.Mutex
	rows := map[string]bool{}
	f := h.Follow(name, func(_ synod.TxID, w kv.MapWrites) {
		mu.Lock()
		defer mu.Unlock()
		for _, row := range w.Writes {
			rows[string(row.Key)] = true
		}
		for _, key := range w.Removes {
			delete(rows, string(key))
		}
	})
	defer f.Stop()
	f.mu.Lock()
	f.passed = p.last.SeqNo // the horizon's row is in the store, but not in the ledger
	f.mu.Unlock()
	awaitRows := func() map[string]bool {
		testkit.Eventually(t, time.Minute, "the follower's last transaction", func() bool {
			upTo, err := f.UpTo()
			testkit.NoError(t, err)
			f.mu.Lock()
			defer f.mu.Unlock()
			return upTo == p.last.SeqNo && f.live
		})
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(rows)
	}
	want := awaitRows()

	// The node has seen only transaction 1, with a row that the service has deleted since.
	f.mu.Lock()
	f.live, f.upTo, f.told, f.keys = false, 1, 1, map[string]struct{}{"deleted": {}}
	rows = map[string]bool{"deleted": true}
	f.mu.Unlock()
	h.catchUpLater(f)
	if got := awaitRows(); len(want) == 0 || !maps.Equal(got, want) {
		t.Errorf("got the rows %v, want %v", got, want)
	}
	h.Skip(1, p.last.SeqNo)
	if got := awaitRows(); !maps.Equal(got, want) {
		t.Errorf("after a catch-up: got the rows %v, want %v", got, want)
	}
}
