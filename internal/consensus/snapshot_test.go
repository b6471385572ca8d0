package consensus

import (
	"bytes"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/store/ledger"
)

// No tag covers the flags of an entry, so a former node can give followers a true signature with another
// leaf. A snapshot's tag covers this leaf, and its IV has only the seqno. Two such tags reveal the key
// with which GCM authenticates.
func TestOnlyTheSignerTakesASnapshot(t *testing.T) {
	g := newGroupOf(t, 3, time.Minute) // no election
	g.checksProofs.Store(true)
	g.committed(g.write("before", "v"), g.all()...)
	first := g.leader()
	second, third := g.members[first.id%3+1], g.members[(first.id+1)%3+1]
	view := uint64(first.Role().View)

	var mu sync.Mutex
	leaves := map[synod.SeqNo][][32]byte{} // of the snapshots that were taken
	taken := func(seqno synod.SeqNo) [][32]byte {
		mu.Lock()
		defer mu.Unlock()
		return leaves[seqno]
	}
	for _, n := range g.all() {
		stepAndCheck(t, n, func() {
			n.cfg.Machine.SnapshotEvery(1)
			n.cfg.Snapshot = func(seqno synod.SeqNo) {
				leaf, err := n.tree.Leaf(seqno)
				if err != nil {
					t.Error(err)
				}
				mu.Lock()
				defer mu.Unlock()
				leaves[seqno] = append(leaves[seqno], leaf)
			}
		})
	}

	// The host reads the next signature on the leader's disk, and the former node passes it on.
	g.lose(func(m *pb.Message) bool { return m.GetType() == pb.MsgApp })
	write := g.write("k", "v").SeqNo
	signature := write + 1
	g.eventually("the signature on the leader's disk", func() bool { return first.cfg.Log.Last() == signature })
	for _, n := range []*member{second, third} {
		m := &pb.Message{Type: pb.MsgApp.Enum(), From: new(uint64(99)), To: new(n.id), Term: new(view), Index: new(uint64(write - 1)), LogTerm: new(view)}
		for seqno := write; seqno <= signature; seqno++ {
			data, err := first.Entry(seqno)
			if err != nil {
				t.Fatal(err)
			}
			if data = bytes.Clone(data); seqno == signature {
				ledger.PutHeader(data, ledger.FlagForceChunkAfter|ledger.FlagForceChunkBefore, len(data)-ledger.HeaderSize)
			}
			m.Entries = append(m.Entries, &pb.Entry{Term: new(view), Index: new(uint64(seqno)), Data: data})
		}
		stepAndCheck(t, n, func() {}, m)
		if got := n.Ordered(); got != signature {
			t.Fatalf("the log of node %d ends at %d, want %d", n.id, got, signature)
		}
	}

	// The followers acknowledge its ID, and do not learn of its commit.
	g.lose(func(m *pb.Message) bool { return m.GetFrom() == first.id && m.GetCommit() >= uint64(signature) })
	g.eventually("the first leader's commit", func() bool { return first.Committed().SeqNo == signature })
	g.isolate(true, first.id)
	stepAndCheck(t, second, func() {}, &pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: new(first.id), To: new(second.id), Term: new(view)})
	g.eventually("the second leader's commit", func() bool { return second.Committed().SeqNo > signature })

	for _, seqno := range []synod.SeqNo{signature, signature + 1} { // one of each leader
		if got := taken(seqno); len(got) != 1 {
			t.Errorf("the snapshots at %d have the leaves %x, want one snapshot", seqno, got)
		}
	}
}
