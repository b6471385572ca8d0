package apply

import (
	"crypto/sha256"
	"fmt"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tree"
)

// Machine is the state that entries change: the store, the tree, the ledger secrets and the
// positions of chunks.
type Machine struct {
	Tree *tree.Tree
	// OnSecrets is called for each entry that writes to the table of ledger secrets for nodes, as soon
	// as its entry is ordered, because the next entry may need the secrets. An error
	// refuses the entry. OnSecrets may be called twice for one entry. The tree ends before it.
	OnSecrets func(synod.TxID, *kv.WriteSet) error
	// OnReceive is called for each entry of another node, when it is added to the tree.
	OnReceive func(synod.TxID, *kv.WriteSet)
	// Verifiable returns an error if the ledger could not be verified with this transaction
	// in it. The transaction is then refused. Verifiable is called before each transaction
	// except the first of a service. The store has the state before the transaction.
	Verifiable func(*kv.Store, *kv.WriteSet) error
	// Amend returns other writes for a transaction whose position is known, or nil. An error
	// refuses the transaction. It is called after Verifiable.
	Amend func(synod.TxID, *kv.WriteSet, kv.Flag) (*kv.WriteSet, error)

	store     *kv.Store
	secrets   *secrets.Chain
	chunks    chunker
	snapshots schedule
	text      []byte // buffer for commit evidence

	origin synod.SeqNo // first entry of this service; entries before it belong to earlier services
	hidden bool        // the store has only public maps
	latest []placed    // while hidden: uncommitted write sets in the store, oldest first
}

// placed is a write set that is in the store.
type placed struct {
	id synod.TxID
	ws *kv.WriteSet
}

// New returns a machine with an empty store and tree. chunkSize is the size in bytes after
// which a signature ends the ledger chunk, at most 2 GiB.
func New(store *kv.Store, leaves *tree.Tree, chain *secrets.Chain, chunkSize uint64) *Machine {
	return &Machine{Tree: leaves, store: store, secrets: chain, chunks: chunker{threshold: min(chunkSize, thresholdMax)}}
}

// Store returns the machine's store.
func (m *Machine) Store() *kv.Store { return m.store }

// Order orders a prepared transaction: it checks that the values it read are current,
// encrypts and hashes the entry, and applies it to store and tree. The machine owns the
// returned bytes until raft has accepted them. The error is kv.ErrConflict or wraps
// ErrRefused; nothing has changed then.
func (m *Machine) Order(p *Prepared, id synod.TxID) ([]byte, error) {
	if p.refused != nil {
		return nil, p.refused
	}
	if err := m.store.Check(p.tx); err != nil {
		return nil, err
	}
	if m.Verifiable != nil && id.SeqNo > max(m.origin, 1) {
		if err := m.Verifiable(m.store, p.ws); err != nil {
			return nil, refused(err)
		}
	}
	flags := p.tx.Flags()
	if m.Amend != nil && id.SeqNo > max(m.origin, 1) {
		ws, err := m.Amend(id, p.ws, flags)
		if err == nil && ws != nil {
			err = p.replace(ws)
		}
		if err != nil {
			return nil, refused(err)
		}
	}
	var header byte
	if flags&kv.FlagChunkBefore != 0 {
		header |= ledger.FlagForceChunkBefore
	}
	entry, err := m.install(&p.frame, p.ws, p.claims, id, header, flags&(kv.FlagForceChunk|kv.FlagSnapshot) != 0)
	if err == nil && flags&kv.FlagSnapshot != 0 {
		m.snapshots.asked = id.SeqNo
	}
	return entry, err
}

// OrderSignature orders a signature transaction. It has no reads to check, and also decides
// whether the chunk ends with it. See Order.
func (m *Machine) OrderSignature(ws *kv.WriteSet, id synod.TxID) ([]byte, error) {
	f := layOut(ws, [32]byte{})
	var header byte
	endsFile := m.chunks.due()
	snapshot := m.snapshots.signed(id.SeqNo, endsFile)
	if snapshot || endsFile {
		header = ledger.FlagForceChunkAfter
	}
	return m.install(&f, ws, [32]byte{}, id, header, false)
}

func (m *Machine) install(f *frame, ws *kv.WriteSet, claims [32]byte, id synod.TxID, header byte, forceChunk bool) ([]byte, error) {
	secret, err := m.secrets.At(id.SeqNo)
	if err != nil {
		return nil, fmt.Errorf("order %s: %w", id, err)
	}
	m.text = secret.CommitEvidence(m.text[:0], id)
	evidenceDigest := sha256.Sum256(m.text)
	f.place(id, header, evidenceDigest)
	entry := f.seal(secret, id)

	if err := m.takeSecrets(id, ws); err != nil {
		return nil, fmt.Errorf("order %s: %w", id, err)
	}
	digest := sha256.Sum256(entry)
	m.Tree.Append(leaf(digest, evidenceDigest, claims))
	m.Install(id, ws)
	m.snapshots.grown += int64(len(entry))
	m.chunks.added(id.SeqNo, len(entry), header&ledger.FlagForceChunkBefore != 0, header&ledger.FlagForceChunkAfter != 0, forceChunk)
	return entry, nil
}

// leaf returns the Merkle leaf of an entry (CCF: src/node/rpc/claims.h). In the entry, the
// claims digest comes before the evidence digest; in the leaf it comes after it.
func leaf(writeSet, evidence, claims [32]byte) [32]byte {
	var b [96]byte
	copy(b[:32], writeSet[:])
	copy(b[32:64], evidence[:])
	copy(b[64:], claims[:])
	return sha256.Sum256(b[:])
}

// Undo reverts every entry after id, which becomes the newest entry. None of the reverted
// entries may be committed.
func (m *Machine) Undo(id synod.TxID) {
	m.secrets.Truncate(id.SeqNo)
	m.Uninstall(id)
	if err := m.Tree.Retract(id.SeqNo); err != nil {
		panic(fmt.Sprintf("apply: undo to %s: %s", id, err))
	}
	m.chunks.rollback(id.SeqNo)
	m.snapshots.rollback(id.SeqNo)
}

// Commit makes the entries up to a signature final: it runs their hooks and drops their
// undo data. It reports whether a ledger chunk has ended at or before the signature, unless
// this was already reported.
func (m *Machine) Commit(seqno synod.SeqNo) (chunkEnded bool) {
	m.store.Compact(seqno)
	m.forgetPlaced(seqno)
	m.Tree.Flush(seqno)
	m.snapshots.committed(seqno)
	return m.chunks.commit(seqno)
}
