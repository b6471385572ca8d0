package client

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

const together = 6

// writeTogether makes one write, and others while that waits for its proof. So these share the next request.
// Their errors are in the order of their writes. serve returns the ledger for each of them.
func writeTogether(t *testing.T, n *mockNode, s *Service, serve func(i int) *fakeledger.Ledger, proofs lie) []error {
	errs := make([]error, together)
	var all sync.WaitGroup
	withoutProof := editing(func(h http.Header, _ *fakeledger.Ledger) { h.Del(headerConsistency) })
	n.lie("/app/write", withoutProof)
	n.lie("/node/consistency", func(w http.ResponseWriter, r *http.Request, honest *fakeledger.Ledger) {
		n.lie("/node/consistency", proofs)
		for i := range errs {
			l := serve(i)
			n.lie("/app/write", func(w http.ResponseWriter, r *http.Request, _ *fakeledger.Ledger) { withoutProof(w, r, l) })
			// Goroutine: ends after its write; writeTogether waits for it.
			all.Go(func() { errs[i] = tryWrite(t, s) })
			testkit.Retry(t, time.Minute, func() error {
				s.queue.mu.Lock()
				defer s.queue.mu.Unlock()
				if len(s.queue.waiting) <= i {
					return fmt.Errorf("write %d does not wait yet", i)
				}
				return nil
			})
		}
		honest.ServeHTTP(w, r)
	})
	mustWrite(t, s)
	all.Wait()
	return errs
}

func TestConcurrentWritesShareOneRequestForProofs(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		proofs   lie
		requests int
	}{
		"honest": {nil, 2},
		"a node withholds proofs": {func(w http.ResponseWriter, r *http.Request, l *fakeledger.Ledger) {
			query := r.URL.Query()
			query.Del("also")
			r.URL.RawQuery = query.Encode()
			l.ServeHTTP(w, r)
		}, 1 + together},
	} {
		t.Run(name, func(t *testing.T) {
			n := newMockNode(t, fakeledger.New())
			s := n.connect(t)
			errs := writeTogether(t, n, s, func(int) *fakeledger.Ledger { return n.ledger }, tc.proofs)
			testkit.NoError(t, errors.Join(errs...))
			if got := len(n.seen("/node/consistency")); got != tc.requests || s.State().Root.Root != n.ledger.Newest().Root {
				t.Errorf("got %d requests and the root of %s, want %d and the newest", got, s.State().Root.TxID, tc.requests)
			}
		})
	}
}

// One write is on a branch. Each of the later ones is on the other.
func TestSharedProofsHideNoFork(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		lacksFirst bool // the branch begins before the known root
		grown      int
		proves     bool // the node takes its proofs from the branch
		want       HistoryKind
	}{
		"smaller root":             {grown: 1, want: Fork},
		"size of the largest root": {grown: together - 2, want: BadProof},
		"largest root":             {grown: together, proves: true, want: Fork},
		"old disk":                 {lacksFirst: true, want: Fork},
		"old disk, largest root":   {lacksFirst: true, grown: together + 1, proves: true, want: Fork},
	} {
		t.Run(name, func(t *testing.T) {
			n := newMockNode(t, fakeledger.New())
			s := n.connect(t)
			branch := n.ledger.Copy()
			serve := func(i int) *fakeledger.Ledger {
				if i > 0 {
					return n.ledger
				}
				if !tc.lacksFirst {
					branch = n.ledger.Copy()
				}
				return branch.Grow(tc.grown)
			}
			var proofs lie
			if tc.proves {
				proofs = func(w http.ResponseWriter, r *http.Request, _ *fakeledger.Ledger) { branch.ServeHTTP(w, r) }
			}
			errs := writeTogether(t, n, s, serve, proofs)
			if errs[0] == nil && (tc.lacksFirst || slices.Contains(errs[1:], nil)) {
				t.Errorf("writes of both branches are verified: %v", errs)
			}
			for _, err := range append(slices.DeleteFunc(errs, func(err error) bool { return err == nil }), tryWrite(t, s)) {
				failed, ok := errors.AsType[*HistoryError](err)
				if !ok || failed.Kind != tc.want {
					t.Errorf("got %v, want %s", err, tc.want)
				}
			}
		})
	}
}

// The root of a replayed write is proven already, but says nothing about what the node has now.
func TestReplayFindsRollback(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t)
	mustWrite(t, s, IdempotencyKey("once"))
	old := n.ledger.Copy()
	mustWrite(t, s)
	before := s.State()
	n.swap(old)
	_ = wantHistory(t, s, n, before, tryWrite(t, s, IdempotencyKey("once")), Rollback)
}

// A call that waits for a silent node keeps its turn. It must cost the others only one attempt.
func TestWaitForTheTurnEndsWithTheAttempt(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t)
	s.known.Load().id.clients[0].timeout = 300 * time.Millisecond
	s.queue.turn <- struct{}{}
	release := sync.OnceFunc(func() { <-s.queue.turn })
	n.lie("/node/root", func(w http.ResponseWriter, r *http.Request, honest *fakeledger.Ledger) {
		if len(n.seen("/app/write")) > 0 { // the next attempt begins with a sync
			release()
		}
		honest.ServeHTTP(w, r)
	})
	mustWrite(t, s)
}
