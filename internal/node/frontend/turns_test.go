package frontend

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"synod"
)

func TestWritersOfOneKeyAllSucceed(t *testing.T) {
	for _, to := range []synod.NodeID{"n1", "n2"} {
		contend(t, func(_ *testing.T, s *contended, clients *sync.WaitGroup) {
			for range 320 {
				clients.Go(func() {
					for range 3 {
						s.post(to, "/app/add?in=m&keys=k&takes=5ms", 204)
					}
				})
			}
			clients.Wait()
			s.wantCount("k", 3*320)
			s.wantAttemptsAtMost(3)
		})
	}
}

func TestLongAndShortWritesBothSucceed(t *testing.T) {
	for _, perSecond := range []int{50, 500} {
		contend(t, func(_ *testing.T, s *contended, clients *sync.WaitGroup) {
			clients.Go(func() {
				for range 20 {
					s.post("n1", "/app/add?in=m&keys=0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,steps&takes=50ms", 204)
				}
			})
			for i := range 2 * perSecond {
				clients.Go(func() { s.post("n1", fmt.Sprintf("/app/add?in=m&keys=%d&takes=1ms", i%16), 204) })
				pass(time.Second / time.Duration(perSecond))
			}
			clients.Wait()
			s.wantCount("steps", 20)
			s.wantAttemptsAtMost(3)
		})
	}
}

func TestTurnsOfDifferentKeysOverlap(t *testing.T) {
	contend(t, func(_ *testing.T, s *contended, clients *sync.WaitGroup) {
		for i := range 100 {
			clients.Go(func() { s.post("n2", fmt.Sprintf("/app/add?in=m&keys=%d&takes=300ms", i/2), 204) })
		}
	})
}

func TestTurnEndsBeforeTheCommit(t *testing.T) {
	contend(t, func(_ *testing.T, s *contended, clients *sync.WaitGroup) {
		for range 32 {
			clients.Go(func() {
				resp := s.post("n1", "/app/add?in=m&keys=k&takes=1ms", 204, "x-synod-wait: committed")
				if resp.Header.Get(statusHeader) != string(synod.TxCommitted) {
					t.Errorf("got %v, want a committed write", resp.Header)
				}
			})
		}
		pass(turnMax / 2)
		s.wantCount("k", 32)
		s.service.commit()
	})
}

func TestSlowRequestHoldsFewOthersBriefly(t *testing.T) {
	contend(t, func(t *testing.T, s *contended, clients *sync.WaitGroup) {
		wantWait := func(url string, want time.Duration) {
			began := time.Now()
			s.post("n1", url+"&keys=other&takes=0s", 204)
			if waited := time.Since(began); waited != want {
				t.Errorf("%s waited for %s, want %s", url, waited, want)
			}
		}
		clients.Go(func() { s.post("n1", "/app/add?in=m&keys=k&takes=10s&loses", 503) })
		pass(10*time.Second + turnMax/2)
		wantWait("/gov/add?in=m", 0)
		wantWait("/app/add?in=unread", 0)
		wantWait("/app/add?in=m", turnMax/2)
		pass(10*time.Second - turnMax/2) // its third attempt has no turn
		wantWait("/app/add?in=m", 0)
	})
}

func TestTurnDoesNotWaitBehindNewRequests(t *testing.T) {
	contend(t, func(_ *testing.T, s *contended, clients *sync.WaitGroup) {
		s.queue.busy = func() bool { return true }
		s.queue.places = 2
		for range 2 {
			clients.Go(func() { s.post("n1", "/app/add?in=m&keys=k&takes=2ms", 204) })
		}
		pass(time.Millisecond)
		for range 100 {
			clients.Go(func() { s.post("n1", "/app/add?in=unread&takes=100ms", 204) })
		}
		pass(turnMax / 2)
		s.wantCount("k", 2)
	})
}

// After its timeout, the follower could not say whether a write was executed.
func TestForwardedRequestLeavesTheQueueInTime(t *testing.T) {
	contend(t, func(_ *testing.T, s *contended, clients *sync.WaitGroup) {
		for range 50 {
			clients.Go(func() { s.post("n1", "/app/add?in=m&keys=k&takes=100ms", 204) })
		}
		pass(250 * time.Millisecond)
		s.post("n2", "/app/add?in=m&keys=k&takes=100ms", 503)
		clients.Wait()
		s.wantCount("k", 50)
	})
}

// The writers need longer than a follower waits. Each must still learn whether it has written.
func TestForwardedWritersLearnTheirOutcome(t *testing.T) {
	for _, takes := range []string{"100ms", "650ms"} {
		for ordered, fields := range map[int][]string{204: nil, 424: {"x-synod-wait: committed"}} { // nothing commits
			contend(t, func(t *testing.T, s *contended, clients *sync.WaitGroup) {
				var written atomic.Int32
				for range 32 {
					clients.Go(func() {
						resp := s.service.dial(t, "n2").do("POST /app/add?in=m&keys=k&takes="+takes, fields...)
						if resp.Status == ordered {
							written.Add(1)
						} else if resp.Status != 503 {
							t.Errorf("%s %v: got %d, want %d or 503", takes, fields, resp.Status, ordered)
						}
					})
				}
				clients.Wait()
				s.wantCount("k", int(written.Load()))
			})
		}
	}
}

func TestSlowWritersOfOneKeyAllSucceedAtThePrimary(t *testing.T) {
	contend(t, func(_ *testing.T, s *contended, clients *sync.WaitGroup) {
		for range 32 {
			clients.Go(func() { s.post("n1", "/app/add?in=m&keys=k&takes=100ms", 204) })
		}
		clients.Wait()
		s.wantCount("k", 32)
	})
}

// There is time for a second attempt, but none to wait for it.
func TestForwardedRequestTakesAFreeTurn(t *testing.T) {
	contend(t, func(_ *testing.T, s *contended, clients *sync.WaitGroup) {
		for range 20 {
			clients.Go(func() { s.post("n2", "/app/add?in=m&keys=k&takes=1400ms", 204) })
			s.post("n1", "/app/add?in=m&keys=k&takes=1ms", 204)
			clients.Wait()
		}
	})
}

func TestElectionEmptiesTheQueue(t *testing.T) {
	contend(t, func(t *testing.T, s *contended, clients *sync.WaitGroup) {
		for range 32 {
			clients.Go(func() { s.service.dial(t, "n1").do("POST /app/add?in=m&keys=k&takes=10ms") })
		}
		pass(15 * time.Millisecond)
		s.service.elect("n2", 3)
		pass(turnMax / 2)
		s.wantCount("k", 0)
		if s.turns.inUse.Load() {
			t.Error("requests still wait at the former primary")
		}
	})
}
