package consensus

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

const hung = int64(time.Hour)

func TestLeaderWithAHungDiskIsReplaced(t *testing.T) {
	// Under load, the queue of the disk fills long before the leader notices.
	for _, pause := range []time.Duration{time.Hour, 50 * time.Millisecond} {
		s := &sites{delay: 75 * time.Millisecond}
		s.run(t, 3, func(t *testing.T) {
			old := s.leader()
			s.syncTime[old.id].Store(hung)
			began := time.Now()
			id := s.write("during", "v")
			s.load(pause, 1)
			s.eventually("another leader", func() bool { return s.leader() != old })
			next := s.leader()
			s.committed(id, next)
			took := time.Since(began)
			if took > 2*sitesElection {
				t.Errorf("the write has committed after %v", took)
			}
			view := next.Role().View
			s.eventually("the report of the stall", func() bool { return next.Peers().Peers[old.id].Stalled > 0 })
			s.syncTime[old.id].Store(0)
			s.committed(s.write("after", "v"), s.all()...)
			s.eventually("the end of the report", func() bool { return next.Peers().Peers[old.id].Stalled == 0 })
			s.wantView(view)
		})
	}
}

func (s *sites) wantView(view synod.View) {
	s.t.Helper()
	for _, m := range s.all() {
		role := m.Role()
		if role.View != view || role.Leader == 0 {
			s.t.Errorf("node %d has the role %+v, want a leader in view %d", m.id, role, view)
		}
	}
}

func TestSlowDisksCauseNoElections(t *testing.T) {
	tier.Check(t)
	tier.WithoutDetector(t)
	for _, seconds := range [][3]int64{{1, 0, 0}, {3, 3, 3}, {8, 7, 6}, {0, 8, 8}, {8, 8, 0}} {
		for _, pause := range []time.Duration{20 * time.Second, 100 * time.Millisecond} {
			t.Run(fmt.Sprint(seconds, pause), func(t *testing.T) {
				s := &sites{}
				s.run(t, 3, func(t *testing.T) {
					l := s.leader()
					view := l.Role().View
					for i, n := range seconds {
						s.syncTime[i+1].Store(n * int64(time.Second))
					}
					id := s.write("slow", "v")
					s.load(pause, 1)
					s.pass(8 * sitesElection)
					s.committed(id, l)
					s.wantView(view)
				})
			})
		}
	}
}

func TestOnlyAFollowerThatStoresNothingIsStalled(t *testing.T) {
	s := &sites{delay: 150 * time.Millisecond}
	s.run(t, 3, func(t *testing.T) {
		s.syncTime[3].Store(hung)
		s.write("k", "v")
		s.pass(4 * sitesElection)
		for id, p := range s.leader().Peers().Peers {
			if (p.Stalled > 0) != (id == 3) {
				t.Errorf("node %d is stalled for %v", id, p.Stalled)
			}
		}
	})
}

func TestDistantLearnerVotesUnderLoad(t *testing.T) {
	s := &sites{delay: 150 * time.Millisecond}
	s.run(t, 2, func(t *testing.T) {
		s.load(100*time.Millisecond, 100)
		s.pass(time.Second)
		began := time.Now()
		s.start(3, false)
		s.wanted.Store(&Membership{1: true, 2: true, 3: true})
		s.settle(3)
		took := time.Since(began)
		if took > sitesElection {
			t.Errorf("it votes after %v", took)
		}
	})
}

func TestLearnerThatIsFarBehindDoesNotVote(t *testing.T) {
	s := &sites{}
	s.run(t, 2, func(t *testing.T) {
		s.syncTime[3].Store(int64(3 * time.Second))
		s.load(200*time.Millisecond, 20)
		s.start(3, false)
		s.wanted.Store(&Membership{1: true, 2: true, 3: true})
		s.pass(4 * sitesElection)
		status := s.leader().Peers()
		if len(status.Configuration.GetVoters()) != 2 || status.Peers[3].Match == 0 {
			t.Errorf("got %v and %+v, want a learner that has some entries", status.Configuration, status.Peers[3])
		}
		s.syncTime[3].Store(0)
		s.settle(3)
	})
}

const largeEntry = 1 << 20

// slowLinks need four election timeouts for largeEntry.
func slowLinks() *sites {
	return &sites{delay: 75 * time.Millisecond, byteTime: 4 * sitesElection / largeEntry}
}

func TestLargeEntryOnASlowLinkCausesNoElection(t *testing.T) {
	s := slowLinks()
	s.run(t, 3, func(t *testing.T) {
		l := s.leader()
		id := s.write("large", strings.Repeat("v", largeEntry))
		s.eventually("the commit", func() bool {
			for node, p := range l.Peers().Peers {
				if p.Stalled > 0 {
					t.Fatalf("node %d counts as stalled", node)
				}
			}
			return l.Status(id) == synod.TxCommitted
		})
		s.wantView(id.View)
	})
}

func TestLargeEntryIsSentOnceAfterAnInterruption(t *testing.T) {
	s := slowLinks()
	s.run(t, 3, func(t *testing.T) {
		s.isolate(true, 3)
		id := s.write("large", strings.Repeat("v", largeEntry))
		s.committed(id, s.leader())
		s.pass(time.Second)
		s.sentBytes.Store(0)
		s.leader().Unreachable(3)
		s.isolate(false, 3)
		s.committed(id, s.all()...)
		sent := s.sentBytes.Load()
		if sent < largeEntry || sent >= 2*largeEntry {
			t.Errorf("%d bytes were sent for an entry of %d", sent, largeEntry)
		}
	})
}

func TestCommitTakesAboutOneRoundTrip(t *testing.T) {
	s := &sites{delay: 75 * time.Millisecond}
	s.run(t, 3, func(t *testing.T) {
		s.pass(sitesElection)
		began := time.Now()
		s.committed(s.write("k", "v"), s.leader())
		took := time.Since(began)
		if took > 2*s.delay*13/10 {
			t.Errorf("a commit took %v of simulated time", took)
		}
	})
}

func TestForwardedRequestsHideNoHungDisk(t *testing.T) {
	s := &sites{}
	s.run(t, 3, func(t *testing.T) {
		l := s.leader()
		s.syncTime[3].Store(hung)
		s.write("k", "v")
		for range 12 {
			l.Arriving(3)
			s.pass(sitesElection / 4)
		}
		if l.Peers().Peers[3].Stalled == 0 {
			t.Error("the node does not count as stalled")
		}
	})
}

func TestAcknowledgementMayWaitBehindAForwardedRequest(t *testing.T) {
	s := &sites{}
	s.run(t, 3, func(t *testing.T) {
		l := s.leader()
		s.isolate(true, 3)
		s.write("k", "v")
		for range 12 {
			l.Arriving(3)
			s.pass(sitesElection / 4)
		}
		if l.Peers().Peers[3].Stalled != 0 {
			t.Error("the node counts as stalled")
		}
	})
}

func TestLeaderIsReplacedOnlyOnceTheOtherDisksReturn(t *testing.T) {
	s := &sites{}
	s.run(t, 3, func(t *testing.T) {
		old := s.leader()
		for _, m := range s.all() {
			s.syncTime[m.id].Store(hung)
		}
		id := s.write("k", "v")
		s.pass(12 * sitesElection)
		s.wantView(id.View)
		s.syncTime[2].Store(0)
		s.syncTime[3].Store(0)
		s.pass(3 * sitesElection)
		if s.leader() == old {
			t.Fatal("the node with the hung disk still leads")
		}
		s.committed(id, s.leader())
	})
}

func TestPauseOfTheLeaderIsNoStall(t *testing.T) {
	now := time.Now()
	s := &storing{advanced: now}
	r := &Replica{cfg: Config{ElectionTimeout: sitesElection, Now: func() time.Time { return now }}, storing: map[uint64]*storing{1: s}}
	s.update(7, 8, now, r.roundMax())
	now = now.Add(time.Minute)
	s.update(7, 8, now, r.roundMax())
	if r.stalledFor(1) != 0 {
		t.Errorf("stalled for %v, before the leader could read an acknowledgement", r.stalledFor(1))
	}
}

// A leader orders nothing while it hands over, so not even members could remove the hung node.
func TestRetiredLeaderDoesNotHandOverToAHungDisk(t *testing.T) {
	for want, wanted := range map[uint64]Membership{1: {2: true}, 3: {2: true, 3: true}} {
		s := &sites{}
		s.run(t, 3, func(t *testing.T) {
			old := s.leader()
			s.syncTime[2].Store(hung)
			snapshot := s.write("k", "v")
			s.pass(2 * sitesElection)
			// As if node 3 had joined since, from a snapshot.
			begins := map[uint64]synod.SeqNo{3: snapshot.SeqNo}
			testkit.NoError(t, old.Do(t.Context(), func() {
				old.cfg.Begins = func(id uint64) synod.SeqNo { return begins[id] }
			}))
			s.wanted.Store(&wanted)
			s.pass(3 * sitesElection)
			l := s.leader()
			id, err := l.put("after", "v")
			if err != nil || l.id != want {
				t.Fatalf("node %d leads, and a write gets %v; want node %d and no error", l.id, err, want)
			}
			s.committed(id, l)
		})
	}
}

func TestArrivingEntriesHideNoHungDisk(t *testing.T) {
	s := slowLinks()
	s.run(t, 3, func(t *testing.T) {
		s.syncTime[3].Store(hung)
		for range 6 {
			s.write("k", strings.Repeat("v", largeEntry/64))
			s.pass(sitesElection / 2)
		}
		for id, p := range s.leader().Peers().Peers {
			if (p.Stalled > 0) != (id == 3) {
				t.Errorf("node %d is stalled for %v", id, p.Stalled)
			}
		}
	})
}
