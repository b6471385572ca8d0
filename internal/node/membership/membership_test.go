package membership

import (
	"errors"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A seat can be filled again once its node's row says that the node has left. So the row must not say that
// of a learner whose promotion is ordered, but not yet committed.
func TestRetirementWaitsForAnOrderedPromotion(t *testing.T) {
	const primary, name = 1, 0x2222222222222222
	id := []byte(strings.Repeat("2", 64))
	learner := &pb.ConfState{Voters: []uint64{primary}, Learners: []uint64{name}}
	voter := &pb.ConfState{Voters: []uint64{primary, name}}
	leaving := &pb.ConfState{Voters: []uint64{primary}, VotersOutgoing: voter.GetVoters()}
	for what, tc := range map[string]struct {
		committed, newest *pb.ConfState
		hasLeft           bool
	}{
		"a learner":                       {learner, learner, true},
		"a voter":                         {voter, voter, false},
		"its promotion is not committed":  {learner, voter, false},
		"its demotion is not committed":   {voter, learner, false},
		"it votes in the outgoing half":   {leaving, leaving, false},
		"a joint change is not committed": {learner, leaving, false},
	} {
		t.Run(what, func(t *testing.T) {
			store, at := kv.New(), synod.TxID{View: 2}
			transact := func(f func(*kv.Tx) error) error {
				tx := store.Begin()
				defer tx.Release()
				at.SeqNo++
				return errors.Join(f(tx), store.Commit(tx.WriteSet(), at))
			}
			row := []byte(`{"status":"Retired"}`)
			keeper := NewKeeper(nil, KeeperDeps{Roster: core.NewRoster(), Transact: transact})
			keeper.Roster.Voters.Store(tc.committed)
			testkit.Must(keeper.Roster.ApplyNodes(kv.MapWrites{Writes: []kv.Write{{Key: id, Value: row}}}))
			err := transact(func(tx *kv.Tx) error {
				tx.Put(tables.Nodes, id, row)
				return tables.PutJSON(tx, tables.Raft, tables.UnitKey(), tables.RaftConfig{ConfState: testkit.Must(proto.Marshal(tc.newest))})
			})
			if err != nil {
				t.Fatal(err)
			}
			err = keeper.completeRetirements()
			if err != nil {
				t.Fatal(err)
			}
			tx := store.Begin()
			defer tx.Release()
			info, _, err := tables.GetJSON[tables.NodeInfo](tx, tables.Nodes, id)
			if err != nil || info.RetiredCommitted != tc.hasLeft {
				t.Errorf("got retired_committed %t and error %v, want %t", info.RetiredCommitted, err, tc.hasLeft)
			}
		})
	}
}
