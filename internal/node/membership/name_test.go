package membership

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tree"
)

// Raft's names have 64 bits, so the host can find a key of its own with the name of an attested node. With
// the service's key, it can introduce that key to a node that does not know the attested one yet. While
// virtual nodes may join, it can also get a row for it, which set_node_data writes again at any time.
func TestOnlyTheOwnerOfARaftNameSpeaksInIt(t *testing.T) {
	const self, name = 1, 0x2222222222222222
	voter, impostor := synod.NodeID(strings.Repeat("2", 64)), synod.NodeID(strings.Repeat("2", 63)+"3")
	check := func(t *testing.T, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	addUnknown := func(p *Peers) { p.Roster.AddUnknownNode(impostor, "127.0.0.1:1", "") }
	for way, tc := range map[string]struct {
		introduce func(*Peers)
		row       string // the impostor's, written after the voter's
	}{
		"unknown node":  {introduce: addUnknown},
		"join response": {introduce: func(p *Peers) { p.Roster.AddPeers(map[synod.NodeID]string{impostor: "127.0.0.1:1"}) }},
		"waiting node":  {addUnknown, `{"status":"Pending"}`},
		"former node":   {addUnknown, `{"status":"Retired","retired_committed":true}`},
	} {
		t.Run(way, func(t *testing.T) {
			responses := make(chan uint64, 3)
			replica, err := consensus.New(consensus.Config{
				ID: self, Machine: apply.New(kv.New(), tree.NewTree(), secrets.NewChain(), 1), Logger: slog.New(slog.DiscardHandler),
				Log: emptyLedger(t), Tick: time.Hour, Send: func(m *pb.Message) { responses <- m.GetTerm() },
			})
			check(t, err)
			check(t, replica.Join(&consensus.Start{Configuration: consensus.Founding(name)}))
			p := &Peers{Roster: core.NewRoster(), Replica: replica}
			heartbeat := func(from synod.NodeID, view uint64) {
				b, err := proto.Marshal(&pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(uint64(name)), To: new(uint64(self)), Term: new(view)})
				check(t, err)
				p.Receive(from, b)
			}
			tc.introduce(p)
			heartbeat(impostor, 3) // it waits in the queue while the node learns of the voter
			_, err = p.Roster.ApplyNodes(kv.MapWrites{Writes: []kv.Write{{Key: []byte(voter), Value: []byte(`{"status":"Trusted"}`)}}})
			check(t, err)
			if tc.row != "" {
				_, err = p.Roster.ApplyNodes(kv.MapWrites{Writes: []kv.Write{{Key: []byte(impostor), Value: []byte(tc.row)}}})
				check(t, err)
			}
			if owner, _ := p.Roster.ByRaftID(name); owner != voter {
				t.Fatalf("the name belongs to %s, want the voter %s", string(owner), string(voter))
			}
			heartbeat(impostor, 4)
			heartbeat(voter, 5)

			ctx, cancel := context.WithCancel(t.Context())
			ended := make(chan error)
			go func() { ended <- replica.Run(ctx) }()
			for view := <-responses; view != 5; view = <-responses {
				t.Errorf("the node responds to the impostor in view %d, want only the voter in view 5", view)
			}
			cancel()
			check(t, <-ended)
		})
	}
}

func emptyLedger(t *testing.T) *ledger.Log {
	t.Helper()
	log, err := ledger.Open(ledger.Config{Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close() })
	return log
}
