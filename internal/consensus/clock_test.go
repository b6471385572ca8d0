package consensus

import (
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

const (
	sitesTick      = 10 * time.Millisecond
	sitesHeartbeat = 100 * time.Millisecond
)

func TestLeaderAtRestSleepsThroughTicks(t *testing.T) {
	// A leader asks for the membership whenever it wakes up: for a heartbeat, and for each response.
	for size, most := range map[int]int64{1: 3, 3: 32} {
		s := &sites{}
		s.run(t, size, func(t *testing.T) {
			s.pass(time.Second)
			s.asked.Store(0)
			s.pass(10 * time.Second)
			got := s.asked.Load() / 10
			if got == 0 || got > most {
				t.Errorf("the leader of %d nodes wakes up %d times a second, want 1 to %d", size, got, most)
			}
		})
	}
}

func TestRestMovesNoHeartbeat(t *testing.T) {
	s := &sites{}
	s.run(t, 3, func(t *testing.T) {
		s.pass(time.Second)
		var sent []time.Time
		s.lose(func(m *pb.Message) bool {
			if m.GetType() == pb.MsgHeartbeat && m.GetTo() == 2 {
				sent = append(sent, time.Now())
			}
			return false
		})
		// The writes end the rest at different times between two heartbeats.
		for range 20 {
			s.pass(333 * time.Millisecond)
			s.write("k", "v")
		}
		s.lose(nil)
		if len(sent) < 66 {
			t.Errorf("got %d heartbeats, want at least 66", len(sent))
		}
		for i := 1; i < len(sent); i++ {
			gap := sent[i].Sub(sent[i-1])
			if gap != sitesHeartbeat {
				t.Errorf("heartbeat %d came after %v, want %v", i, gap, sitesHeartbeat)
			}
		}
	})
}

// The shortest election timeout has no random part: a follower refuses votes for exactly that long.
func TestFollowerAtRestCountsFromTheLastHeartbeat(t *testing.T) {
	for silence, wantGranted := range map[time.Duration]bool{sitesElection/2 - 2*sitesTick: false, sitesElection/2 + 2*sitesTick: true} {
		s := &sites{}
		s.run(t, 3, func(t *testing.T) {
			s.pass(time.Second)
			follower := s.members[2]
			var heard time.Time
			granted := false
			s.lose(func(m *pb.Message) bool {
				if m.GetType() == pb.MsgHeartbeat && m.GetTo() == follower.id {
					heard = time.Now()
				}
				return false
			})
			s.pass(time.Second)
			s.lose(func(m *pb.Message) bool {
				granted = granted || m.GetType() == pb.MsgPreVoteResp && m.GetFrom() == follower.id && !m.GetReject()
				return true
			})
			s.pass(time.Until(heard.Add(silence)))
			view := uint64(follower.Role().View)
			follower.Receive(&pb.Message{
				Type: pb.MsgPreVote.Enum(), From: new(uint64(3)), To: new(follower.id), Term: new(view + 1),
				LogTerm: new(view), Index: new(uint64(follower.Ordered())),
			})
			s.pass(time.Millisecond)
			s.lose(nil)
			if granted != wantGranted {
				t.Errorf("after %v of silence, a vote was granted: got %t, want %t", silence, granted, wantGranted)
			}
		})
	}
}

func TestPausedFollowerBeginsNoElection(t *testing.T) {
	s := &sites{}
	s.run(t, 3, func(t *testing.T) {
		s.pass(time.Second)
		asked := false
		s.lose(func(m *pb.Message) bool {
			asked = asked || m.GetType() == pb.MsgPreVote
			return false
		})
		err := s.members[2].Do(t.Context(), func() { s.pass(2 * sitesElection) })
		if err != nil {
			t.Fatal(err)
		}
		s.pass(time.Second)
		s.lose(nil)
		if asked {
			t.Error("the follower has asked for votes after its pause, want it to hear the leader first")
		}
	})
}
