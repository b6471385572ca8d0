package consensus

import (
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

// holder is a replica that only sends, with a clock of its own.
type holder struct {
	*Replica
	t    *testing.T
	now  time.Time
	sent []string
}

func newHolder(t *testing.T) *holder {
	h := &holder{t: t, now: time.Unix(1000, 0)}
	h.Replica = &Replica{cfg: Config{
		Hold: time.Millisecond, Now: func() time.Time { return h.now },
		Send: func(m *pb.Message) {
			var indexes []uint64
			for _, e := range m.GetEntries() {
				indexes = append(indexes, e.GetIndex())
			}
			h.sent = append(h.sent, fmt.Sprintf("to %d after %d %v commit %d", m.GetTo(), m.GetIndex(), indexes, m.GetCommit()))
		},
	}}
	h.cadence = newCadence(&h.cfg, &h.waiters, h.sendNow)
	return h
}

// appends sends n entries.
func (h *holder) appends(to, after, n, commit uint64) {
	m := &pb.Message{Type: pb.MsgApp.Enum(), To: new(to), Index: new(after), Commit: new(commit)}
	for i := range n {
		m.Entries = append(m.Entries, &pb.Entry{Index: new(after + 1 + i)})
	}
	h.send(m)
}

// after lets time pass, and compares the messages that have left since the last call.
func (h *holder) after(d time.Duration, want string) (next time.Duration) {
	h.t.Helper()
	h.now = h.now.Add(d)
	next = h.cadence.release(h.now)
	if got := strings.Join(h.sent, "; "); got != want {
		h.t.Errorf("sent %q, want %q", got, want)
	}
	h.sent = nil
	return next
}

func TestCommitNoticeLeavesWithEntriesOrAfterHold(t *testing.T) {
	h := newHolder(t)
	h.appends(2, 9, 0, 7)
	h.appends(3, 9, 0, 7)
	if next := h.after(0, ""); next != time.Millisecond {
		t.Errorf("got the next check in %s, want 1ms", next)
	}
	h.appends(2, 9, 1, 8)
	h.after(time.Millisecond/2, "to 2 after 9 [10] commit 8")
	h.appends(3, 9, 0, 8)
	if next := h.after(time.Millisecond/2, "to 3 after 9 [] commit 8"); next != never {
		t.Errorf("got the next check in %s, want never", next)
	}
	h.send(&pb.Message{Type: pb.MsgHeartbeat.Enum(), To: new(uint64(2))})
	h.after(0, "to 2 after 0 [] commit 0")
}

func TestEntriesAreHeldUnlessUrgent(t *testing.T) {
	h := newHolder(t)
	h.appends(2, 0, 1, 0)
	h.after(0, "to 2 after 0 [1] commit 0") // a lone write does not wait

	h.appends(2, 1, 2, 0)
	h.appends(2, 3, 0, 1)
	h.after(2*time.Millisecond, "")
	h.appends(2, 3, 1, 1)
	h.after(time.Millisecond, "to 2 after 1 [2 3 4] commit 1")

	h.appends(2, 4, 1, 1)
	h.cadence.lastSigned = 6
	h.appends(2, 5, 1, 4)
	h.after(0, "to 2 after 4 [5 6] commit 4") // with a signature

	h.appends(2, 6, 1, 4)
	h.appends(2, 8, 1, 4)
	h.after(0, "to 2 after 6 [7] commit 4") // the next one leaves a gap
	h.after(3*time.Millisecond, "to 2 after 8 [9] commit 4")

	h.after(time.Second, "")
	h.waiters.unsigned.Store(1)
	h.appends(2, 9, 1, 4)
	h.after(2*time.Millisecond, "")
	h.appends(2, 10, 1, 4)
	h.after(time.Millisecond, "to 2 after 9 [10 11] commit 4") // the signature did not come

	h.appends(2, 11, 1, 4)
	h.appends(2, 12, openAheadMin, 4)
	if len(h.sent) != 2 {
		t.Errorf("many entries after a held one left in %d messages", len(h.sent))
	}
}
