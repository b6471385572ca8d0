package fakeledger

import (
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"slices"
	"sync"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/merkle"
	"synod/receipt"
)

// Ledger has a signature after each write. It is safe for concurrent use.
type Ledger struct {
	mu      sync.Mutex
	ID      *Identity
	View    synod.View
	tree    *merkle.Tree
	Entries []Entry // by seqno
	keys    map[string]synod.SeqNo

	Members    []*Member  // must not change while the ledger is served
	statements [][]byte   // that members have signed
	oldKey     string     // before the last recovery
	lastKept   synod.TxID // by the last recovery
}

// Entry is one transaction.
type Entry struct {
	id   synod.TxID
	Leaf cose.InclusionProof
	root *receipt.SignedRoot // of a signature
}

// New returns the ledger of a new service. Its writes are 2.1 and 2.3, and its newest root is at 2.4.
// It has three members.
func New() *Ledger { return NewAs(NewIdentity(nil)) }

// NewAs is New with the caller's identity.
func NewAs(id *Identity) *Ledger {
	l := &Ledger{ID: id, Members: NewMembers(3), View: 2, tree: merkle.New(), Entries: []Entry{{}}, keys: map[string]synod.SeqNo{}}
	l.Grow(2)
	return l
}

// Copy returns what a copy of the disk has.
func (l *Ledger) Copy() *Ledger {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := &Ledger{
		ID: l.ID, View: l.View, tree: merkle.New(), Entries: slices.Clone(l.Entries), keys: maps.Clone(l.keys),
		Members: l.Members, statements: slices.Clone(l.statements), oldKey: l.oldKey, lastKept: l.lastKept,
	}
	for _, e := range c.Entries[1:] {
		c.tree.Append(e.Leaf.Leaf())
	}
	return c
}

// Recovered returns a copy with a new identity.
func (l *Ledger) Recovered() *Ledger { return l.RecoveredAs(NewIdentity(l.ID)) }

// RecoveredAs is Recovered with the caller's identity.
func (l *Ledger) RecoveredAs(id *Identity) *Ledger {
	c := l.Copy()
	c.oldKey, c.lastKept = l.ID.Fingerprint(), c.Newest().TxID
	c.ID, c.View = id, l.View+2
	return c.Grow(1)
}

// Grow adds the writes of other clients.
func (l *Ledger) Grow(writes int) *Ledger {
	for range writes {
		l.write("", nil)
	}
	return l
}

func (l *Ledger) append(claims []byte, root *receipt.SignedRoot) {
	id := synod.TxID{View: l.View, SeqNo: synod.SeqNo(len(l.Entries))}
	leaf := cose.InclusionProof{
		WriteSetDigest: sha256.Sum256([]byte(rand.Text())), CommitEvidence: "ce:" + id.String() + ":00", ClaimsDigest: sha256.Sum256(claims),
	}
	l.tree.Append(leaf.Leaf())
	l.Entries = append(l.Entries, Entry{id, leaf, root})
}

func (l *Ledger) write(key string, claims []byte) (id synod.TxID, replayed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at, ok := l.keys[key]; ok {
		return l.Entries[at].id, true
	}
	l.append(claims, nil)
	id = l.Entries[len(l.Entries)-1].id
	if key != "" {
		l.keys[key] = id.SeqNo
	}
	root := &receipt.SignedRoot{TxID: synod.TxID{View: l.View, SeqNo: id.SeqNo + 1}, Root: l.tree.Root()}
	root.Signature = sure(cose.SignLedger(l.ID.Key, cose.LedgerSignature{KID: l.ID.Fingerprint(), IssuedAt: 1, Issuer: "i", Subject: "s", TxID: root.TxID}, root.Root))
	l.append(nil, root)
	return id, false
}

// Calls returns the number of writes that requests have made.
func (l *Ledger) Calls() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.keys)
}

// Newest returns the newest signed root.
func (l *Ledger) Newest() *receipt.SignedRoot {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Entries[len(l.Entries)-1].root
}

// Proof returns nil if the ledger has none.
func (l *Ledger) Proof(a, b synod.SeqNo) receipt.ConsistencyProof {
	l.mu.Lock()
	defer l.mu.Unlock()
	proof, _ := l.tree.Consistency(uint64(min(a, b)), uint64(max(a, b)))
	return receipt.ConsistencyProof(proof)
}

// Receipt returns the COSE receipt of a write.
func (l *Ledger) Receipt(at synod.SeqNo) []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	leaf := l.Entries[at].Leaf
	leaf.Path = sure(l.tree.Path(uint64(at), uint64(at)))
	return sure(cose.Receipt(l.Entries[at+1].root.Signature, leaf))
}
