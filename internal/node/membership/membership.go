package membership

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Keeper keeps consensus and the table of nodes consistent. Its goroutine is run. The
// replica's goroutine calls the hooks.
type Keeper struct {
	KeeperDeps
	peers        *Peers
	WhileLeading []func(context.Context) // called regularly on the primary

	changed chan struct{} // buffer of one: run has work

	// These fields belong to Run.
	warned  map[string]time.Time // by message
	refused int64                // the last value of Replica.RefusedForState
}

// KeeperDeps has what the Keeper uses of its node. All fields are required.
type KeeperDeps struct {
	Log         core.Logger
	Self        synod.NodeID
	ReadReplica bool
	Life        *core.LifeCycle
	Listeners   *core.Listeners
	Store       *kv.Store
	Replica     *consensus.Replica
	Transact    core.Transact
	Roster      *core.Roster
	RekeyIfDue  func(*kv.Tx) error
}

// NewKeeper returns the part that follows the table of nodes.
func NewKeeper(peers *Peers, deps KeeperDeps) *Keeper {
	return &Keeper{KeeperDeps: deps, peers: peers, changed: make(chan struct{}, 1), warned: map[string]time.Time{}}
}

// RecordChange returns the transaction that records a change of raft's configuration.
func (m *Keeper) RecordChange(change, after []byte) (*apply.Prepared, error) {
	tx := m.Store.Begin()
	row, _, err := tables.GetJSON[tables.RaftConfig](tx, tables.Raft, tables.UnitKey())
	if err == nil {
		row.ConfChange, row.ConfState = change, after
		err = m.recordNames(&row)
	}
	if err == nil && row.AwaitsVoters {
		conf := &pb.ConfState{}
		err = proto.Unmarshal(after, conf)
		row.AwaitsVoters = core.AwaitsVoters(tx, row, len(conf.GetVoters()))
	}
	if err == nil {
		// Use a new transaction. It has read nothing, so it cannot conflict.
		tx.Release()
		tx = m.Store.Begin()
		err = tables.PutJSON(tx, tables.Raft, tables.UnitKey(), row)
	}
	if err != nil {
		tx.Release()
		return nil, err
	}
	return apply.Prepare(tx, [32]byte{}), nil
}

// recordNames records raft's names of all current nodes.
func (m *Keeper) recordNames(row *tables.RaftConfig) error {
	if row.Nodes == nil {
		row.Nodes = map[synod.NodeID]uint64{}
	}
	for _, id := range append(m.Roster.Trusted(), m.Self) {
		name, err := consensus.RaftID(id)
		if err != nil {
			return err
		}
		row.Nodes[id] = name
	}
	return nil
}

// FoundingRow returns the first consensus configuration of a service. It keeps the nodes of the
// service before a recovery: a resumed service has the same key, so nodes that were removed
// must stay known. tx must already have this node's row.
func (m *Keeper) FoundingRow(tx *kv.Tx) (tables.RaftConfig, error) {
	name, err := consensus.RaftID(m.Self)
	if err != nil {
		return tables.RaftConfig{}, err
	}
	before, _, err := tables.GetJSON[tables.RaftConfig](tx, tables.Raft, tables.UnitKey())
	if err != nil {
		return tables.RaftConfig{}, err
	}
	row := tables.RaftConfig{ConfState: consensus.Founding(name), Founder: m.Self, Nodes: before.Nodes}
	row.AwaitsVoters = core.AwaitsVoters(tx, row, 1)
	return row, m.recordNames(&row)
}

// OnNodes handles committed changes of the table of nodes.
func (m *Keeper) OnNodes(id synod.TxID, w kv.MapWrites) {
	removed, err := m.Roster.ApplyNodes(w)
	if err != nil {
		m.Log.Failure("cannot read a change of the node table", id, err)
	}
	for _, gone := range removed {
		m.peers.Links.Forget(gone)
	}
	if m.Roster.Retired(m.Self) {
		m.Listeners.Drain()
	}
	m.Wake()
}

// OnNodeStarts handles committed changes of the positions where logs begin.
func (m *Keeper) OnNodeStarts(id synod.TxID, w kv.MapWrites) {
	if err := m.Roster.ApplyStarts(w); err != nil {
		m.Log.Failure("cannot read the first entries of the nodes' logs", id, err)
	}
}

// OnConfiguration handles committed changes of raft's configuration. A node opens its
// client interfaces when it becomes a voter, a read replica when it becomes a learner.
func (m *Keeper) OnConfiguration(id synod.TxID, w kv.MapWrites) {
	for _, row := range w.Writes {
		var config tables.RaftConfig
		if err := json.Unmarshal(row.Value, &config); err != nil {
			m.Log.Failure("cannot read a change of the consensus configuration", id, err)
			return
		}
		conf := &pb.ConfState{}
		if err := proto.Unmarshal(config.ConfState, conf); err != nil {
			m.Log.Failure("cannot read a change of the consensus configuration", id, err)
			return
		}
		m.Roster.ApplyConfiguration(config, conf)
		m.Roster.SetServed(config.Nodes)
		peers := conf.GetVoters()
		if m.ReadReplica {
			peers = conf.GetLearners()
		}
		if name, err := consensus.RaftID(m.Self); err == nil && slices.Contains(peers, name) {
			m.Life.TakeRole()
		}
	}
	m.Wake()
}

// Wake makes run check for work.
func (m *Keeper) Wake() {
	select {
	case m.changed <- struct{}{}:
	default:
	}
}

// keepEvery is the time between two searches for retirements to complete. This is necessary
// in addition to hooks, because a new leader must continue the work of the previous one.
const keepEvery = 500 * time.Millisecond

// Run keeps this node, once it has its role, connected to the voters, and tells them its memory. On the
// primary it also calls whileLeading, and completes retirements: when a node has left consensus, and this is
// committed, the node table records it.
func (m *Keeper) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(ctxtime.UntilNext(keepEvery)):
		case <-m.changed:
		}
		if m.Life.HasRole() {
			for _, id := range m.Roster.TrustedVoters() {
				m.peers.Links.Connect(id)
			}
		}
		m.shareMemory()
		m.warnOfMemory(ctx)
		if !m.Replica.Role().Leading {
			continue
		}
		for _, f := range m.WhileLeading {
			f(ctx)
		}
		m.Log.WarnIfFailed(ctx, "failed to replace the ledger secret; retrying", m.Transact(m.RekeyIfDue))
		m.Log.WarnIfFailed(ctx, "failed to record that a node has left; retrying", m.completeRetirements())
	}
}

// hasLeft reports whether a node has no vote in a configuration. In a joint one, no node has left yet.
func hasLeft(conf *pb.ConfState, id synod.NodeID) bool {
	name, err := consensus.RaftID(id)
	return err == nil && conf != nil && len(conf.GetVotersOutgoing()) == 0 && !slices.Contains(conf.GetVoters(), name)
}

// newestConfiguration returns raft's configuration after the newest change, which may not be committed yet.
func newestConfiguration(tx *kv.Tx) (*pb.ConfState, error) {
	row, _, err := tables.GetJSON[tables.RaftConfig](tx, tables.Raft, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	conf := &pb.ConfState{}
	return conf, proto.Unmarshal(row.ConfState, conf)
}

func (m *Keeper) completeRetirements() error {
	committed := m.Roster.Voters.Load()
	done := slices.DeleteFunc(m.Roster.Retiring(), func(id synod.NodeID) bool { return !hasLeft(committed, id) })
	if len(done) == 0 {
		return nil
	}
	return m.Transact(func(tx *kv.Tx) error {
		// The leader may have ordered a learner's promotion just before its retirement was committed. That node
		// will vote, so the table must not say that it has left: its host could then add a second voter.
		newest, err := newestConfiguration(tx)
		if err != nil {
			return err
		}
		for _, id := range done {
			if !hasLeft(newest, id) {
				continue
			}
			info, ok, err := tables.GetJSON[tables.NodeInfo](tx, tables.Nodes, []byte(id))
			if err != nil {
				return err
			}
			if !ok || info.Status != tables.NodeRetired || info.RetiredCommitted {
				continue
			}
			info.RetiredCommitted = true
			if err := tables.PutJSON(tx, tables.Nodes, []byte(id), info); err != nil {
				return err
			}
		}
		return nil
	})
}
