package frontend

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// traffic is a queue with two places and busy CPUs, and callers that use it by the clock of a bubble.
type traffic struct {
	*queue
	idle    atomic.Bool // the CPUs
	stopped atomic.Bool
	callers sync.WaitGroup
}

func inTraffic(t *testing.T, test func(t *testing.T, q *traffic)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		q := &traffic{queue: newQueue()}
		q.places = 2
		q.busy = func() bool { return !q.idle.Load() }
		test(t, q)
		q.stopped.Store(true)
		q.callers.Wait()
		if len(q.running)+len(q.backlog)+len(q.flows)+q.waiting != 0 {
			t.Errorf("left over: %d places, %d and %d flows, %d requests", len(q.running), len(q.backlog), len(q.flows), q.waiting)
		}
	})
}

// run holds a place for some time, and reports whether it has got one.
func (q *traffic) run(t *ticket, takes time.Duration) bool {
	placed := q.join(t, nil)
	defer t.leave()
	if !placed {
		<-t.decided
	}
	if !t.refused {
		pass(takes)
	}
	return !t.refused
}

// keepOpen keeps requests open, and returns the number that have ended. caller names each one's caller.
func (q *traffic) keepOpen(requests int, takes time.Duration, caller func() string) *atomic.Int64 {
	done := new(atomic.Int64)
	for range requests {
		q.callers.Go(func() {
			for !q.stopped.Load() && q.run(&ticket{caller: caller()}, takes) {
				done.Add(1)
			}
		})
	}
	return done
}

func named(caller string) func() string { return func() string { return caller } }

func wantAbout(t *testing.T, what string, got, want int64) {
	t.Helper()
	if got < want*9/10 || got > want*11/10 {
		t.Errorf("%s: got %d, want about %d", what, got, want)
	}
}

func TestCallersGetEqualTime(t *testing.T) {
	inTraffic(t, func(t *testing.T, q *traffic) {
		slow := q.keepOpen(100, 50*time.Millisecond, named("a"))
		pass(5 * time.Second)
		wantAbout(t, "requests of a caller who is alone", slow.Swap(0), 200)
		// The first caller owes nothing for that time, and the second has saved nothing.
		quick := q.keepOpen(4, 5*time.Millisecond, named("b"))
		pass(2 * time.Second)
		wantAbout(t, "slow requests", slow.Load(), 40)
		wantAbout(t, "quick requests", quick.Load(), 400)
	})
}

func TestLightCallerGetsTheNextPlace(t *testing.T) {
	inTraffic(t, func(t *testing.T, q *traffic) {
		const takes = 20 * time.Millisecond
		q.keepOpen(100, takes, named("eager"))
		for range 50 {
			pass(7 * time.Millisecond)
			began := time.Now()
			q.run(&ticket{caller: "other"}, time.Millisecond)
			if waited := time.Since(began) - time.Millisecond; waited > takes {
				t.Fatalf("it has waited for %s, want at most %s", waited, takes)
			}
		}
	})
}

// A flow that is empty between its requests must not lose its count of time with each.
func TestCallersWithOneRequestPayForIt(t *testing.T) {
	inTraffic(t, func(t *testing.T, q *traffic) {
		for i := range 9 {
			q.keepOpen(1, 100*time.Millisecond, named(strconv.Itoa(i)))
		}
		quick := q.keepOpen(4, 10*time.Millisecond, named("quick"))
		pass(20 * time.Second)
		wantAbout(t, "quick requests", quick.Load(), 400)
	})
}

func TestEverNewCallersStarveNobodyAndAreForgotten(t *testing.T) {
	inTraffic(t, func(t *testing.T, q *traffic) {
		q.limit = 50
		var last atomic.Int64
		q.keepOpen(9, 10*time.Millisecond, func() string { return strconv.FormatInt(last.Add(1), 10) })
		steady := q.keepOpen(4, 10*time.Millisecond, named("steady"))
		pass(5 * time.Second)
		if got := steady.Load(); got < 50 {
			t.Errorf("one of ten callers had %d of 1000 requests", got)
		}
		q.mu.Lock()
		defer q.mu.Unlock()
		if len(q.flows) > 2*q.limit {
			t.Errorf("%d flows are remembered", len(q.flows))
		}
	})
}

func TestLongestFlowLosesItsNewestRequest(t *testing.T) {
	inTraffic(t, func(t *testing.T, q *traffic) {
		q.places, q.limit = 0, 4
		var tickets []*ticket
		for _, caller := range "aaaaabbcdef" {
			next := &ticket{caller: string(caller)}
			q.join(next, nil)
			defer next.leave()
			tickets = append(tickets, next)
		}
		got := ""
		for _, each := range tickets {
			got += map[bool]string{false: each.caller, true: "-"}[each.refused]
		}
		waiting, refused := q.read()
		if want := "a----b-cd--"; got != want || waiting != 4 || refused != 7 {
			t.Errorf("got %s with %d waiting and %d refused, want %s", got, waiting, refused, want)
		}
	})
}

func TestIdleCPUsFreeThePlacesOfAllButScripts(t *testing.T) {
	for script, want := range map[bool]int{false: 0, true: 298} {
		inTraffic(t, func(t *testing.T, q *traffic) {
			for range 300 {
				q.callers.Go(func() { q.run(&ticket{script: script}, time.Hour) })
			}
			pass(time.Second)
			if waiting, _ := q.read(); waiting != 298 {
				t.Errorf("%d wait while CPUs are busy, want 298", waiting)
			}
			q.idle.Store(true)
			pass(2 * reclaimInterval)
			if waiting, _ := q.read(); waiting != want {
				t.Errorf("script %t: %d wait while CPUs are idle, want %d", script, waiting, want)
			}
		})
	}
}
