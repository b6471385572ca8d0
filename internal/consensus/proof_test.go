package consensus

import (
	"errors"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"synod"
)

// uncommitted returns a group with proofs, whose leader has an entry that one follower has stored, and
// that is not committed because no acknowledgement arrives.
func uncommitted(t *testing.T) (g *group, leader, follower *member, seqno uint64) {
	g = newGroupOf(t, 3, time.Minute) // no election
	g.checksProofs.Store(true)
	g.committed(g.write("before", "v"), g.all()...)
	leader = g.leader()
	follower = g.members[leader.id%3+1]
	g.lose(func(m *pb.Message) bool { return m.GetType() == pb.MsgAppResp })
	id := g.write("k", "v")
	g.eventually("the follower has a signature after the entry", func() bool { return follower.Ordered() > id.SeqNo })
	return g, leader, follower, uint64(follower.Ordered())
}

// With such a commit of a change of the voters, two disjoint majorities could elect leaders in one view.
func TestCommitWithoutProofIsNotApplied(t *testing.T) {
	g, leader, follower, seqno := uncommitted(t)
	before := follower.Committed()
	view := uint64(leader.Role().View)
	m := &pb.Message{Type: pb.MsgApp.Enum(), From: new(uint64(99)), To: new(follower.id), Term: new(view + 100), Index: new(seqno), LogTerm: new(view), Commit: new(seqno)}
	leader.addProof(m) // valid only for another sender
	follower.Receive(m)
	g.eventually("the end of the node, or its commit", func() bool {
		select {
		case <-follower.done:
			return true
		default:
			return follower.Committed() != before
		}
	})
	err := follower.stop()
	follower.stop = func() error { return nil }
	if got := follower.Committed(); got != before || !errors.Is(err, errFalseCommit) {
		t.Errorf("the node committed %s and ended with %v, want %s and %v", got, err, before, errFalseCommit)
	}
}

// A voter that a former node has fed with forged entries acknowledges their seqnos to the true leader.
func TestAcknowledgementWithoutProofCountsForNothing(t *testing.T) {
	g, leader, follower, seqno := uncommitted(t)
	ack := &pb.Message{Type: pb.MsgAppResp.Enum(), From: new(follower.id), To: new(leader.id), Term: new(uint64(leader.Role().View)), Index: new(seqno)}
	match := func(m *pb.Message) (got uint64) {
		if err := leader.Do(t.Context(), func() {
			leader.step(arrival{message: m})
			got = leader.progress()[follower.id].Match
		}); err != nil {
			t.Fatal(err)
		}
		return got
	}
	if got := match(proto.CloneOf(ack)); got >= seqno {
		t.Errorf("without a proof: the leader counts the entries up to %d, want fewer than %d", got, seqno)
	}
	follower.addProof(ack)
	wire, err := proto.Marshal(ack)
	if err == nil {
		ack, err = DecodeMessage(wire)
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := match(ack); got != seqno {
		t.Errorf("with a proof: the leader counts the entries up to %d, want %d", got, seqno)
	}
	g.lose(nil)
}

// A forked voter responds to each append with its own commit, which can lie beyond the leader's log. Its
// proof is valid until the next rekey, but raft would count it for the entries after that rekey too.
func TestAcknowledgementCountsForNoLaterEntry(t *testing.T) {
	g, leader, follower, seqno := uncommitted(t)
	var ack atomic.Pointer[pb.Message]
	g.lose(func(m *pb.Message) bool {
		if m.GetType() == pb.MsgAppResp && m.GetTo() == leader.id && m.GetIndex() > seqno {
			ack.Store(proto.CloneOf(m))
		}
		return true
	})
	view := leader.Role().View
	empty := &pb.Message{Type: pb.MsgApp.Enum(), From: new(leader.id), To: new(follower.id), Term: new(uint64(view)), Index: new(seqno), LogTerm: new(uint64(view))}
	fork := proto.CloneOf(empty)
	fork.From, fork.Commit = new(uint64(99)), new(seqno+1)
	fork.Entries = []*pb.Entry{{Term: fork.Term, Index: fork.Commit, Data: entryOfOtherLog(t, g.secret, synod.TxID{View: view, SeqNo: follower.Ordered() + 1})}}
	proof := g.secret.PeerProof(nil, 99, synod.NodeID(strconv.FormatUint(follower.id, 10)))
	fork.ProtoReflect().SetUnknown(protowire.AppendBytes(protowire.AppendTag(nil, messageProof, protowire.BytesType), proof))
	stepAndCheck(t, follower, func() {}, fork, empty)
	g.eventually("the forked node's acknowledgement", func() bool { return ack.Load() != nil })
	stepAndCheck(t, leader, func() {
		if got := leader.progress()[follower.id].Match; got > seqno {
			t.Errorf("the leader counts the entries up to %d as stored, want none after its last, %d", got, seqno)
		}
	}, ack.Load())
}

// stepAndCheck gives a node messages, and calls check on its goroutine before any other arrives.
func stepAndCheck(t *testing.T, n *member, check func(), messages ...*pb.Message) {
	t.Helper()
	if err := n.Do(t.Context(), func() {
		for _, m := range messages {
			n.step(n.openAhead(m))
			n.ready()
		}
		check()
	}); err != nil {
		t.Fatal(err)
	}
}

func TestNodeOutlivesLeaderWithoutProofs(t *testing.T) {
	g, leader, follower, seqno := uncommitted(t)
	before, view := follower.Committed(), uint64(leader.Role().View)
	for _, kind := range []pb.MessageType{pb.MsgApp, pb.MsgHeartbeat} {
		stepAndCheck(t, follower, func() {
			if got := follower.Committed(); got != before || follower.failed != nil {
				t.Errorf("%s: the node committed %s and failed with %v, want %s and no failure", kind, got, follower.failed, before)
			}
		}, &pb.Message{Type: kind.Enum(), From: new(leader.id), To: new(follower.id), Term: new(view), Index: new(seqno), LogTerm: new(view), Commit: new(seqno)})
	}
	g.lose(nil)
}

// A leader repeats an append if its acknowledgement is lost. Raft then commits only up to its end,
// where a secret may be in use for which this node still needs proofs.
func TestNodeOutlivesRepeatedAppendWithoutProof(t *testing.T) {
	g, leader, follower, seqno := uncommitted(t)
	view := uint64(leader.Role().View)
	data, err := follower.Entry(synod.SeqNo(seqno - 1))
	if err != nil {
		t.Fatal(err)
	}
	stepAndCheck(t, follower, func() {
		check := follower.cfg.CheckProof
		follower.cfg.CheckProof = func(from uint64, at synod.SeqNo, proof []byte) bool {
			return uint64(at) >= seqno && len(proof) == 0 || check(from, at, proof) // as for a retired node at the rekey that leaves it out
		}
	})
	stepAndCheck(t, follower, func() {
		if got := follower.raft.BasicStatus().GetCommit(); got >= seqno-1 || follower.failed != nil {
			t.Errorf("the node committed entry %d and failed with %v, want less than %d and no failure", got, follower.failed, seqno-1)
		}
	}, &pb.Message{
		Type: pb.MsgApp.Enum(), From: new(leader.id), To: new(follower.id), Term: new(view), Index: new(seqno - 2), LogTerm: new(view), Commit: new(seqno),
		Entries: []*pb.Entry{{Term: new(view), Index: new(seqno - 1), Data: data}},
	})
	g.lose(nil)
}

// replaceable returns a follower whose last entry is the uncommitted signature at, which begins a view.
// The append puts an entry of the view before in its place, which has a valid tag.
func replaceable(t *testing.T) (g *group, leader, follower *member, at synod.TxID, replace *pb.Message) {
	g, follower, leader, seqno := uncommitted(t)
	dropped := synod.TxID{View: follower.Role().View, SeqNo: synod.SeqNo(seqno + 1)}
	at = synod.TxID{View: dropped.View + 1, SeqNo: dropped.SeqNo}
	leader.Receive(&pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: new(follower.id), To: new(leader.id), Term: new(uint64(dropped.View))})
	g.eventually("the first entry of the next view", func() bool { return follower.Ordered() == at.SeqNo })
	waitForDisk(t, g, follower)
	return g, leader, follower, at, &pb.Message{
		Type: pb.MsgApp.Enum(), From: new(uint64(99)), To: new(follower.id), Term: new(uint64(at.View)), Index: new(seqno), LogTerm: new(uint64(dropped.View)),
		Entries: []*pb.Entry{{Term: new(uint64(dropped.View)), Index: new(seqno + 1), Data: entryOfOtherLog(t, g.secret, dropped)}},
	}
}

// The leader may have committed these entries with this node's acknowledgement.
func TestEntriesAreNotReplacedWithoutProof(t *testing.T) {
	g, _, follower, at, replace := replaceable(t)
	stepAndCheck(t, follower, func() {
		if !follower.ordersAt(at) {
			t.Errorf("the log ends with %s, want %s", follower.tail[len(follower.tail)-1].id, at)
		}
	}, replace)
	g.lose(nil)
}

// Raft would take the first entry for the conflict, and cut its log after the last.
func TestAppendWithEntriesOutOfOrderIsDropped(t *testing.T) {
	g, _, follower, at, m := replaceable(t)
	data := m.Entries[0].GetData()
	m.Entries = []*pb.Entry{{Term: m.LogTerm, Index: new(m.GetIndex() + 2), Data: data}, {Term: m.LogTerm, Index: m.Index, Data: data}}
	stepAndCheck(t, follower, func() {
		if lead := follower.raft.BasicStatus().Lead; lead == m.GetFrom() || !follower.ordersAt(at) {
			t.Errorf("raft has got the append, and follows %d, want it dropped", lead)
		}
	}, m)
	g.lose(nil)
}

// Before a node has committed a rekey, a former node can prove the secret for replacing entries.
func TestHeartbeatCommitsNoReplacedEntry(t *testing.T) {
	g, leader, follower, at, replace := replaceable(t)
	replace.From = new(leader.id)
	beat := &pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(leader.id), To: new(follower.id), Term: new(uint64(at.View)), Commit: new(uint64(at.SeqNo))}
	leader.addProof(replace)
	leader.addProof(beat)
	stepAndCheck(t, follower, func() {
		if got := follower.raft.BasicStatus().GetCommit(); follower.ordersAt(at) || got >= uint64(at.SeqNo) {
			t.Errorf("the node commits entry %d and has %s: %v, want it replaced, and not committed", got, at, follower.ordersAt(at))
		}
	}, replace, beat)
	g.lose(nil)
}
