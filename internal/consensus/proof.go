package consensus

import (
	"bytes"
	"errors"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"synod"
)

// The link to another node proves only the service key, which former nodes have too. Tags protect
// entries, but not what a message says about them. With a false commit or acknowledgement, two nodes
// could lead in one view, and repeat IVs. So whoever says that an entry is committed or stored proves
// that it knows the ledger secret in use after that entry.

// messageProof is the number of the field that we add to raft's messages.
const messageProof protowire.Number = 1000

// distrustsPeers reports whether this node defends itself against former nodes, as it does on
// confidential hardware. A virtual node does not: its host can read all secrets anyway.
func (r *Replica) distrustsPeers() bool { return r.cfg.CheckProof != nil }

// commitNeedsProof reports whether m carries a leader's commit that this node believes only with a proof.
func (r *Replica) commitNeedsProof(m *pb.Message) bool {
	return r.distrustsPeers() && (m.GetType() == pb.MsgApp || m.GetType() == pb.MsgHeartbeat)
}

// addProof adds the proof for the commit or the acknowledgement in a message. Virtual nodes add it
// too, although they check none: the receiver may run on hardware, while a service moves there.
func (r *Replica) addProof(m *pb.Message) {
	if r.cfg.Prove == nil {
		return
	}
	var first, last uint64
	switch m.GetType() {
	case pb.MsgApp: // the receiver may take its entries in parts
		first, last = min(m.GetCommit(), m.GetIndex()), m.GetIndex()+uint64(len(m.GetEntries()))
	case pb.MsgHeartbeat:
		first, last = m.GetCommit(), m.GetCommit()
	case pb.MsgAppResp:
		first, last = m.GetIndex(), m.GetIndex()
	default:
		return
	}
	proof := r.cfg.Prove(m.GetTo(), synod.SeqNo(first), synod.SeqNo(last))
	m.ProtoReflect().SetUnknown(protowire.AppendBytes(protowire.AppendTag(nil, messageProof, protowire.BytesType), proof))
}

func proofIn(m *pb.Message) []byte {
	field := m.ProtoReflect().GetUnknown()
	number, kind, size := protowire.ConsumeTag(field)
	if size < 0 || number != messageProof || kind != protowire.BytesType {
		return nil
	}
	proof, _ := protowire.ConsumeBytes(field[size:])
	return proof
}

// falseAcknowledgement reports whether a message would count for a commit without a valid proof.
// No proof is valid beyond this log: raft would count it for later entries, whose secret may be a new one.
func (r *Replica) falseAcknowledgement(m *pb.Message) bool {
	at := synod.SeqNo(m.GetIndex())
	return r.distrustsPeers() && m.GetType() == pb.MsgAppResp && !m.GetReject() && at > r.applied.SeqNo &&
		(at > r.last || !r.cfg.CheckProof(m.GetFrom(), at, proofIn(m)))
}

var errFalseOverwrite = errors.New("it replaces entries, but its sender does not show that it knows their ledger secret")

// admitLeader reports whether raft may get a message. It removes a commit that cannot be believed yet,
// which a true leader repeats.
func (r *Replica) admitLeader(m *pb.Message) bool {
	if !r.commitNeedsProof(m) {
		return true
	}
	if r.raft.BasicStatus().Lead != m.GetFrom() || r.firstReplaced(m) != 0 {
		// The checks below read the log, so it must first get the entries that raft has just taken.
		r.ready()
		if r.failed != nil || r.receiving() == nil {
			return false
		}
		switch at := r.firstReplaced(m); {
		case at == 0:
		case !r.cfg.CheckProof(m.GetFrom(), at-1, proofIn(m)):
			// Entries that the service has dropped have valid tags. A former node could put them in place of acknowledged ones.
			r.drop(m, errFalseOverwrite)
			return false
		case r.onDisk > 0:
			// Raft knows a write only by an ID, which a former node can bring back with another entry.
			// Raft would then apply the one from the disk. A true leader repeats its append.
			return false
		}
	}
	commit := synod.SeqNo(m.GetCommit())
	// A heartbeat names only a seqno. Until this node has committed a rekey, a former node can replace
	// the entries that it has acknowledged. The view shows that the entry is still the leader's.
	if m.GetType() == pb.MsgHeartbeat && !r.ordersAt(synod.TxID{View: synod.View(m.GetTerm()), SeqNo: commit}) {
		commit = 0
	}
	// A leader has no proof for entries whose secrets it lacks, as during a recovery. Such a commit counts only
	// where CheckProof needs none.
	if len(proofIn(m)) == 0 {
		if m.GetType() == pb.MsgApp { // raft must commit the very entry that is checked here
			commit = min(commit, synod.SeqNo(m.GetIndex()))
		}
		commit = min(commit, r.last)
		if !r.cfg.CheckProof(m.GetFrom(), commit, nil) {
			commit = 0
		}
	}
	if uint64(commit) != m.GetCommit() {
		m.Commit = new(uint64(commit))
	}
	return true
}

// firstReplaced returns the first entry of this log that an append would replace, or 0.
func (r *Replica) firstReplaced(m *pb.Message) synod.SeqNo {
	for _, e := range m.GetEntries() {
		id := synod.TxID{View: synod.View(e.GetTerm()), SeqNo: synod.SeqNo(e.GetIndex())}
		if id.SeqNo > r.applied.SeqNo && id.SeqNo <= r.last && !r.ordersAt(id) {
			return id.SeqNo
		}
	}
	return 0
}

// reportedCommit is a commit that raft has taken from a message, and that is not applied yet.
type reportedCommit struct {
	from  uint64
	seqno synod.SeqNo
	proof []byte
}

// stepProven is stepIn for a message that may report a commit. Its proof can be checked only after
// its entries are in the log, because one of them may bring the secret.
func (r *Replica) stepProven(m *pb.Message, proof []byte) {
	if !r.commitNeedsProof(m) {
		r.stepIn(m)
		return
	}
	before := r.raft.BasicStatus().GetCommit()
	r.stepIn(m)
	if after := r.raft.BasicStatus().GetCommit(); after > before {
		r.reported = append(r.reported, reportedCommit{m.GetFrom(), synod.SeqNo(after), proof})
	}
}

var errFalseCommit = errors.New("it does not show that it knows the ledger secret of that entry, so it may be a former node: replace this node")

// checkReported ends the replica before it applies a commit without a valid proof. Raft cannot take it back.
func (r *Replica) checkReported() {
	for _, c := range r.reported {
		if r.failed == nil && !r.cfg.CheckProof(c.from, c.seqno, c.proof) {
			r.failed = fmt.Errorf("node %x reports the commit of entry %d: %w", c.from, c.seqno, errFalseCommit)
		}
	}
	r.reported = nil
}

var errFalseElection = errors.New("a former node may have misled this one: replace this node")

// checkElection compares an election that raft has won with the ledger, before the first entry of that view
// is encrypted. Raft has its view and its voters from messages and from a join response, which former nodes
// can send. The log and the tables are those that have brought this node its newest secret.
func (r *Replica) checkElection(view synod.View) error {
	if !r.distrustsPeers() || (r.cfg.Create != nil && !r.created) {
		return nil
	}
	if last := r.lastID(); view <= last.View {
		return fmt.Errorf("the log already has entry %s, so %w", last, errFalseElection)
	}
	recorded, err := r.cfg.Machine.Configuration()
	if err != nil {
		return err
	}
	if r.applied.SeqNo < r.store.origin || !bytes.Equal(recorded, marshal(r.conf)) {
		return fmt.Errorf("the tables after %s do not have the configuration that has elected it (%s), so %w", r.applied, r.conf, errFalseElection)
	}
	return nil
}
