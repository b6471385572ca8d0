package consensus

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod/internal/consensus/apply"
)

// An entry of a newer leader must not be mistaken for an opened one at the same position.
func TestNewerLeadersEntryIsNotTakenForAnOpenedOne(t *testing.T) {
	r := &Replica{cfg: Config{Machine: &apply.Machine{}}}
	m := &pb.Message{Type: pb.MsgApp.Enum()}
	for i := range uint64(openAheadMin) {
		m.Entries = append(m.Entries, &pb.Entry{Index: new(10 + i), Data: []byte("x")})
	}
	r.ahead = []arrival{r.openAhead(m)}
	opened := &r.ahead[0].opened[5]
	if r.openedEntry(m.Entries[5]) != opened {
		t.Error("an entry is opened twice")
	}
	for _, index := range []uint64{9, 15, 10 + openAheadMin} {
		if got := r.openedEntry(&pb.Entry{Index: new(index), Data: []byte("y")}); got == nil || got == opened {
			t.Errorf("another entry at %d is not opened", index)
		}
	}
}
