package membership

import (
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// TestWhatRetiredNodesMaySay: a node that has left keeps its keys and certificate. It
// is not unknown to those who know that it took part, and says nothing in consensus
// but how far it is.
func TestWhatRetiredNodesMaySay(t *testing.T) {
	named := func(name string) synod.NodeID { return synod.NodeID(strings.Repeat(name, 64)) }
	trusted, leaving, deleted, unknown, returned := named("1"), named("2"), named("3"), named("4"), named("5")
	r := core.NewRoster()
	row := func(id synod.NodeID, status tables.NodeStatus) kv.Write {
		return kv.Write{Key: []byte(id), Value: []byte(`{"status":"` + string(status) + `"}`)}
	}
	if _, err := r.ApplyNodes(kv.MapWrites{Writes: []kv.Write{
		row(trusted, tables.NodeTrusted), row(leaving, tables.NodeRetired), row(deleted, tables.NodeRetired),
		row(returned, tables.NodePending), // it was deleted, and asks to join again
	}}); err != nil {
		t.Fatal(err)
	}
	r.SetServed(map[synod.NodeID]uint64{trusted: 1, leaving: 2, deleted: 3, returned: 5})
	if _, err := r.ApplyNodes(kv.MapWrites{Removes: [][]byte{[]byte(deleted)}}); err != nil {
		t.Fatal(err)
	}
	for id, want := range map[synod.NodeID]bool{trusted: false, leaving: true, deleted: true, unknown: false, returned: true} {
		if got := r.Retired(id); got != want {
			t.Errorf("%s is retired: %t, want %t", id, got, want)
		}
	}
	if r.AddUnknownNode(deleted, "127.0.0.1:1", "") || r.AddUnknownNode(returned, "127.0.0.1:1", "") {
		t.Error("a node that was removed passes for an unknown node")
	}
	if !r.AddUnknownNode(unknown, "127.0.0.1:1", "") {
		t.Error("a node that came meanwhile is refused")
	}
	if !r.ListensTo(unknown, 4, 0) || !r.ListensTo(unknown, 4, 4) || !r.ListensTo(trusted, 1, 2) {
		t.Error("a node that came meanwhile, or a known one, has no say")
	}
	if r.ListensTo(unknown, 4, 1) {
		t.Error("an unknown node has a say beside the leader")
	}

	conf := &pb.ConfState{Voters: []uint64{1, 5}, VotersOutgoing: []uint64{1, 2}}
	for name, want := range map[uint64]bool{1: true, 2: true, 3: false, 5: true} {
		if got := mayTakePart(conf, name); got != want {
			t.Errorf("%d takes part: %t, want %t", name, got, want)
		}
	}
	for _, tc := range []struct {
		kind pb.MessageType
		term uint64
		want bool
	}{
		{pb.MsgAppResp, 7, true},
		{pb.MsgHeartbeatResp, 6, true},
		{pb.MsgAppResp, 8, false},
		{pb.MsgHeartbeatResp, 8, false},
		{pb.MsgApp, 7, false},
		{pb.MsgHeartbeat, 7, false},
		{pb.MsgVote, 8, false},
		{pb.MsgPreVote, 8, false},
		{pb.MsgVoteResp, 7, false},
		{pb.MsgTimeoutNow, 7, false},
		{pb.MsgSnap, 7, false},
		{pb.MsgReadIndex, 7, false},
	} {
		if got := mayRespond(&pb.Message{Type: tc.kind.Enum(), Term: new(tc.term)}, 7); got != tc.want {
			t.Errorf("%s of view %d in view 7: taken %t, want %t", tc.kind, tc.term, got, tc.want)
		}
	}
}
