package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/receipt"
)

// wantHistory checks the error, that the state is as before, and that the client stays stopped.
func wantHistory(t *testing.T, s *Service, n *mockNode, before State, err error, kind HistoryKind) *HistoryError {
	t.Helper()
	wantStage(t, err, StageHistory)
	e, _ := errors.AsType[*HistoryError](err)
	if e.Kind != kind || e.Known.Root != before.Root.Root || e.Seen.Verify(receipt.Options{ServiceCert: e.Certificate}) != nil || (e.Fork != nil) != (kind == Fork) {
		t.Fatalf("got %+v, want %s", *e, kind)
	}
	if kind == Fork {
		if err := testkit.Must(receipt.ParseFork(testkit.Must(json.Marshal(e.Fork)))).Verify(receipt.Options{ServiceCert: []byte(before.ServiceCertificate)}); err != nil {
			t.Errorf("the fork file: %v", err)
		}
	}
	if now := s.State(); now.Root.Root != before.Root.Root || now.ServiceCertificate != before.ServiceCertificate {
		t.Error("the state has changed")
	}
	requests := len(n.seen("/"))
	wantStage(t, tryWrite(t, s), StageHistory)
	wantStage(t, s.Follow(t.Context(), Feed{Path: "/app/feed"}, nil), StageHistory)
	if len(n.seen("/")) != requests {
		t.Error("the client still sends requests")
	}
	return e
}

func TestOtherHistoriesAreCaught(t *testing.T) {
	t.Parallel()
	// The client has seen three writes more than the old disk has.
	for name, tc := range map[string]struct {
		writes        int // on the old disk
		bySync, later HistoryKind
	}{
		"far behind":  {0, Rollback, Rollback},
		"just behind": {2, Rollback, Fork},
		"level":       {3, Fork, Fork},
		"ahead":       {6, Fork, Fork},
	} {
		for _, how := range []string{"sync", "restart", "open connection"} {
			t.Run(name+"/"+how, func(t *testing.T) {
				l := fakeledger.New()
				old := l.Copy().Grow(tc.writes)
				n := newMockNode(t, l.Grow(3))
				s := n.connect(t)
				before := s.State()
				switch how {
				case "sync":
					n.swap(old)
					_, err := s.Sync(t.Context())
					_ = wantHistory(t, s, n, before, err, tc.bySync)
				case "restart":
					n.swap(old)
					s.Close() // as net/http does when the node closes an idle connection
					if _ = wantHistory(t, s, n, before, tryWrite(t, s), tc.bySync); old.Calls() != 0 {
						t.Error("the client has written to the other history")
					}
				default:
					n.swap(old)
					_ = wantHistory(t, s, n, before, tryWrite(t, s), tc.later)
				}
			})
		}
	}
}

func TestOldReceiptFromAnotherBranchYieldsTheFork(t *testing.T) {
	t.Parallel()
	l := fakeledger.New()
	other := l.Copy().Grow(4)
	n := newMockNode(t, l.Grow(3))
	s := n.connect(t)
	before := s.State()
	n.swap(other)
	_, err := s.Receipt(t.Context(), synod.TxID{View: 2, SeqNo: 5})
	_ = wantHistory(t, s, n, before, err, Fork)
}

func TestBadProofsAreCaught(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]any{"in the header": nil, "empty": object{"proof": []string{}}, "no JSON": "<html>"} {
		t.Run(name, func(t *testing.T) {
			n := newMockNode(t, fakeledger.New())
			s := n.connect(t)
			before := s.State()
			n.lie("/app/write", flipping(headerConsistency, 0))
			if answer != nil {
				n.lie("/app/write", editing(func(h http.Header, _ *fakeledger.Ledger) { h.Del(headerConsistency) }))
				n.lie("/node/consistency", func(w http.ResponseWriter, _ *http.Request, _ *fakeledger.Ledger) { reply(w, 200, answer) })
			}
			_ = wantHistory(t, s, n, before, tryWrite(t, s), BadProof)
		})
	}
}

func TestFalseRootsAreRefused(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t)
	genuine := n.ledger.Newest()
	for _, root := range []*receipt.SignedRoot{
		nil,
		{TxID: genuine.TxID, Root: [32]byte{1}, Signature: genuine.Signature},
		{TxID: synod.TxID{View: 2, SeqNo: 99}, Root: genuine.Root, Signature: genuine.Signature},
	} {
		n.lie("/node/root", func(w http.ResponseWriter, _ *http.Request, _ *fakeledger.Ledger) {
			reply(w, 200, object{"root": root})
		})
		_, err := s.Sync(t.Context())
		wantStage(t, err, StageReceipt)
		wantStage(t, tryWrite(t, s), StageReceipt)
	}
	if n.ledger.Calls() != 0 || s.State().Root.Root != genuine.Root {
		t.Error("a false root had an effect")
	}
}

func TestLaggingFollowerRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	l := fakeledger.New()
	behind := l.Copy()
	n := newMockNode(t, l.Grow(2))
	s := n.connect(t)
	lagging := func(linearizable lie) lie {
		return func(w http.ResponseWriter, r *http.Request, l *fakeledger.Ledger) {
			if r.Header.Get("x-synod-consistency") == "linearizable" {
				linearizable(w, r, l)
			} else {
				behind.ServeHTTP(w, r)
			}
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cutOff := lagging(refusing(503, synod.CodeInternalError, "retry-after", "1"))
	n.lieInTurn("/node/root", cutOff, cutOff, func(http.ResponseWriter, *http.Request, *fakeledger.Ledger) { cancel(); panic(http.ErrAbortHandler) })
	_, err := s.Sync(ctx)
	wantStage(t, err, StageConnection)

	n.lie("/node/root", lagging(editing(func(http.Header, *fakeledger.Ledger) {})))
	l.Grow(1)
	if root, err := s.Sync(t.Context()); err != nil || root.Root != l.Newest().Root {
		t.Errorf("got %v, %v", root, err)
	}
}

func TestConcurrentWritersRaiseNoAlarm(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "state.json")
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t, WithStateFile(file))
	var wg sync.WaitGroup
	for i := range 8 {
		// Goroutine: ends after its writes; the test waits for it.
		wg.Go(func() {
			for range 8 {
				err := tryWrite(t, s)
				if err == nil && i == 0 {
					_, err = s.Sync(t.Context())
				}
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if saved := readState(t, file); n.ledger.Calls() != 64 || saved.Root.Root != n.ledger.Newest().Root {
		t.Errorf("%d writes, and the file has the root of %s", n.ledger.Calls(), saved.Root.TxID)
	}
}

// Each of two branches extends the root that both requests name, so each response is valid alone.
func TestConcurrentWritersOnTwoBranchesAreCaught(t *testing.T) {
	t.Parallel()
	for _, ahead := range []int{0, 2} {
		n := newMockNode(t, fakeledger.New())
		other := n.ledger.Copy().Grow(ahead)
		s := n.connect(t)
		var before State
		n.lieInTurn("/app/write", func(w http.ResponseWriter, r *http.Request, _ *fakeledger.Ledger) {
			if err := tryWrite(t, s); err != nil {
				t.Error(err)
			}
			before = s.State()
			n.swap(other)
			other.ServeHTTP(w, r)
		})
		err := tryWrite(t, s)
		n.swap(other) // its lock orders the access to before
		_ = wantHistory(t, s, n, before, err, Fork)
	}
}

func TestChecksAreRepeatedWhenDue(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t)
	want := func(why string, trustChecks, syncs int) {
		t.Helper()
		if mustWrite(t, s); n.trustChecks() != trustChecks || len(n.seen("/node/root")) != syncs {
			t.Fatalf("%s: %d trust checks and %d syncs, want %d and %d", why, n.trustChecks(), len(n.seen("/node/root")), trustChecks, syncs)
		}
	}
	want("at first", 1, 1)
	s.checked.Load().synced = time.Now().Add(-2 * syncAgeMax)
	want("after a minute", 1, 2)
	s.checked.Load().trusted = time.Now().Add(-2 * trustAgeMax)
	want("after ten minutes", 2, 3)
	elected := n.ledger.Copy()
	elected.View++
	n.swap(elected)
	want("before the new view shows", 2, 3)
	want("in a new view", 3, 4)
	want("later in that view", 3, 4)
}
