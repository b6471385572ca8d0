package consensus

import (
	"errors"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
)

// checkDoesNotLead gives a node messages that elect it. It must end before it has made an entry.
func checkDoesNotLead(t *testing.T, n *member, messages ...*pb.Message) {
	t.Helper()
	last := n.Ordered()
	stepAndCheck(t, n, func() {}, messages...)
	err := n.stop()
	n.stop = func() error { return nil }
	if got := n.Ordered(); got != last || !errors.Is(err, errFalseElection) {
		t.Errorf("the log ends at %d, and the node with %v; want %d and %v", got, err, last, errFalseElection)
	}
}

// A former node can respond to a join request with other voters. Only a change of the voters would show that,
// and a rekey can come before the first one. The node would lead alone, under the newest secret.
func TestNodeDoesNotLeadWithVotersOfJoinResponse(t *testing.T) {
	g := newGroup(t, 1)
	source := g.leader()
	g.committed(g.write("k", "v"), source)
	last := source.Committed()
	m := appendOf(t, source, synod.TxID{}, last.SeqNo)
	m.From, m.To, m.Term, m.Commit = new(source.id), new(uint64(2)), new(uint64(last.View)), new(uint64(last.SeqNo))
	source.addProof(m)
	g.lose(func(*pb.Message) bool { return true })
	g.founding, g.electionTimeout = Founding(2), never
	victim := g.start(2, false)
	stepAndCheck(t, victim, func() {}, m)
	g.committed(last, victim)
	waitForDisk(t, g, victim)
	checkDoesNotLead(t, victim, &pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: m.From, To: m.To, Term: m.Term})
}

// An entry of a view shows that this view has had a leader. The append gets to raft unchecked here.
func TestNodeDoesNotLeadViewOfItsLastEntry(t *testing.T) {
	g, relay := missedExchange(t)
	victim, view := g.members[2], g.members[3].Role().View
	m := relay(view - 1)
	m.Commit = new(m.GetIndex() + uint64(len(m.GetEntries())))
	stepAndCheck(t, victim, func() {
		victim.stepIn(m)
		victim.ready()
	})
	waitForDisk(t, g, victim)
	checkDoesNotLead(t, victim,
		&pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: m.From, To: m.To, Term: m.Term},
		&pb.Message{Type: pb.MsgVoteResp.Enum(), From: new(uint64(4)), To: m.To, Term: new(uint64(view))})
}
