package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"synod"
)

// State is a state of the service that was fetched from another node and verified. It is
// for a replica that cannot get the entries before it.
type State struct {
	// Start defines where the log continues. After is a committed signature.
	Start
	// Install loads the state into the machine (Machine.InstallSnapshot). The replica's goroutine
	// calls it once, at the last step.
	Install func()
	// Check, if set, is called on that goroutine just before. An error drops the state.
	Check func() error

	conf *pb.ConfState
	done chan error // buffer of one
}

// ErrNotNeeded is returned for a state that is not newer than the replica's own log.
var ErrNotNeeded = errors.New("the replica already has these entries")

// InstallSnapshot resumes the replica from a loaded state, and drops the entries of its log.
// Entries that the state does not cover were never committed. It waits until this is done.
// The errors are ErrNotNeeded, ErrStopped, Check's and ctx's; after ctx's error the state may still
// be installed later.
func (r *Replica) InstallSnapshot(ctx context.Context, s *State) error {
	if err := s.read(); err != nil {
		return err
	}
	if err := r.Do(ctx, func() { r.arrived = s }); err != nil {
		return err
	}
	select {
	case err := <-s.done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-r.done:
		return ErrStopped
	}
}

func (s *State) read() error {
	s.conf, s.done = &pb.ConfState{}, make(chan error, 1)
	if err := proto.Unmarshal(s.Configuration, s.conf); err != nil || len(s.conf.GetVoters()) == 0 {
		return fmt.Errorf("cannot read the configuration after %s: %w", s.After, err)
	}
	return nil
}

// offered handles the offer of a snapshot. If this node already has the entries, raft gets
// the offer and reports this to the leader. Otherwise the node first fetches and verifies
// the state.
func (r *Replica) offered(m *pb.Message) {
	at := m.GetSnapshot().GetMetadata()
	switch {
	case m.GetTerm() < r.raft.BasicStatus().GetTerm():
	case at.GetIndex() <= uint64(r.applied.SeqNo):
		m.Snapshot = &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(at.GetIndex()), Term: new(at.GetTerm())}}
		r.stepIn(m)
	case r.cfg.Fetch != nil && r.arrived == nil:
		r.cfg.Fetch(m.GetFrom())
	}
}

// installFetched passes a fetched state to raft, as if the leader had sent a snapshot. Before
// that, a leader that has this state must be known, and the disk must have written all
// earlier entries.
func (r *Replica) installFetched() {
	s, now := r.arrived, r.raft.BasicStatus()
	if s == nil || r.onDisk > 0 || r.failed != nil || now.Lead == raft.None || now.GetTerm() < uint64(s.After.View) {
		return
	}
	if s.Check != nil {
		if err := s.Check(); err != nil {
			r.arrived = nil
			s.done <- err
			return
		}
	}
	if now.Lead != r.cfg.ID && s.After.SeqNo > r.applied.SeqNo {
		meta := &pb.SnapshotMetadata{Index: new(uint64(s.After.SeqNo)), Term: new(uint64(s.After.View)), ConfState: s.conf}
		if err := r.raft.Step(&pb.Message{
			Type: pb.MsgSnap.Enum(), From: new(now.Lead), To: new(r.cfg.ID), Term: new(now.GetTerm()), Snapshot: &pb.Snapshot{Metadata: meta},
		}); err != nil {
			panic(fmt.Sprintf("consensus: raft refused a snapshot: %s", err))
		}
		r.ready() // calls restore
	}
	if r.arrived == s {
		r.arrived = nil
		s.done <- ErrNotNeeded
	}
}

// restore replaces the state of this replica by the fetched one. Raft has already dropped
// its log. There is nothing to write to the disk.
func (r *Replica) restore(m *pb.Message) {
	s := r.arrived
	if s == nil || m.GetSnapshot().GetMetadata().GetIndex() != uint64(s.After.SeqNo) || len(m.GetEntries()) > 0 {
		panic("consensus: raft restored a snapshot that this node did not provide")
	}
	at := s.After
	committed := r.Committed().SeqNo
	if err := errors.Join(r.cfg.Log.Commit(committed), r.cfg.Log.Skip(at.SeqNo, committed)); err != nil {
		r.failed = fmt.Errorf("resume from the snapshot at %s: %w", at, err)
		return
	}
	s.Origin = r.store.origin
	s.Install()
	r.conf, r.last, r.applied = s.conf, at.SeqNo, at
	r.tail, r.sigs, r.change = r.tail[:0], r.sigs[:0], nil
	r.settled = r.pending
	r.cadence.signedAt(at.SeqNo)
	r.signed.skip(committed, at.SeqNo)
	r.store.start(s.conf, &s.Start, false)
	r.damage.Store(nil) // the log now begins after it
	r.ordered.Store(uint64(r.last))
	r.arrived = nil
	r.commitTo(at)
	r.publish()
	r.cfg.Logger.LogAttrs(context.Background(), levelInfo, "resumed from a snapshot", attrTx(at), slog.String("configuration", s.conf.String()))
	s.done <- nil
	r.deliver(m.GetResponses())
}

// commitTo publishes a new commit.
func (r *Replica) commitTo(at synod.TxID) {
	r.committed.Store(&at)
	r.moved.notify()
	waited := r.waiters.count.Load()
	if woken := int64(r.waiters.committed(at.SeqNo)); woken > 0 {
		r.cadence.commits.woke(waited, waited-woken)
	}
}
