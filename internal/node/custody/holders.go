package custody

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// GetsSecrets reports whether a rekey is for this node.
func GetsSecrets(node *tables.NodeInfo) bool {
	return node.Status == tables.NodeTrusted || node.Status == tables.NodeRetired && !node.RetiredCommitted
}

// holders tells which nodes need the current ledger secret in a state. A retired node needs it until
// raft drops it: it must read that its retirement is committed.
type holders struct {
	tx     *kv.Tx
	served map[synod.NodeID]uint64 // all nodes that were ever in consensus, with their raft IDs
	raft   []uint64
}

func holdersOf(tx *kv.Tx) holders {
	row, _, _ := tables.GetJSON[tables.RaftConfig](tx, tables.Raft, tables.UnitKey()) // only nodes write it
	conf := &pb.ConfState{}
	_ = proto.Unmarshal(row.ConfState, conf)
	return holders{tx, row.Nodes, slices.Concat(conf.GetVoters(), conf.GetVotersOutgoing(), conf.GetLearners(), conf.GetLearnersNext())}
}

func (h holders) has(id synod.NodeID) bool {
	if name, ok := h.served[id]; ok && slices.Contains(h.raft, name) {
		return true
	}
	node, _, err := tables.GetJSON[tables.NodeInfo](h.tx, tables.Nodes, []byte(id))
	return err == nil && GetsSecrets(&node)
}

// RekeysAfter reports whether the rekey that follows a node's retirement is still to come. The host can
// hold it back by the primary's timeouts and clock, so the retirement must not look complete before.
func (g *Gate) RekeysAfter(tx *kv.Tx, id synod.NodeID) bool {
	return g.OnHardware() && (holdersOf(tx).has(id) || rekeyFollows(tx))
}

// anyLeaves reports whether a node needs the secret before a transaction, but not after it.
func anyLeaves(before, after *kv.Tx, ws *kv.WriteSet) bool {
	was, is := holdersOf(before), holdersOf(after)
	leaves := func(id []byte) bool { return was.has(synod.NodeID(id)) && !is.has(synod.NodeID(id)) }
	for id, name := range was.served {
		if slices.Contains(was.raft, name) && leaves([]byte(id)) {
			return true
		}
	}
	return slices.ContainsFunc(ws.Maps, func(m kv.MapWrites) bool {
		return m.Name == tables.Nodes &&
			(slices.ContainsFunc(m.Removes, leaves) || slices.ContainsFunc(m.Writes, func(w kv.Write) bool { return leaves(w.Key) }))
	})
}
