package membership

import (
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/store/kv"
)

func TestAShortReportShowsAnOlderNode(t *testing.T) {
	older, newer, silent := synod.NodeID(strings.Repeat("1", 64)), synod.NodeID(strings.Repeat("2", 64)), synod.NodeID(strings.Repeat("3", 64))
	p := &Peers{Roster: core.NewRoster()}
	set := func(id synod.NodeID, status string) {
		_, err := p.Roster.ApplyNodes(kv.MapWrites{Writes: []kv.Write{{Key: []byte(id), Value: []byte(`{"status":"` + status + `"}`)}}})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, id := range []synod.NodeID{older, newer, silent} {
		set(id, "Trusted")
	}
	p.Receive(older, []byte("\x00\x02\x00\x00\x00\x01\x00\x00\x00\x00")) // as release 0.6.0 sends it
	p.Receive(newer, p.report())
	got := p.Roster.Older()
	if !slices.Equal(got, []synod.NodeID{older}) {
		t.Errorf("got the older nodes %v, want only %s", got, older)
	}
	set(older, "Retired")
	got = p.Roster.Older()
	if len(got) > 0 {
		t.Errorf("got the older nodes %v after the retirement, want none", got)
	}
}

func TestAReadReplicaThatRespondsWithoutAReportIsOlder(t *testing.T) {
	older, newer, silent := synod.NodeID(strings.Repeat("1", 64)), synod.NodeID(strings.Repeat("2", 64)), synod.NodeID(strings.Repeat("3", 64))
	primary := &Peers{Roster: core.NewRoster()}
	for _, id := range []synod.NodeID{older, newer, silent} {
		rows := kv.MapWrites{Writes: []kv.Write{{Key: []byte(id), Value: []byte(`{"status":"Trusted"}`)}}}
		_, err := primary.Roster.ApplyNodes(rows)
		if err != nil {
			t.Fatal(err)
		}
		primary.Roster.ApplyReaders(rows)
	}
	replica := &Peers{Config: &config.Config{}}
	replica.Config.Command.Join.Reader = true
	response := &pb.Message{Type: pb.MsgHeartbeatResp.Enum()}
	if replica.needsReport(response) {
		primary.Receive(newer, replica.report())
	}
	primary.noteReader(newer, response)
	primary.noteReader(older, response)
	got := primary.Roster.Older()
	if !slices.Equal(got, []synod.NodeID{older}) {
		t.Errorf("got the older nodes %v, want only %s", got, older)
	}
}
