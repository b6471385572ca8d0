// Package roots serves the newest signed root of the ledger, and consistency proofs, which it checks against that root.
// The root comes from the store, so a host that changes ledger files can cause errors, but no wrong proofs.
//
// The package starts no goroutine, and is safe for concurrent use.
package roots

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"sync"
	"time"

	"synod"
	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
	"synod/receipt"
)

// proofWaitMax is how long a consistency proof waits for the commit of its newer size, and then
// for its turn to read the ledger.
const proofWaitMax = time.Second

// head is the newest committed signature. It comes from the store, which the host cannot change.
// It never changes.
type head struct {
	at   kv.CacheKey // of the committed state
	root *receipt.SignedRoot
	tree *merkle.Tree // only for Subtree, which does not write
}

// Source is the state and the ledger of a node.
type Source interface {
	Store() *kv.Store
	// Tree returns the node's own Merkle tree.
	Tree() *tree.Tree
	// Moved returns a channel that is closed at the next commit.
	Moved() <-chan struct{}
	// Hidden reports whether the service is being recovered.
	Hidden() bool
	// ByPresentService reports whether a signature of the ledger names the present key of the service.
	ByPresentService(envelope []byte) bool
	// TreeAfter returns the tree in the first signature after an entry, unverified. It is public, so
	// no old ledger secret is needed.
	TreeAfter(seqno synod.SeqNo) (*merkle.Tree, error)
	// NotBelieved returns the error for a wrong entry, and has its file checked.
	NotBelieved(seqno synod.SeqNo, err error) error
	// Mismatch does the same for signatures from an entry on that lead to another root.
	Mismatch(from synod.SeqNo) error
}

// Roots serves the signed roots of a node, and their proofs.
type Roots struct {
	source Source

	mu    sync.Mutex
	known *head // guarded by mu
	// reading has a buffer of one. Anybody may ask for a proof, so only one at a time reads the ledger.
	reading chan struct{}
}

// New returns the roots of a node.
func New(source Source) *Roots { return &Roots{source: source, reading: make(chan struct{}, 1)} }

// Root returns the newest committed signed root, which callers must not change. The error wraps
// app.ErrNotYet during a recovery, and until this node has one of the present identity.
func (r *Roots) Root() (*receipt.SignedRoot, error) {
	// A recovery begins with the last signature on its disk, which may never have been committed, and it
	// can be given up. After a sealed resume, such a root would look like a fork. A proof has no signature.
	if r.source.Hidden() {
		return nil, laterError("the service is being recovered")
	}
	newest, err := r.head()
	if err != nil {
		return nil, err
	}
	return newest.root, nil
}

// laterError says why a root or a proof is not available yet. It wraps app.ErrNotYet.
type laterError string

func (e laterError) Error() string { return string(e) }

func (laterError) Unwrap() error { return app.ErrNotYet }

func (r *Roots) head() (*head, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	tx := r.source.Store().BeginCompacted()
	defer tx.Release()
	var err error
	if r.known == nil || !kv.CacheKeyOf(tx).Matches(r.known.at) {
		r.known, err = r.readHead(tx)
	}
	return r.known, err
}

func (r *Roots) readHead(tx *kv.Tx) (*head, error) {
	envelope, ok, err := tables.GetJSON[tables.Bytes](tx, tables.COSESignatures, tables.UnitKey())
	if err != nil {
		return nil, fmt.Errorf("table %s: %w", tables.COSESignatures, err)
	}
	if !ok || !r.source.ByPresentService(envelope) {
		return nil, laterError("this node has no committed signature of the present service yet")
	}
	sig, _, err := cose.ParseLedgerSignature(envelope)
	if err != nil {
		return nil, fmt.Errorf("table %s: %w", tables.COSESignatures, err)
	}
	serialised, _ := tx.Get(tables.Tree, tables.UnitKey())
	tree, err := merkle.Deserialise(serialised)
	if err != nil {
		return nil, fmt.Errorf("table %s: %w", tables.Tree, err)
	}
	return &head{at: kv.CacheKeyOf(tx), tree: tree, root: &receipt.SignedRoot{TxID: sig.TxID, Root: tree.Root(), Signature: envelope}}, nil
}

// Consistency returns the proof between the committed sizes from and to, where 0 < from <= to. For
// an old size it reads at most two signature transactions for each level of the tree. The error
// wraps app.ErrNotYet if the node is behind, is busy, or lacks a ledger file.
func (r *Roots) Consistency(ctx context.Context, from, to synod.SeqNo) (receipt.ConsistencyProof, error) {
	newest, err := r.headFrom(ctx, to)
	if err != nil {
		return nil, err
	}
	if from == to {
		return receipt.ConsistencyProof{}, nil
	}
	hashes := subtrees{r: r, trees: []*merkle.Tree{newest.tree}}
	defer hashes.release()
	// Nothing has authenticated what is read from the ledger. So each proof must lead to a known root.
	root := newest.root.Root
	prove := func(m, n synod.SeqNo) (merkle.Consistency, error) {
		proof, err := merkle.ProveConsistency(uint64(m), uint64(n), func(s merkle.Subtree) (merkle.Hash, error) { return hashes.get(ctx, s) })
		if err != nil {
			return nil, err
		}
		older, newer, _ := proof.Roots(uint64(m), uint64(n))
		if newer != root {
			return nil, r.source.Mismatch(m)
		}
		root = older
		return proof, nil
	}
	if size := newest.root.TxID.SeqNo; to < size {
		if _, err := prove(to, size); err != nil {
			return nil, err
		}
	}
	proof, err := prove(from, to)
	return receipt.ConsistencyProof(proof), err
}

// RecentConsistency returns the proofs from several sizes to one for which Consistency has succeeded. It reads no
// ledger file, so a proof that the tree in memory does not cover is nil.
func (r *Roots) RecentConsistency(from []synod.SeqNo, to synod.SeqNo) (proofs []receipt.ConsistencyProof) {
	for _, size := range from {
		proofs = append(proofs, receipt.ConsistencyProof(r.source.Tree().Consistency(size, to)))
	}
	return proofs
}

// rootsMax bounds the work of RootsBefore, which anybody can ask for.
const rootsMax = 4096

// RootsBefore returns the concatenated roots of up to count sizes before a committed one, the largest first. It ends
// early where the node lacks the ledger, or has read as many signatures as a proof may: other proofs wait meanwhile.
// Nothing has authenticated the roots, so they only say which proof to ask for.
func (r *Roots) RootsBefore(ctx context.Context, size, count synod.SeqNo) []byte {
	hashes := subtrees{r: r}
	defer hashes.release()
	var found []byte
	readsMax := 2 * bits.Len64(uint64(size))
	for back := range min(count, rootsMax, size-1) {
		if hashes.reads >= readsMax {
			break
		}
		root, err := merkle.RootOf(uint64(size-1-back), func(s merkle.Subtree) (merkle.Hash, error) { return hashes.get(ctx, s) })
		if err != nil || ctx.Err() != nil {
			break
		}
		found = append(found, root[:]...)
		hashes.trees = hashes.trees[max(len(hashes.trees)-1, 0):] // smaller sizes need no later signature
	}
	return found
}

// headFrom returns a head of at least this size. It waits a little, because a follower learns of a
// commit later than the client whose write it has forwarded.
func (r *Roots) headFrom(ctx context.Context, size synod.SeqNo) (*head, error) {
	late := time.NewTimer(proofWaitMax)
	defer late.Stop()
	for {
		moved := r.source.Moved() // read it first, so that no commit is missed
		newest, err := r.head()
		if err != nil || size <= newest.root.TxID.SeqNo {
			return newest, err
		}
		select {
		case <-moved:
		case <-late.C:
			return nil, laterError(fmt.Sprintf("the newest root of this node is %s, before %d", newest.root.TxID, size))
		case <-ctx.Done():
			return nil, laterError("the request has ended")
		}
	}
}

// subtrees finds the hashes for one request: in memory, or else in old signature transactions.
type subtrees struct {
	r       *Roots
	trees   []*merkle.Tree
	reading bool // it has the turn of Roots.reading
	reads   int  // of signatures
}

func (s *subtrees) get(ctx context.Context, want merkle.Subtree) (merkle.Hash, error) {
	if hash, ok := s.r.source.Tree().Subtree(want); ok {
		return hash, nil
	}
	for _, tree := range s.trees {
		if hash, ok := tree.Subtree(want); ok {
			return hash, nil
		}
	}
	if err := s.waitForTurn(ctx); err != nil {
		return merkle.Hash{}, err
	}
	last := synod.SeqNo(want.Last())
	s.reads++
	tree, err := s.r.source.TreeAfter(last)
	if errors.Is(err, ledger.ErrNotFound) {
		err = laterError(fmt.Sprintf("this node lacks the ledger file with the signature after entry %d: "+
			"ask another node, or put the file into one of its ledger.read_only_directories", last))
	}
	if err != nil {
		return merkle.Hash{}, err
	}
	s.trees = append(s.trees, tree)
	hash, ok := tree.Subtree(want)
	if !ok {
		return hash, s.r.source.NotBelieved(last, errors.New("the signature after it does not cover it"))
	}
	return hash, nil
}

func (s *subtrees) waitForTurn(ctx context.Context) error {
	if s.reading {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, proofWaitMax)
	defer cancel()
	select {
	case s.r.reading <- struct{}{}:
		s.reading = true
		return nil
	case <-ctx.Done():
		return laterError("this node is busy with other proofs")
	}
}

func (s *subtrees) release() {
	if s.reading {
		<-s.r.reading
	}
}
