package consensus

import (
	"bytes"
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/store/tables"
)

// missedExchange cuts node 2 off. Then node 3 wins the next view, and node 4 replaces node 1. From then
// on all messages are lost. relay returns node 1's append of the true entries that node 2 has missed.
func missedExchange(t *testing.T) (g *group, relay func(view synod.View) *pb.Message) {
	g = newGroupOf(t, 3, time.Minute) // no election but this one
	g.checksProofs.Store(true)
	g.committed(g.write("before", "v"), g.all()...)
	former, victim, leader := g.members[1], g.members[2], g.members[3]
	g.lose(func(m *pb.Message) bool { return m.GetFrom() == victim.id || m.GetTo() == victim.id })
	after := victim.Committed()
	leader.Receive(&pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: new(former.id), To: new(leader.id), Term: new(uint64(after.View))})
	g.eventually("the next view", func() bool { return leader.Committed().View > after.View })
	g.start(4, false)
	g.wanted.Store(&Membership{1: false, 2: true, 3: true, 4: true})
	g.eventually("the exchange", func() bool {
		c := leader.Peers().Configuration
		return slices.Contains(c.GetLearners(), former.id) && len(c.GetVotersOutgoing()) == 0
	})
	g.committed(g.write("after", "v"), leader)
	g.lose(func(*pb.Message) bool { return true })
	return g, func(view synod.View) *pb.Message {
		m := appendOf(t, leader, after, leader.Committed().SeqNo)
		m.From, m.To, m.Term = new(former.id), new(victim.id), new(uint64(view))
		former.addProof(m)
		return m
	}
}

// waitForDisk waits until a node has stored its entries and applied those that are committed, or has ended.
func waitForDisk(t *testing.T, g *group, n *member) {
	g.eventually("the disk", func() bool {
		idle := false
		return n.Do(t.Context(), func() { idle = n.onDisk == 0 }) != nil || idle
	})
}

// A node that learns the new voters, but not the view, would ask them for their votes in that view. They
// have not voted in it. So it would have two leaders, which use the newest secret with the same IVs.
func TestEntriesOfLaterViewMakeNoSecondLeader(t *testing.T) {
	g, relay := missedExchange(t)
	victim, voter, view := g.members[2], g.members[4], g.members[3].Role().View
	m := relay(view - 1)
	m.Commit = new(m.GetIndex() + uint64(len(m.GetEntries())))
	stepAndCheck(t, victim, func() {}, m)
	waitForDisk(t, g, victim)

	var ask *pb.Message
	var voters []uint64
	stepAndCheck(t, victim, func() {
		last, _ := victim.ViewOf(victim.last)
		voters = victim.conf.GetVoters()
		ask = &pb.Message{
			Type: pb.MsgVote.Enum(), From: new(victim.id), To: new(voter.id), Term: new(victim.raft.BasicStatus().GetTerm()),
			LogTerm: new(uint64(last)), Index: new(uint64(victim.last)),
		}
	}, &pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: m.From, To: m.To, Term: m.Term})
	stepAndCheck(t, voter, func() {
		if err := voter.raft.Campaign(); err != nil { // it no longer hears the leader
			t.Error(err)
		}
	})
	stepAndCheck(t, voter, func() {
		if got := voter.raft.BasicStatus(); got.GetTerm() == uint64(view) && got.GetVote() == victim.id {
			t.Errorf("node 2 has the votes of 2 and 4 among %v in view %d, which node 3 leads; want no vote of 4", voters, view)
		}
	}, ask)
}

// Two appends that raft gets together can replace entries by others with the same IDs. If those were not
// checked, a change of the voters could pass for an ordinary entry, and removed nodes could elect this one.
func TestEntriesThatReturnAreCheckedAgain(t *testing.T) {
	g, relay := missedExchange(t)
	victim, view := g.members[2], g.members[3].Role().View+1
	stepAndCheck(t, victim, func() {}, relay(view))
	waitForDisk(t, g, victim)

	away, back := relay(view), relay(view)
	first := synod.TxID{View: view, SeqNo: synod.SeqNo(away.GetIndex() + 1)}
	away.Entries = []*pb.Entry{{Term: away.Term, Index: new(uint64(first.SeqNo)), Data: entryOfOtherLog(t, g.secret, first)}}
	back.Commit = new(back.GetIndex() + uint64(len(back.GetEntries())))
	for _, e := range back.GetEntries() {
		e.Type = pb.EntryNormal.Enum()
	}
	stepAndCheck(t, victim, func() {
		victim.step(victim.openAhead(away))
		victim.step(victim.openAhead(back))
		victim.ready()
	})
	waitForDisk(t, g, victim)
	err := victim.stop()
	victim.stop = func() error { return nil }
	if got := victim.Committed(); err == nil || got.SeqNo >= first.SeqNo {
		t.Errorf("the node has committed %s with the voters %v, and ended with %v; want an error, and no commit from %d on",
			got, victim.conf.GetVoters(), err, first.SeqNo)
	}
}

// Raft knows a write by the ID of its last entry. It would take the write of a forged entry for that of
// the true change of the voters, and apply the forged one from the disk. The tables would be the true ones.
func TestEntriesAreNotReplacedDuringTheirWrite(t *testing.T) {
	t.Run("at once", func(t *testing.T) { replaceDuringWrite(t, false) })
	t.Run("by the rest of an append", func(t *testing.T) { replaceDuringWrite(t, true) })
}

func replaceDuringWrite(t *testing.T, inParts bool) {
	g, relay := missedExchange(t)
	victim, view := g.members[2], g.members[3].Role().View+1
	forged, away, back := relay(view), relay(view), relay(view)
	n := slices.IndexFunc(back.Entries, func(e *pb.Entry) bool { return e.GetType() != pb.EntryNormal })
	change := back.Entries[n]
	endWith := func(m *pb.Message, view synod.View) {
		id := synod.TxID{View: view, SeqNo: synod.SeqNo(change.GetIndex())}
		m.Entries = append(m.Entries[:n], &pb.Entry{Term: new(uint64(view)), Index: change.Index, Data: entryOfOtherLog(t, g.secret, id)})
	}
	endWith(forged, synod.View(change.GetTerm()))
	endWith(away, view)
	back.Entries, back.Commit = back.Entries[:n+1], change.Index
	waitForDisk(t, g, victim)
	stepAndCheck(t, victim, func() {
		victim.step(victim.openAhead(forged))
		a := victim.openAhead(away)
		if inParts {
			victim.cfg.Machine.Open(&a.opened[n], nil) // as if the append before brought its secret
		} else {
			victim.ready()
		}
		victim.step(a)
		written := <-victim.stored
		victim.step(victim.openAhead(back))
		victim.ready()
		victim.finishStore(written)
		victim.ready()
	})
	waitForDisk(t, g, victim)
	stepAndCheck(t, victim, func() {
		tx := victim.store.Begin()
		defer tx.Release()
		row, _, err := tables.GetJSON[tables.RaftConfig](tx, tables.Raft, tables.UnitKey())
		if err != nil || !bytes.Equal(row.ConfState, marshal(victim.conf)) {
			t.Errorf("raft has the configuration %x, want that of the tables, %x (%v)", marshal(victim.conf), []byte(row.ConfState), err)
		}
	})
}
