package consensus

import (
	"math"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

// A former node can give any view to a node that the host has cut off, and that node passes it on.
func TestFarViewDoesNotEndTheService(t *testing.T) {
	g := newGroupOf(t, 3, time.Minute) // no election
	g.checksProofs.Store(true)
	leader, misled := g.leader(), g.members[2]
	view := uint64(leader.Role().View)
	for _, far := range []uint64{1<<20 + 1, 1 << 31, math.MaxUint64} { // too much for a snapshot, an entry, and raft
		for _, kind := range []pb.MessageType{pb.MsgAppResp, pb.MsgPreVoteResp, pb.MsgVote, pb.MsgHeartbeat} {
			stepAndCheck(t, leader, func() {
				if got := leader.raft.BasicStatus().GetTerm(); got != view {
					t.Errorf("after a %s of view %d: got view %d, want %d", kind, far, got, view)
				}
			}, &pb.Message{Type: kind.Enum(), From: new(misled.id), To: new(leader.id), Term: new(far), Reject: new(true), Context: []byte("CampaignTransfer")})
		}
	}
	if !t.Failed() {
		g.committed(g.write("k", "v"), g.all()...)
	}
}

// Elections must stay possible after a former node has taken all views, and snapshots readable.
func TestViewsAreNeverUsedUp(t *testing.T) {
	for year, want := range map[int]uint64{1970: viewsFree, 2026: viewsFree, 2027: viewsFree + 365*24} {
		if got := viewLimit(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)); got != want {
			t.Errorf("in %d: got the limit %d, want %d", year, got, want)
		}
	}
	if got := viewLimit(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)); got > 1<<20 {
		t.Errorf("in 2100: got the limit %d, want at most the %d views that fit a snapshot", got, 1<<20)
	}
}

// Raft takes a message without a view for one of its own node. A candidate would follow its sender into
// view 0, and forget its vote. Two leaders of one view would then use the newest secret with the same IVs.
func TestMessageWithoutViewGivesNoSecondVote(t *testing.T) {
	for _, kind := range []pb.MessageType{pb.MsgHeartbeat, pb.MsgApp} {
		t.Run(kind.String(), func(t *testing.T) {
			g := newGroupOf(t, 3, time.Minute) // no election
			g.checksProofs.Store(true)
			g.committed(g.write("k", "v"), g.all()...)
			g.lose(func(*pb.Message) bool { return true })
			const first, second, former = 1, 3, 99
			voter, view := g.members[2], uint64(g.leader().Role().View)+1
			ask := func(candidate uint64) *pb.Message {
				return &pb.Message{
					Type: pb.MsgVote.Enum(), From: new(candidate), To: new(voter.id), Term: new(view),
					LogTerm: new(view - 1), Index: new(uint64(1 << 20)), Context: []byte("CampaignTransfer"),
				}
			}
			stepAndCheck(t, voter, func() {
				if err := voter.raft.Campaign(); err != nil { // it has heard nothing since its vote
					t.Error(err)
				}
			}, ask(first))
			stepAndCheck(t, voter, func() {
				if got := voter.raft.BasicStatus(); got.GetTerm() != view || got.GetVote() != first {
					t.Errorf("the node has voted for %d in view %d, want only for %d in view %d", got.GetVote(), got.GetTerm(), first, view)
				}
			}, &pb.Message{Type: kind.Enum(), From: new(uint64(former)), To: new(voter.id)}, ask(second))
		})
	}
}
