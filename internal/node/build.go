package node

import (
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/store/kv"
	"synod/internal/store/tree"
)

// build makes the store, the replica, the parts and the front end. Each needs those before it.
func (n *Node) build(in inputs) error {
	if err := n.startEngine(); err != nil {
		return err
	}
	n.buildStore()
	n.life = core.NewLifeCycle(core.LifeCycleDeps{
		Log:           n.log,
		ID:            n.id,
		Authenticated: n.gate.Authenticated,
		AwaitsRekey:   n.gate.AwaitsRekey,
		Hide:          n.machine.Hide,
		BeginRecovery: n.ledger.BeginRecovery,
	})
	switch n.cfg.Command.Type {
	case config.CommandStart:
		if err := n.gate.Found(1); err != nil {
			return err
		}
		n.origin.Store(1)
	case config.CommandRecover:
		n.life.HidePrivate()
	}
	var err error
	n.replica, err = n.newReplica()
	if err != nil {
		return err
	}
	n.transact = core.NewTransact(n.store, n.replica)
	n.locator = core.NewLocator(n.id.Node, n.replica.Role, n.roster)
	n.makeParts(in)
	n.installHooks()
	return n.buildFrontend()
}

// buildStore makes the empty store and Merkle tree, and the machine that applies entries to them.
func (n *Node) buildStore() {
	n.store = kv.New()
	n.tree = tree.NewTree()
	n.gate.Attach(custody.Node{
		Store: n.store, Tree: n.tree, Ledger: n.ledger, Claims: n.platform.Evidence.Claims.Claims,
		Evidence: n.platform.Evidence.Quote, Verifier: func() attest.Verifier { return n.platform.Verifier(nil) },
	})
	n.machine = apply.New(n.store, n.tree, n.gate.LedgerSecrets(), uint64(n.cfg.Ledger.ChunkSize)) //nolint:gosec // the configuration refuses negative values
	n.machine.SnapshotEvery(uint64(n.cfg.Snapshots.TxCount))                                       //nolint:gosec // the configuration refuses negative values
	if n.cfg.Snapshots.TxCount == config.SnapshotPerFile {
		n.machine.SnapshotPerFile(config.LargeChunkSize)
	}
	n.machine.OnReceive = n.gate.OnReceive
	n.machine.OnSecrets = n.onRekey
	n.machine.Amend = n.gate.Amend
	n.machine.Verifiable = func(store *kv.Store, ws *kv.WriteSet) error {
		return n.platform.Accepts(store, ws, synod.SeqNo(n.origin.Load()))
	}
}

// newReplica returns this node's replica, which does not run yet.
func (n *Node) newReplica() (*consensus.Replica, error) {
	name, err := consensus.RaftID(n.id.Node)
	if err != nil {
		return nil, err
	}
	cfg := consensus.Config{
		ID:            name,
		Log:           n.ledger,
		Machine:       n.machine,
		Logger:        n.log.Logger,
		Recover:       n.cfg.Command.Type == config.CommandRecover,
		ReadReplica:   n.isReadReplica(),
		IsReadReplica: n.roster.NamesReader,
		Wanted:        n.roster.Membership,
		WritesWait:    func() bool { return n.roster.WritesWait() != nil },
		Quota:         n.roster.Quota,
		QuotaOf:       n.roster.QuotaOf,
		Begins:        n.roster.LogStart,

		Tick:             raftTick(n.cfg),
		ElectionTimeout:  n.cfg.Consensus.ElectionTimeout,
		MessageTimeout:   n.cfg.Consensus.MessageTimeout,
		SignatureTxCount: int(n.cfg.LedgerSignatures.TxCount),
		SignatureDelay:   n.cfg.LedgerSignatures.Delay,
		SignsQuickly:     identity.Curve(n.cfg.NodeCertificate.CurveID) == identity.Secp256r1,
		Hold:             consensus.DefaultHold,
		Pauses:           n.pauses,
		UncommittedBytes: uint64(n.memory.Uncommitted), //nolint:gosec // a share is positive
		InflightBytes:    uint64(n.memory.Queue / 2),   //nolint:gosec // a share is positive

		// These parts use the replica, so they are made after it. A method value would bind a nil
		// part, so each function looks its part up when the running replica calls it.
		Signer:       replicaSigner{n},
		Send:         func(m *pb.Message) { n.peers.Send(m) },
		Verify:       func(s *tree.Signature) error { return n.peers.VerifySignature(s) },
		RecordChange: func(change, after []byte) (*apply.Prepared, error) { return n.membership.RecordChange(change, after) },
		Offer:        func(fresh bool) (synod.TxID, bool) { return n.catchUp.Offer(fresh) },
		Fetch:        func(from uint64) { n.catchUp.NoteOffer(from) },
		Snapshot:     func(seqno synod.SeqNo) { n.snapshotter.Pin(seqno) },
	}
	if !n.isReadReplica() {
		n.roster.SetOwnQuota(consensus.Quota{Limit: n.memory.State, Node: n.id.Node})
	}
	if n.cfg.Command.Type != config.CommandJoin {
		cfg.Create = func() (*apply.Prepared, error) { return n.founder.FirstTransaction() }
	}
	cfg.Prove = func(to uint64, first, last synod.SeqNo) []byte {
		receiver, _ := n.roster.ByRaftID(to) // as in Peers.Send; no node takes a proof for an empty ID
		return n.gate.Prove(name, receiver, first, last)
	}
	if n.gate.OnHardware() {
		cfg.CheckProof = n.gate.CheckProof
	}
	return consensus.New(cfg)
}

// replicaSigner gives the replica access to the signer, which is made after it.
type replicaSigner struct{ n *Node }

func (s replicaSigner) Sign(id synod.TxID, root [32]byte, leaves []byte) (*tree.Signature, error) {
	return s.n.signer.Sign(id, root, leaves)
}

// raftTick returns raft's unit of time. It is small enough for the configured timeouts.
func raftTick(cfg *config.Config) time.Duration {
	return max(min(cfg.Consensus.MessageTimeout/4, 10*time.Millisecond), time.Millisecond)
}
