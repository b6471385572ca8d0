package sim

import (
	"slices"
	"testing"
)

// TestSeedsWithReaders runs seeds whose services have readers from the start, and get more.
func TestSeedsWithReaders(t *testing.T) {
	var all Result
	seeds := uint64(80)
	if testing.Short() {
		seeds = 16
	}
	for seed := range seeds {
		cfg := at(seed, NoBug)
		cfg.Readers = 1 + int(seed/4%2)
		r, err := Run(cfg)
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		all.ReaderReads += r.ReaderReads
	}
	if all.ReaderReads == 0 {
		t.Error("no reader has answered a linearizable read")
	}
}

// readerScript is a calm service whose test decides what goes wrong.
type readerScript struct {
	*world
	t *testing.T
}

func withReaders(t *testing.T, voters, readers int) readerScript {
	t.Helper()
	t.Cleanup(seedRandomness(1))
	w := newWorld(Config{Nodes: voters, Readers: readers, Trace: func(string, ...any) {}})
	w.snapshot = new(false)
	if err := w.begin(); err != nil {
		t.Fatal(err)
	}
	s := readerScript{w, t}
	s.until("the readers follow", func() bool { return w.readersHave(w.leader().Ordered()) })
	return s
}

func (s readerScript) until(what string, ok func() bool) {
	s.t.Helper()
	if err := s.calm(what, ok); err != nil {
		s.t.Fatal(err)
	}
}

// idle lets several election timeouts pass.
func (s readerScript) idle() {
	s.t.Helper()
	end := s.now.Add(5 * electionTimeout)
	s.until("time passes", func() bool { return s.now.After(end) })
}

// commit writes, and waits until the voters have committed.
func (s readerScript) commit() {
	s.t.Helper()
	id, err := s.leader().put(key(1), []byte("1"))
	if err != nil {
		s.t.Fatal(err)
	}
	s.until("a write is committed", func() bool { return s.allHave(id.SeqNo) })
}

func (s readerScript) isolate(name uint64) {
	for _, o := range s.nodes {
		s.cut[[2]uint64{name, o.name}], s.cut[[2]uint64{o.name, name}] = true, true
	}
}

// TestReadersMakeNoMajority leaves the leader with two readers: three of five nodes.
func TestReadersMakeNoMajority(t *testing.T) {
	s := withReaders(t, 3, 2)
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
		t.Errorf("the reader has stored %s: it was not asked to store %s", got, id)
	}
	clear(s.cut)
	s.until("the readers follow again", func() bool { return s.leader() != nil && s.readersHave(s.leader().Ordered()) })
}

// TestSlowReaderDelaysNothing replaces the only voter by one that begins with a snapshot. A reader
// answers all the time, but stores nothing, so it needs entries that only the old voter has.
func TestSlowReaderDelaysNothing(t *testing.T) {
	s := withReaders(t, 1, 1)
	old, reader := s.named(1), s.named(2)
	s.last = readerEvery // the next name is that of a voter
	reader.stuck = true
	for range 2 * snapshotEvery {
		s.commit()
	}
	s.askFor(wish{4, trusted})
	s.until("node 4 is trusted", func() bool { return s.wants(4) })
	s.snapshot = new(true)
	if err := s.add(old); err != nil {
		t.Fatal(err)
	}
	s.until("node 4 votes", func() bool { return len(s.voters()) == 2 })
	if begun := s.named(4).begun; begun <= reader.durable.SeqNo {
		t.Fatalf("the new log begins after %d, and the reader has %s", begun, reader.durable)
	}
	s.askFor(wish{1, retired})
	s.until("node 4 leads alone", func() bool { return slices.Equal(s.voters(), []*node{s.named(4)}) })
	view := s.leader().Role().View
	s.resume(reader)
	s.until("the reader follows", func() bool { return s.readersHave(s.leader().Ordered()) })
	if got := s.leader().Role().View; got != view || s.result.Overtaken == 0 {
		t.Errorf("view %d became %d, with %d snapshots for the reader", view, got, s.result.Overtaken)
	}
}

// TestLastVoterStays retires the only voter. It goes on leading, because a reader cannot.
func TestLastVoterStays(t *testing.T) {
	s := withReaders(t, 1, 2)
	s.askFor(wish{1, retired})
	s.idle()
	s.commit()
	if l := s.leader(); l.name != 1 {
		t.Errorf("node %d leads", l.name)
	}
}

// TestReaderLeaves retires a reader that runs and one that is dead.
func TestReaderLeaves(t *testing.T) {
	s := withReaders(t, 3, 2)
	if err := s.lose(s.named(5), killed); err != nil {
		t.Fatal(err)
	}
	s.commit()
	s.askFor(wish{4, gone}, wish{5, gone})
	s.until("both are removed, and the one that runs knows no leader", func() bool {
		return len(s.leader().Peers().Configuration.GetLearners()) == 0 && s.named(4).Role().Leader == 0
	})
}
