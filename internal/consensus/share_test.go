package consensus

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/internal/store/tree"
)

// TestVerifierKeepsToItsShare sends signatures faster than they may be verified:
// few are, the newest in the end.
func TestVerifierKeepsToItsShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const cost, sent = time.Millisecond, 100
		var verified []synod.SeqNo
		r := &Replica{toVerify: make(chan *tree.Signature, 1)}
		r.cfg.Verify = func(s *tree.Signature) error {
			for end := threadTime() + cost; threadTime() < end; { //nolint:revive // it spends CPU time, which is not the test's clock
			}
			verified = append(verified, s.TxID.SeqNo)
			return nil
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			r.runVerifier(t.Context())
		}()
		start := time.Now()
		for i := range synod.SeqNo(sent) {
			r.verify(&tree.Signature{TxID: synod.TxID{View: 2, SeqNo: i + 1}})
			time.Sleep(cost)
		}
		close(r.toVerify)
		<-done
		// The clock stands still while CPU time is spent.
		if most := 2 + int(time.Since(start)/((verifyingShare-1)*cost)); len(verified) > most {
			t.Errorf("%d of %d signatures were verified, want %d at most", len(verified), sent, most)
		}
		if last := verified[len(verified)-1]; last != sent {
			t.Errorf("the last one verified is %d, want the newest, %d", last, sent)
		}
	})
}

// TestVerifierStopsAtOnce ends the worker while it rests.
func TestVerifierStopsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		r := &Replica{toVerify: make(chan *tree.Signature, 1)}
		r.cfg.Verify = func(*tree.Signature) error {
			cancel()
			return nil
		}
		r.verify(&tree.Signature{})
		close(r.toVerify)
		start := time.Now()
		r.runVerifier(ctx)
		if rested := time.Since(start); rested != 0 {
			t.Errorf("it rested for %s", rested)
		}
	})
}

func TestQuietSignaturesKeepAGapWhileSeveralClientsWrite(t *testing.T) {
	now, cfg := time.Unix(1000, 0), withDefaults(Config{})
	s := &cadence{cfg: &cfg, waiters: &waiters{}, firstUnsigned: now, lastOrdered: now}
	for _, c := range []struct {
		singlesLeft  int
		signed, want time.Duration
	}{{0, 0, DefaultQuiet}, {1, 0, concurrentGap}, {1, time.Second, DefaultQuiet}} {
		s.batching.singlesLeft, s.began = c.singlesLeft, now.Add(-c.signed)
		if got := s.dueIn(now, 1); got != c.want {
			t.Errorf("%+v: got a signature in %s, want %s", c, got, c.want)
		}
	}
}

func TestSignatureWaitsForExpectedRequests(t *testing.T) {
	t0 := time.Unix(1000, 0)
	const latency = 4 * time.Millisecond
	for _, c := range []struct {
		name        string
		waiting     int64
		expected    int64
		lastOrdered time.Duration // after the first that is unsigned
		want        time.Time
	}{
		{"as many wait as expected", 16, 16, 0, time.Time{}},
		{"the first that waits at all", 1, 0, 0, time.Time{}},
		{"a lone client again", 1, 1, 0, time.Time{}},
		{"fewer wait than expected", 3, 8, 0, t0.Add(latency / 4)},
		{"and they keep coming", 3, 8, latency / 2, t0.Add(3 * latency / 4)},
		{"but not for ever", 3, 8, 5 * latency, t0.Add(latency)},
		{"long limits: idle", 3, 16, 0, t0.Add(latency)},
		{"long limits: total", 3, 16, 5 * latency, t0.Add(gatherMax)},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := &cadence{commits: commitStats{latency: latency, expected: c.expected}, firstUnsigned: t0, lastOrdered: t0.Add(c.lastOrdered)}
			if got := s.gather(c.waiting); !got.Equal(c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestExpectedRequestsDecayByAnEighth(t *testing.T) {
	s := &commitStats{}
	for _, c := range []struct{ waited, want int64 }{{16, 16}, {2, 14}, {2, 12}, {20, 20}, {20, 20}} {
		if s.woke(c.waited, 0); s.expected != c.want {
			t.Errorf("after %d waited: got %d, want %d", c.waited, s.expected, c.want)
		}
	}
	for range 20 {
		s.woke(1, 0)
	}
	if s.expected != 1 {
		t.Errorf("got %d expected requests for a lone client, want 1", s.expected)
	}
}

func TestLongWaitIsRareWhileCommitsMiss(t *testing.T) {
	s, long := &commitStats{}, 0
	for range 10 * longWaitCycle {
		if s.woke(40, 10); s.waitsLong() {
			long++
		}
	}
	if long != 10*longWaitTries {
		t.Errorf("got %d long waits, want %d", long, 10*longWaitTries)
	}
	for i := range 2 * longWaitCycle {
		if s.woke(40, 1); !s.waitsLong() {
			t.Fatalf("got a short wait after %d commits without a miss, want a long one", i+1)
		}
	}
}

// TestUnsignedWaitersAreCountedUntilSigned counts who waits for what no signature covers.
func TestUnsignedWaitersAreCountedUntilSigned(t *testing.T) {
	w := &waiters{}
	want := func(when string, n int64) {
		t.Helper()
		if got := w.unsigned.Load(); got != n {
			t.Errorf("%s: %d, want %d", when, got, n)
		}
	}
	at := func(seqno synod.SeqNo) *waiter {
		x := newWaiter()
		if !w.add(&x, synod.TxID{View: 2, SeqNo: seqno}) {
			t.Errorf("nothing to wait for at %d", seqno)
		}
		return &x
	}
	at(5)
	gone := at(6)
	at(6)
	want("three wait", 3)
	w.remove(gone)
	want("one gave up", 2)
	w.covered(7)
	want("a signature is ordered", 0)
	late := at(4)
	want("one is late for it", 0)
	w.remove(late)
	want("and gives up", 0)
	at(8)
	want("one waits for the next", 1)
	if woken := w.committed(7); woken != 2 {
		t.Errorf("commit woke %d, want 2", woken)
	}
	want("the signature is committed", 1)
}
