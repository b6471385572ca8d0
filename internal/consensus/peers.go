package consensus

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// ErrNoPrimary means that no leader is known.
var ErrNoPrimary = errors.New("no primary is known")

// Receive accepts a message from another node. It never waits for the replica. If the queue is full it
// drops the message, and raft sends it again. The replica owns the message from then on.
func (r *Replica) Receive(m *pb.Message) { r.ReceiveIf(m, nil) }

// ReceiveIf is Receive for a message that is dropped unless its sender is genuine. The replica's goroutine
// asks when the message has its turn, because earlier ones may bring the entries that tell.
func (r *Replica) ReceiveIf(m *pb.Message, genuine func() bool) {
	if !r.joined.Load() {
		return
	}
	r.reportQueued(m)
	a := r.openAhead(m)
	a.genuine = genuine
	select {
	case r.inbox <- a:
	default:
	}
}

// Unreachable reports that messages to a node were lost. It never blocks.
func (r *Replica) Unreachable(name uint64) {
	r.Receive(&pb.Message{Type: pb.MsgUnreachable.Enum(), From: new(name), To: new(r.cfg.ID)})
}

// Limits of stepAll.
const (
	// stepMax is the maximum number of messages that raft gets before its requests are
	// handled.
	stepMax = 64
	// stepEntriesMax is the number of entries after which no further message is added. So
	// the disk can write the first entries while the next ones are checked.
	stepEntriesMax = 512
)

// stepAll passes a message and the messages behind it in the queue to raft, so that their
// entries are stored, sent and acknowledged together. It stops after a message that can change
// the leader, because its consequences must be handled first.
func (r *Replica) stepAll(a arrival) {
	entries := 0
	for n := 1; ; n++ {
		m := a.message
		r.step(a)
		switch m.GetType() {
		case pb.MsgApp, pb.MsgAppResp, pb.MsgHeartbeat, pb.MsgHeartbeatResp:
		default:
			return
		}
		if entries += len(m.GetEntries()); entries > stepEntriesMax || n == stepMax || r.receiving() == nil || r.failed != nil {
			return
		}
		select {
		case a = <-r.inbox:
		default:
			return
		}
	}
}

// step passes a message of another node to raft, if other nodes may send messages of this
// type. Every entry must have bytes, because raft's own empty entries never leave a node.
func (r *Replica) step(a arrival) {
	m := a.message
	switch m.GetType() {
	case pb.MsgUnreachable:
		r.raft.ReportUnreachable(m.GetFrom())
		return
	case pb.MsgApp, pb.MsgAppResp, pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVote, pb.MsgPreVoteResp,
		pb.MsgHeartbeat, pb.MsgHeartbeatResp, pb.MsgReadIndex, pb.MsgReadIndexResp, pb.MsgTimeoutNow, pb.MsgSnap:
	default:
		return
	}
	if m.GetTo() != r.cfg.ID || m.GetFrom() == r.cfg.ID || m.GetFrom() == 0 {
		return
	}
	if a.genuine != nil && !a.genuine() {
		return
	}
	// Raft checks no message without a view. A candidate would follow its sender into view 0, and
	// could then vote a second time in its own view. Only requests for reads have none.
	if (m.GetTerm() == 0) != (m.GetType() == pb.MsgReadIndex) {
		return
	}
	if m.GetType() == pb.MsgApp && r.departing.Load() || r.farView(m) || r.falseAcknowledgement(m) {
		return
	}
	r.noteMessage(m)
	if reportsTransfer(m) {
		return
	}
	if m.GetType() == pb.MsgSnap {
		r.offered(m)
		return
	}
	if m.GetType() == pb.MsgTimeoutNow && !r.leading {
		r.asked = r.heard[m.GetFrom()]
	}
	if r.leading && isNudge(m) && m.GetTerm() == uint64(r.view) {
		return
	}
	if m.GetType() == pb.MsgApp && !wellFormed(m) || !r.admitLeader(m) {
		return
	}
	if a.opened != nil {
		r.stepEntries(a)
		return
	}
	r.stepProven(m, proofIn(m))
}

// wellFormed reports whether a leader can have sent the entries of an append. Raft does not check that.
// It would cut its log at an entry that is out of order. And with an entry of a later view than the
// message's, this node could be elected in that view, by voters that have joined since it began.
func wellFormed(m *pb.Message) bool {
	next := m.GetIndex()
	for _, e := range m.GetEntries() {
		if next++; len(e.GetData()) == 0 || e.GetIndex() != next || e.GetTerm() > m.GetTerm() {
			return false
		}
	}
	return true
}

func (r *Replica) stepIn(m *pb.Message) {
	if err := r.raft.Step(m); err != nil && !errors.Is(err, raft.ErrStepPeerNotFound) && !errors.Is(err, raft.ErrProposalDropped) {
		r.cfg.Logger.LogAttrs(context.Background(), levelFail, "raft refused a message", attrErr(err))
	}
}

// isNudge reports whether a message only tells the sender of an old view that there is a
// newer one. A leader of the newer view must not process it. Raft would treat it as the
// response of a node with an empty log, and send all entries again from the first one. A log
// that begins after a snapshot does not have them.
func isNudge(m *pb.Message) bool {
	return m.GetType() == pb.MsgAppResp && m.GetIndex() == 0 && !m.GetReject()
}

// checkKind makes sure that an entry has the type of a configuration change exactly if it
// writes the row of the configuration.
func (s *store) checkKind(e *pb.Entry, parsed *ledger.Entry) error {
	if parsed != nil && s.kindOf(parsed) != e.GetType() {
		return fmt.Errorf("entry %s was sent with the wrong type %s", parsed.TxID, e.GetType())
	}
	return nil
}

// kindOf returns raft's type of an entry. Configuration changes of earlier services do not
// count.
func (s *store) kindOf(e *ledger.Entry) pb.EntryType {
	if e.TxID.SeqNo >= s.origin && kv.DomainStartsWith(e.PublicMaps, tables.Raft) {
		return pb.EntryConfChangeV2
	}
	return pb.EntryNormal
}

// verify passes a signature of another node to the verifying worker. It replaces an older
// one that still waits, because the newer one covers it.
func (r *Replica) verify(sig *tree.Signature) {
	if r.cfg.Verify == nil {
		return
	}
	select {
	case <-r.toVerify:
	default:
	}
	r.toVerify <- sig
}

// runVerifier is the verifying worker. It pauses after each signature, to use only its
// share of a core. Then it verifies the newest signature that has arrived, which covers the
// earlier ones.
func (r *Replica) runVerifier(ctx context.Context) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for sig := range r.toVerify {
		start := threadTime()
		if err := r.cfg.Verify(sig); err != nil {
			select {
			case r.refused <- fmt.Errorf("the signature at %s: %w", sig.TxID, err):
			default:
			}
		}
		_ = ctxtime.Sleep(ctx, (verifyingShare-1)*(threadTime()-start))
	}
}

// Transfer asks the leader to hand over to the voter with the longest log. The leader does
// so only if the recently active voters, without itself, are a majority.
func (r *Replica) Transfer() {
	select {
	case r.transfers <- struct{}{}:
	default:
	}
}

// Leave is Transfer for a replica that is about to stop. It accepts no more entries, so its
// ledger ends with its own view. Otherwise it would, by chance, end with the successor's first
// signature. CCF's tests cannot handle a recovery from such a ledger.
func (r *Replica) Leave() {
	r.departing.Store(true)
	r.Transfer()
}

func (r *Replica) transfer() {
	if to := r.successor(false, func(uint64) bool { return true }); to != 0 {
		r.raft.TransferLeader(to)
	}
}

// successor returns the active voter with the longest log for which allowed is true. It
// returns 0 if there is none, or if the active voters are not a majority. This leader must
// be able to send the successor all missing entries. In a joint configuration, leaving
// voters can lead too. With stays, this node counts as an active voter.
func (r *Replica) successor(stays bool, allowed func(uint64) bool) uint64 {
	if !r.leading {
		return 0
	}
	active := 0
	if stays {
		active++
	}
	best, match := uint64(0), uint64(0)
	progress := r.progress()
	voters := r.conf.GetVoters()
	for i, id := range slices.Concat(voters, r.conf.GetVotersOutgoing()) {
		p, ok := progress[id]
		if id == r.cfg.ID || !ok || !p.RecentActive {
			continue
		}
		if i < len(voters) {
			active++
		}
		// Raft hands over when the successor has the whole log. A node that lacks entries
		// before this log can never get there, and helpLagging does not help it during the
		// attempt. Nor can a stalled node, and each attempt stops all writes.
		behind := p.Next < uint64(r.store.first) || r.stalledFor(id) > 0
		if !behind && allowed(id) && (best == 0 || p.Match > match) {
			best, match = id, p.Match
		}
	}
	if active <= len(voters)/2 {
		return 0
	}
	return best
}

// read is a linearizable read that waits for the position that it must see.
type read struct {
	key   uint64 // of the first request to the leader that covers it
	index chan uint64
	err   chan error
}

// ReadIndex returns a position for a linearizable read. A state at or after this position
// includes every write that was committed before the call. A majority confirms this. The
// position is a committed signature. The errors are ErrNoPrimary, ErrStopped and ctx's.
func (r *Replica) ReadIndex(ctx context.Context) (synod.SeqNo, error) {
	if !r.joined.Load() {
		return 0, ErrNoPrimary
	}
	q := &read{index: make(chan uint64, 1), err: make(chan error, 1)}
	select {
	case r.reads <- q:
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-r.done:
		return 0, ErrStopped
	}
	var index uint64
	select {
	case index = <-q.index:
	case err := <-q.err:
		return 0, err
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-r.done:
		return 0, ErrStopped
	}
	x := newWaiter()
	if r.waiters.add(&x, synod.TxID{SeqNo: synod.SeqNo(index)}) {
		r.poke()
		select {
		case <-x.done:
		case <-ctx.Done():
			r.waiters.remove(&x)
			return 0, ctx.Err()
		}
	}
	if seqno := r.Committed().SeqNo; uint64(seqno) >= index {
		return seqno, nil
	}
	return 0, ErrStopped
}

// startRead starts a read, and all others that wait. They share one request, which costs a round of heartbeats.
func (r *Replica) startRead(first *read) {
	started := []*read{first}
	for range len(r.reads) {
		started = append(started, <-r.reads)
	}
	if r.Role().Leader == 0 {
		for _, q := range started {
			q.err <- ErrNoPrimary
		}
		return
	}
	r.askIndex()
	for _, q := range started {
		r.forgetReads()
		q.key = r.readKey
		r.waitingReads = append(r.waitingReads, q)
	}
}

// askIndex asks the leader for the position that all waiting reads must see.
func (r *Replica) askIndex() {
	r.readKey++
	r.readAsked = r.cfg.Now()
	r.raft.ReadIndex(binary.BigEndian.AppendUint64(nil, r.readKey))
}

// askIndexAgain repeats the request for reads without a response. The request or the response
// may be lost, or the leader may have changed.
func (r *Replica) askIndexAgain() {
	if len(r.waitingReads) > 0 && r.Role().Leader != 0 && r.cfg.Now().Sub(r.readAsked) >= readAgain*r.cfg.MessageTimeout {
		r.askIndex()
	}
}

// forgetReads limits the number of reads that wait for a response. The oldest half gets the
// error ErrNoPrimary.
func (r *Replica) forgetReads() {
	if len(r.waitingReads) >= readsMax {
		r.dropReads(readsMax/2, ErrNoPrimary)
	}
}

// readConfirmed completes all reads that began before a request was sent. The position of a
// later request covers them too.
func (r *Replica) readConfirmed(s raft.ReadState) {
	if len(s.RequestCtx) != 8 {
		return
	}
	key := binary.BigEndian.Uint64(s.RequestCtx)
	n := 0
	for ; n < len(r.waitingReads) && r.waitingReads[n].key <= key; n++ {
		r.waitingReads[n].index <- s.Index
	}
	r.waitingReads = slices.Delete(r.waitingReads, 0, n)
}

// dropReads returns an error to the oldest n reads.
func (r *Replica) dropReads(n int, err error) {
	for _, q := range r.waitingReads[:n] {
		q.err <- err
	}
	r.waitingReads = slices.Delete(r.waitingReads, 0, n)
}

// Status has a replica's knowledge of the other nodes, as of its last tick.
type Status struct {
	Configuration *pb.ConfState
	Peers         map[uint64]Peer // only on a leader; otherwise nil
	// HandedTo is the time at which the previous leader handed over to this one, or zero if
	// there was an ordinary election.
	HandedTo time.Time
}

// Peer has a leader's knowledge of one node.
type Peer struct {
	Match  synod.SeqNo // last entry that the node certainly has on disk
	Active bool        // a message arrived within an election timeout
	// Heard is the time of the last message, but not before this replica became leader.
	Heard time.Time
	// Stalled is for how long the node has stored none of the entries that it lacks. It is 0 up to an election timeout.
	Stalled time.Duration
}

// Peers returns this replica's knowledge of the other nodes.
func (r *Replica) Peers() *Status { return r.peers.Load() }

// publish updates the result of Peers.
func (r *Replica) publish() {
	s := &Status{Configuration: r.conf}
	if r.leading {
		s.Peers = map[uint64]Peer{}
		if !r.asked.IsZero() && r.led.Sub(r.asked) <= r.cfg.ElectionTimeout {
			s.HandedTo = r.led
		}
		for id, p := range r.progress() {
			heard := r.heard[id]
			if heard.Before(r.led) {
				heard = r.led
			}
			s.Peers[id] = Peer{Match: synod.SeqNo(p.Match), Active: p.RecentActive || id == r.cfg.ID, Heard: heard, Stalled: r.stalledFor(id)}
		}
	}
	r.peers.Store(s)
}
