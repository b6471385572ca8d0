package sim

import (
	"slices"
	"testing"

	"synod/internal/lab/testkit/tier"
)

// TestSeedsWithReadReplicas runs seeds whose services have read replicas from the start, and get more.
func TestSeedsWithReadReplicas(t *testing.T) {
	tier.Check(t)
	var all Result
	seeds := tier.Size[uint64](t, "seeds", 16, 80)
	for seed := range seeds {
		cfg := at(seed, NoBug)
		cfg.ReadReplicas = 1 + int(seed/4%2)
		r, err := Run(cfg)
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		all.ReadReplicaReads += r.ReadReplicaReads
	}
	if all.ReadReplicaReads == 0 {
		t.Error("no read replica has served a linearizable read")
	}
}

// readReplicaScript is a calm service whose test decides what goes wrong.
type readReplicaScript struct {
	*world
	t *testing.T
}

func withReadReplicas(t *testing.T, voters, readReplicas int) readReplicaScript {
	t.Helper()
	t.Cleanup(seedRandomness(1))
	w := newWorld(Config{Nodes: voters, ReadReplicas: readReplicas, Trace: func(string, ...any) {}})
	w.snapshot = new(false)
	if err := w.begin(); err != nil {
		t.Fatal(err)
	}
	s := readReplicaScript{w, t}
	s.until("the read replicas follow", func() bool { return w.readReplicasHave(w.leader().Ordered()) })
	return s
}

func (s readReplicaScript) until(what string, ok func() bool) {
	s.t.Helper()
	if err := s.calm(what, ok); err != nil {
		s.t.Fatal(err)
	}
}

// idle lets several election timeouts pass.
func (s readReplicaScript) idle() {
	s.t.Helper()
	end := s.now.Add(5 * electionTimeout)
	s.until("time passes", func() bool { return s.now.After(end) })
}

// commit writes, and waits until the voters have committed.
func (s readReplicaScript) commit() {
	s.t.Helper()
	id, err := s.leader().put(key(1), []byte("1"))
	if err != nil {
		s.t.Fatal(err)
	}
	s.until("a write is committed", func() bool { return s.allHave(id.SeqNo) })
}

func (s readReplicaScript) isolate(name uint64) {
	for _, o := range s.nodes {
		s.cut[[2]uint64{name, o.name}], s.cut[[2]uint64{o.name, name}] = true, true
	}
}

// TestReadReplicasMakeNoMajority leaves the leader with two read replicas: three of five nodes.
func TestReadReplicasMakeNoMajority(t *testing.T) {
	s := withReadReplicas(t, 3, 2)
	l := s.leader()
	for _, n := range s.nodes[:3] {
		if n != l {
			s.isolate(n.name)
		}
	}
	id, err := l.put(key(1), []byte("1"))
	if err != nil {
		t.Fatal(err)
	}
	s.idle()
	for _, n := range s.nodes {
		if n.Committed().SeqNo >= id.SeqNo || n.Role().Leader != 0 {
			t.Errorf("node %d has committed %s of %s, with the role %+v", n.name, n.Committed(), id, n.Role())
		}
	}
	if got := s.named(4).durable; got.SeqNo < id.SeqNo {
		t.Errorf("the read replica has stored %s: it was not asked to store %s", got, id)
	}
	clear(s.cut)
	s.until("the read replicas follow again", func() bool { return s.leader() != nil && s.readReplicasHave(s.leader().Ordered()) })
}

// TestSlowReadReplicaDelaysNothing replaces the only voter by one that begins with a snapshot. A read replica
// responds all the time, but stores nothing, so it needs entries that only the old voter has.
func TestSlowReadReplicaDelaysNothing(t *testing.T) {
	s := withReadReplicas(t, 1, 1)
	old, readReplica := s.named(1), s.named(2)
	s.last = readReplicaEvery // the next name is that of a voter
	readReplica.stuck = true
	for range 2 * snapshotEvery {
		s.commit()
	}
	s.askFor(stateChange{4, trusted})
	s.until("node 4 is trusted", func() bool { return s.wants(4) })
	s.snapshot = new(true)
	if err := s.add(old); err != nil {
		t.Fatal(err)
	}
	s.until("node 4 votes", func() bool { return len(s.voters()) == 2 })
	if begun := s.named(4).begun; begun <= readReplica.durable.SeqNo {
		t.Fatalf("the new log begins after %d, and the read replica has %s", begun, readReplica.durable)
	}
	s.askFor(stateChange{1, retired})
	s.until("node 4 leads alone", func() bool { return slices.Equal(s.voters(), []*node{s.named(4)}) })
	view := s.leader().Role().View
	s.resume(readReplica)
	s.until("the read replica follows", func() bool { return s.readReplicasHave(s.leader().Ordered()) })
	if got := s.leader().Role().View; got != view || s.result.CatchUps == 0 {
		t.Errorf("view %d became %d, with %d snapshots for the read replica", view, got, s.result.CatchUps)
	}
}

// TestLastVoterStays retires the only voter. It goes on leading, because a read replica cannot.
func TestLastVoterStays(t *testing.T) {
	s := withReadReplicas(t, 1, 2)
	s.askFor(stateChange{1, retired})
	s.idle()
	s.commit()
	if l := s.leader(); l.name != 1 {
		t.Errorf("node %d leads", l.name)
	}
}

// TestReadReplicaLeaves retires a read replica that runs and one that is dead.
func TestReadReplicaLeaves(t *testing.T) {
	s := withReadReplicas(t, 3, 2)
	if err := s.lose(s.named(5), killed); err != nil {
		t.Fatal(err)
	}
	s.commit()
	s.askFor(stateChange{4, gone}, stateChange{5, gone})
	s.until("both are removed, and the one that runs knows no leader", func() bool {
		return len(s.leader().Peers().Configuration.GetLearners()) == 0 && s.named(4).Role().Leader == 0
	})
}
