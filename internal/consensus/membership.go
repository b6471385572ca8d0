package consensus

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/confchange"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Membership has the nodes that take part in consensus, by raft name. The value is true for
// a voter and false for a learner. A learner gets all entries, but does not count for
// elections and commits. Read replicas are learners for good; see read_replica.go.
type Membership map[uint64]bool

// caughtUp is the number of entries that a learner may lack to become a voter, even if it is slow.
const caughtUp = 100

// heardLately is the number of heartbeat intervals within which a node must have responded
// to count as available. This is required of learners that become voters, and of the
// remaining nodes when others leave.
const heardLately = 3

// RaftID returns raft's name of a node: the first eight bytes of its ID. A name is never
// used again, because node IDs are hashes of new keys.
func RaftID(id synod.NodeID) (uint64, error) {
	b, err := hex.DecodeString(string(id))
	if err != nil || len(b) != 32 {
		return 0, fmt.Errorf("node ID %q is not 32 bytes in hex", string(id))
	}
	name := binary.BigEndian.Uint64(b)
	// Raft reserves zero and the two highest names.
	if name == 0 || name >= raft.LocalApplyThread {
		return 0, fmt.Errorf("node ID %s begins with bytes reserved by raft", id)
	}
	return name, nil
}

// Founding returns the configuration of a service that has only its first node.
func Founding(id uint64) []byte { return marshal(&pb.ConfState{Voters: []uint64{id}}) }

// change is a configuration change that is in this leader's log, but not applied yet.
//
// A node uses a new configuration only after it has applied the change. So nodes can
// disagree for a time. A node that has the change in its log, but does not know that it is
// committed, still needs votes from the old configuration. If a removed node had a longer
// log than the remaining nodes, it would refuse its vote, and would not ask for votes
// itself. Then no leader could be elected.
//
// Two rules prevent this. First, nothing is ordered after a change until it is applied.
// Second, learners get no entries from a leader until the voters have committed one that
// the leader ordered after its election, and after it applied the newest change
// (Replica.feedFrom). Every node that has this entry knows of the change.
type change struct {
	seqno synod.SeqNo
	entry []byte // the ledger entry; nil if an earlier leader ordered it
}

// reconfigure changes raft's configuration one step toward the requested membership. It
// proposes a change only if raft is sure to accept it: the leader's opening entry and the
// previous change must be applied. Raft replaces a change that it does not accept by an
// empty entry, which would have no ledger entry here.
func (r *Replica) reconfigure() {
	if r.cfg.Wanted == nil || !r.leading || r.signer.reserved || r.failed != nil || r.change != nil || r.applied.SeqNo < r.opened {
		return
	}
	wanted := r.cfg.Wanted()
	if wanted == nil {
		return
	}
	if reached(r.conf, wanted) {
		return
	}
	// A recovery keeps only signed entries. So the present voters must store the signature over users'
	// last writes, before too few remain. Those of earlier views have the signature that opens this one.
	if r.writesWait() && r.byUser.View == r.view && r.byUser.SeqNo > r.cadence.lastSigned {
		return
	}
	if !maps.Equal(wanted, r.wanted) {
		r.wanted, r.wantedAt = maps.Clone(wanted), r.applied.SeqNo
	}
	joint := len(r.conf.GetVotersOutgoing()) > 0
	switch {
	case joint && !slices.Contains(r.conf.GetVoters(), r.cfg.ID):
		stays := func(id uint64) bool { return slices.Contains(r.conf.GetVoters(), id) && r.reaches(id) }
		if to := r.successor(true, stays); to != 0 {
			r.raft.TransferLeader(to)
			return
		}
	case !joint && !wanted[r.cfg.ID]:
		// A leaving leader first hands over. The next leader makes the change.
		if to := r.successor(true, func(id uint64) bool { return wanted[id] && r.reaches(id) }); to != 0 {
			r.raft.TransferLeader(to)
			return
		}
		// No remaining voter is available. So first add the new nodes as voters, and keep
		// the current ones.
		wanted = maps.Clone(wanted)
		for _, id := range r.conf.GetVoters() {
			wanted[id] = true
		}
	}
	next := nextChange(r.conf, wanted, r.isCaughtUp, r.follows(wanted), r.isComing, r.isTold)
	if next == nil && r.starves() {
		next = single(pb.ConfChangeAddNode, r.conf.GetVoters()[0])
	}
	if next != nil {
		r.proposeChange(next)
	}
}

// learning has the last position at which a learner made progress, and the time.
type learning struct {
	match uint64
	since time.Time
}

// comingFor is the number of election timeouts for which the leader waits for a learner
// without progress. It is long enough for a node that was just trusted to ask again and to
// store its first entries.
const comingFor = 2

// watchLearners records on a leader which learners make progress.
func (r *Replica) watchLearners() {
	if !r.leading {
		return
	}
	progress, now := r.progress(), r.cfg.Now()
	for _, id := range slices.Concat(slices.Collect(maps.Keys(r.learns)), slices.Collect(maps.Keys(r.leaves))) {
		if p, ok := progress[id]; !ok || !p.IsLearner {
			delete(r.learns, id)
			delete(r.leaves, id)
		}
	}
	for id, p := range progress {
		if was, ok := r.learns[id]; p.IsLearner && (!ok || p.Match > was.match || was.since.Before(r.led)) {
			r.learns[id] = learning{p.Match, now}
		}
	}
}

// isComing reports whether a learner is likely to catch up soon.
func (r *Replica) isComing(id uint64) bool {
	l, ok := r.learns[id]
	return !ok || r.cfg.Now().Sub(l.since) <= comingFor*r.cfg.ElectionTimeout
}

// isTold reports whether a learner that will be removed has the entries about its removal.
// The entry that removes it from the configuration also tells it that these entries are
// committed. After that the learner gets no more entries. Without them, it would report
// forever that it is about to leave. The leader does not wait for a learner without
// progress.
func (r *Replica) isTold(id uint64) bool {
	at, ok := r.leaves[id]
	if !ok {
		at = r.applied.SeqNo
		r.leaves[id] = at
	}
	return r.progress()[id].Match >= uint64(at) || !r.isComing(id)
}

// starves reports whether learners wait for an entry that no transaction will provide. This
// happens if a new leader had an unapplied change in its log and has signed everything
// since. A change without effect then provides the entry.
func (r *Replica) starves() bool {
	return r.feedFrom > r.last && r.last == r.cadence.lastSigned && r.applied.SeqNo == r.last &&
		slices.ContainsFunc(r.conf.GetLearners(), func(id uint64) bool { return !r.isReadReplica(id) })
}

// reached reports whether a configuration has the requested membership. This is nearly
// always the case.
func reached(conf *pb.ConfState, wanted Membership) bool {
	if len(conf.GetVotersOutgoing()) > 0 || len(conf.GetVoters())+len(conf.GetLearners()) != len(wanted) {
		return false
	}
	for _, id := range conf.GetVoters() {
		if !wanted[id] {
			return false
		}
	}
	for _, id := range conf.GetLearners() {
		if votes, listed := wanted[id]; votes || !listed {
			return false
		}
	}
	return true
}

// progress returns raft's knowledge of each node. It omits the messages in flight, because
// raft would copy them for each call.
func (r *Replica) progress() map[uint64]tracker.Progress {
	all := map[uint64]tracker.Progress{}
	r.raft.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) { all[id] = p })
	return all
}

// follows returns a function that reports whether a node is available and has all entries
// before the log of every requested voter. Then each of these voters can lead the node
// after others have left.
func (r *Replica) follows(wanted Membership) func(uint64) bool {
	begin := synod.SeqNo(0)
	for id, votes := range wanted {
		if votes && r.cfg.Begins != nil {
			begin = max(begin, r.cfg.Begins(id))
		}
	}
	// A node that has just stopped still counts as available, but lacks entries that were
	// committed before the change was requested.
	begin = max(begin, r.wantedAt)
	progress := r.progress()
	return func(id uint64) bool {
		return r.available(id) && r.stalledFor(id) == 0 && progress[id].Match >= uint64(begin)
	}
}

// available reports whether a node has responded recently. It is always true for this node.
func (r *Replica) available(id uint64) bool {
	return id == r.cfg.ID || r.cfg.Now().Sub(r.heard[id]) <= heardLately*r.cfg.MessageTimeout
}

// isCaughtUp reports whether a learner can become a voter. It must be available and take
// entries, and keep up or lack only a few. It must also have the newest configuration change. So a
// voter has the entry that made it a member, and every snapshot that it may need later
// includes this membership. RecentActive alone is not enough, because raft sets it for each
// new node, for one election timeout.
func (r *Replica) isCaughtUp(id uint64) bool {
	if !r.available(id) || r.stalledFor(id) > 0 {
		return false
	}
	if r.cfg.QuotaOf != nil && !r.Quota().Admits(r.cfg.QuotaOf(id), r.cfg.Machine.Store().Size().State) {
		return false // it may be killed at any time, and the quorum would have counted on it
	}
	p, ok := r.progress()[id]
	near := r.keepsUp(id) || p.Match+caughtUp >= uint64(r.last)
	return ok && p.RecentActive && p.Match > 0 && p.State == tracker.StateReplicate && near && p.Match+1 >= uint64(r.feedFrom)
}

// nextChange returns the next change from a configuration to the requested one, or nil if
// there is none. The order is: leave a joint configuration; add a new node as learner;
// exchange all voters at once, when the new ones have the log; remove learners that have
// left, when they know it.
//
// No node leaves if the remaining nodes would have no available majority. While new nodes
// are still catching up, no node leaves if the service could then survive fewer failures
// than now. So an exchange of nodes does not reduce the fault tolerance at any time
// (docs/internals/decisions/004-membership.md).
func nextChange(conf *pb.ConfState, wanted Membership, ready, available, coming, told func(uint64) bool) *pb.ConfChangeV2 {
	if len(conf.GetVotersOutgoing()) > 0 {
		return &pb.ConfChangeV2{}
	}
	var promote, demote []uint64
	awaited := false
	for _, id := range sortedNames(wanted) {
		voter, learner := slices.Contains(conf.GetVoters(), id), slices.Contains(conf.GetLearners(), id)
		switch {
		case !voter && !learner:
			return single(pb.ConfChangeAddLearnerNode, id)
		case learner && wanted[id] && ready(id):
			promote = append(promote, id)
		case learner && wanted[id]:
			awaited = awaited || coming(id)
		}
	}
	remain := slices.Clone(promote)
	for _, id := range conf.GetVoters() {
		if wanted[id] {
			remain = append(remain, id)
		} else {
			demote = append(demote, id)
		}
	}
	if s := spare(remain, available); s < 0 || awaited && s < spare(conf.GetVoters(), available) {
		demote = nil
	}
	if cc := exchange(promote, demote); cc != nil {
		return cc
	}
	for _, id := range conf.GetLearners() {
		if _, listed := wanted[id]; !listed && told(id) {
			return single(pb.ConfChangeRemoveNode, id)
		}
	}
	return nil
}

// spare returns how many of the available voters can fail without the loss of the majority.
// It is negative if there is no majority now.
func spare(voters []uint64, available func(uint64) bool) int {
	there := 0
	for _, id := range voters {
		if available(id) {
			there++
		}
	}
	return there - len(voters)/2 - 1
}

func single(t pb.ConfChangeType, id uint64) *pb.ConfChangeV2 {
	return &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{{Type: t.Enum(), NodeId: new(id)}}}
}

func exchange(promote, demote []uint64) *pb.ConfChangeV2 {
	cc := &pb.ConfChangeV2{}
	for _, id := range promote {
		cc.Changes = append(cc.Changes, single(pb.ConfChangeAddNode, id).GetChanges()...)
	}
	for _, id := range demote {
		cc.Changes = append(cc.Changes, single(pb.ConfChangeAddLearnerNode, id).GetChanges()...)
	}
	switch len(cc.GetChanges()) {
	case 0:
		return nil
	case 1:
	default:
		// The transition is explicit, because raft must never append the entry that ends it
		// by itself.
		cc.Transition = pb.ConfChangeTransitionJointExplicit.Enum()
	}
	return cc
}

func sortedNames(m Membership) []uint64 {
	names := make([]uint64, 0, len(m))
	for id := range m {
		names = append(names, id)
	}
	slices.Sort(names)
	return names
}

// proposeChange adds a change to the log. Raft must be able to read the change when it
// accepts it. The bytes of the ledger entry replace it before it is written or sent.
func (r *Replica) proposeChange(cc *pb.ConfChangeV2) {
	if r.handsOver() {
		return
	}
	if err := r.orderChange(cc); err != nil {
		r.cfg.Logger.LogAttrs(context.Background(), levelFail, "no change of the configuration", attrErr(err))
	}
}

func (r *Replica) orderChange(cc *pb.ConfChangeV2) error {
	after, err := configurationAfter(r.conf, cc)
	if err != nil {
		return err
	}
	p, err := r.cfg.RecordChange(marshal(cc), marshal(after))
	if err != nil {
		return err
	}
	defer p.Release()
	id := synod.TxID{View: r.view, SeqNo: r.last + 1}
	entry, err := r.cfg.Machine.Order(p, id)
	if err != nil {
		return err
	}
	r.logged(id, p.WriteSet(), p.Size())
	r.change = &change{seqno: id.SeqNo, entry: entry}
	r.propose([]*pb.Entry{{Type: pb.EntryConfChangeV2.Enum(), Data: marshal(cc)}})
	r.ordered.Store(uint64(r.last))
	r.cadence.ordered()
	r.cfg.Logger.LogAttrs(context.Background(), levelInfo, "Changing the configuration", attrTx(id), slog.String("after", after.String()))
	return nil
}

// configurationAfter returns the configuration that raft will have after it applies the
// change.
func configurationAfter(conf *pb.ConfState, cc *pb.ConfChangeV2) (*pb.ConfState, error) {
	changer := confchange.Changer{Tracker: tracker.MakeProgressTracker(1, 0), LastIndex: 1}
	cfg, progress, err := confchange.Restore(changer, conf)
	if err != nil {
		return nil, err
	}
	changer.Tracker.Config, changer.Tracker.Progress = cfg, progress
	if cc.LeaveJoint() {
		cfg, progress, err = changer.LeaveJoint()
	} else if autoLeave, joint := cc.EnterJoint(); joint {
		cfg, progress, err = changer.EnterJoint(autoLeave, cc.GetChanges()...)
	} else {
		cfg, progress, err = changer.Simple(cc.GetChanges()...)
	}
	if err != nil {
		return nil, err
	}
	changer.Tracker.Config, changer.Tracker.Progress = cfg, progress
	return changer.Tracker.ConfState(), nil
}

// applyChange reports to raft that a change is committed.
func (r *Replica) applyChange(e *pb.Entry) {
	row := configurationRow(r.tail, synod.SeqNo(e.GetIndex()))
	cc := &pb.ConfChangeV2{}
	if err := proto.Unmarshal(row.ConfChange, cc); err != nil {
		panic(fmt.Sprintf("consensus: change of the configuration at %d: %s", e.GetIndex(), err))
	}
	r.conf = r.raft.ApplyConfChange(cc)
	if want := string(row.ConfState); string(marshal(r.conf)) != want {
		panic(fmt.Sprintf("consensus: the configuration after %d is %s, but the entry records another one", e.GetIndex(), r.conf))
	}
	if r.change != nil && r.change.seqno <= synod.SeqNo(e.GetIndex()) {
		r.change = nil
	}
	r.feedFrom = r.last + 1
	r.publish()
}

// errCommitWithheld is the error of a node that has won an election in an outdated configuration.
var errCommitWithheld = errors.New("another node has sent the entries after a change of the configuration, " +
	"but not its commit, so removed nodes may have elected this one: replace this node")

// inherit finds the newest change in the log that is not applied, for a new leader.
//
// Only the signatures that open views can follow such a change. A leader orders anything else after
// it has applied the change, and sends the commit along. A former node can withhold that commit, and
// elect this node in the view of the true leader. Both would use the newest secret with the same IVs.
func (r *Replica) inherit() error {
	r.change = nil
	for _, l := range r.tail {
		if r.change != nil && !slices.ContainsFunc(r.sigs, func(s pendingSignature) bool { return s.TxID == l.id }) {
			return errCommitWithheld
		}
		if l.id.SeqNo >= r.store.origin && slices.ContainsFunc(l.ws.Maps, func(m kv.MapWrites) bool { return m.Name == tables.Raft }) {
			r.change = &change{seqno: l.id.SeqNo}
		}
	}
	return nil
}

// feeds reports whether a message of raft may be sent. Learners get entries only when the
// voters have committed enough; see change. Read replicas need not wait: no node needs their vote,
// in any configuration.
func (r *Replica) feeds(m *pb.Message) bool {
	return !r.leading || m.GetType() != pb.MsgApp || len(m.GetEntries()) == 0 || r.applied.SeqNo >= r.feedFrom ||
		!slices.Contains(r.conf.GetLearners(), m.GetTo()) || r.isReadReplica(m.GetTo())
}

// configurationRow returns the row about a configuration change that an entry of the tail
// writes.
func configurationRow(tail []logged, seqno synod.SeqNo) tables.RaftConfig {
	var row tables.RaftConfig
	for _, l := range tail {
		if l.id.SeqNo != seqno {
			continue
		}
		for _, m := range l.ws.Maps {
			if m.Name == tables.Raft && len(m.Writes) == 1 {
				readRow(m.Writes[0], &row)
			}
		}
	}
	return row
}

func readRow(w kv.Write, row *tables.RaftConfig) {
	if err := json.Unmarshal(w.Value, row); err != nil {
		panic("consensus: row of the configuration: " + err.Error())
	}
}

func marshal(m proto.Message) []byte {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic("consensus: encode: " + err.Error()) // no required field is missing
	}
	return b
}
