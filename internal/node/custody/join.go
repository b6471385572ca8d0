package custody

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

// Release returns the service's keys for a node that has shown its key in TLS. It returns nil while
// the node has to wait. committed must be the store's committed state.
func (g *Gate) Release(committed *kv.Tx, id synod.NodeID) (*Keys, error) {
	if g.Authenticated() != nil {
		return nil, nil //nolint:nilerr // it asks again
	}
	// Read this first. If the recovery ends meanwhile, the response must not lack the older secrets.
	r := g.recovery.Load()
	info, ok, err := tables.GetJSON[tables.NodeInfo](committed, tables.Nodes, []byte(id))
	if err != nil || !ok || info.Status != tables.NodeTrusted {
		return nil, err
	}
	if at, _ := committed.VersionOfPreviousWrite(tables.EncryptedLedgerSecrets, tables.UnitKey()); r != nil && at >= g.origin {
		return nil, nil // this node is about to know the secrets of the past
	}
	if g.Admits(id, info.QuoteInfo) != nil {
		return nil, nil //nolint:nilerr // it asks again
	}
	key, err := identity.KeyPEM(g.serviceKey)
	if err != nil {
		return nil, err
	}
	out := &Keys{Identity: joinIdentity{Cert: g.service.PEM(), PrivKey: key}, NeedsProofs: true}
	for _, e := range g.committedSecrets(committed.ReadVersion().SeqNo) { // a later one comes with the log
		raw := e.Secret.Bytes()
		out.LedgerSecrets = append(out.LedgerSecrets, joinSecret{From: e.From, RawKey: raw[:], PreviousSecretStoredVersion: seqnoOrNil(e.StoredAt)})
	}
	if out.Record, err = g.recordFor(id, info.QuoteInfo); err != nil {
		return nil, err
	}
	out.Recovered = g.recoveredDigest()
	if r != g.recovery.Load() || g.replaced(committed) {
		return nil, nil // the checks above were for another state
	}
	if r != nil {
		raw := r.shareSecret.Bytes()
		out.Recovery = &joinRecovery{Provisional: r.provisional, ShareSecret: joinSecretBody{RawKey: raw[:]}, NeedsSnapshot: r.needsSnapshot, Chips: r.chips}
		if leaf := r.lastLeaf.Load(); leaf != nil {
			out.Recovery.LastLeaf = leaf[:]
		}
	}
	return out, nil
}

func (g *Gate) recoveredDigest() []byte {
	if g.recovered == nil {
		return nil
	}
	return g.recovered[:]
}

// committedSecrets returns the secrets whose rekey cannot be undone.
func (g *Gate) committedSecrets(committed synod.SeqNo) []secrets.Entry {
	return slices.DeleteFunc(g.chain.All(), func(e secrets.Entry) bool { return e.From > committed+1 })
}

func seqnoOrNil(seqno synod.SeqNo) *uint64 {
	if seqno == 0 {
		return nil
	}
	return new(uint64(seqno))
}

func chainOf(k *Keys) *secrets.Chain {
	chain := secrets.NewChain()
	for _, s := range k.LedgerSecrets {
		chain.Add(s.entry())
	}
	return chain
}

// Accept takes the keys of the service that this node joins, whose first transaction is origin. The
// node is unproven until it has committed a signature under the newest of these secrets. recovering
// is set if the service lacks the secrets from before origin.
func (g *Gate) Accept(k *Keys, origin synod.SeqNo, recovering bool) error {
	key, err := identity.ParseKeyPEM([]byte(k.Identity.PrivKey))
	if err != nil {
		return fmt.Errorf("service key: %w", err)
	}
	if recovering && k.Recovery == nil { // the node would skip private data, and the gate would not know
		return errors.New("the response claims a recovery, but has no secret for recovery shares")
	}
	given := chainOf(k)
	from, newest := given.Latest()
	if g.serviceKey != nil || newest == nil || from < origin {
		return errors.New("the response has no ledger secret of the present service")
	}
	g.origin, g.joined = origin, true
	g.inherit(k.Record)
	g.chain.Keep(given.All()...)
	if len(k.Recovered) == len(g.recovered) {
		g.recovered = (*[32]byte)(k.Recovered)
	}
	switch r := k.Recovery; {
	case r != nil && len(r.ShareSecret.RawKey) != secrets.Size:
		return fmt.Errorf("the secret for recovery shares has %d bytes, not %d", len(r.ShareSecret.RawKey), secrets.Size)
	case r != nil:
		own := &recovery{provisional: r.Provisional, shareSecret: secrets.SecretFrom([secrets.Size]byte(r.ShareSecret.RawKey)), needsSnapshot: r.NeedsSnapshot, chips: r.Chips}
		if len(r.LastLeaf) == sha256.Size {
			own.lastLeaf.Store((*[sha256.Size]byte)(r.LastLeaf))
		}
		g.recovery.Store(own)
	}
	return g.setServiceKey(key, k.Identity.Cert)
}

// Continuation has the secrets with which a node that was away goes on from a snapshot.
type Continuation struct {
	gate  *Gate
	given *secrets.Chain
	seqno synod.SeqNo
}

// ErrNoCatchUp is returned on hardware in place of a Continuation. The node's committed state may be
// a former node's forgery, and no entries connect it to the snapshot. Indexes, caches and an
// application's memory would carry it on to the next secret.
var ErrNoCatchUp = errors.New("no node still has the transactions that this node missed, and on confidential hardware " +
	"a running node cannot skip them: retire this node, and join a new one")

// Continue checks the secrets for the snapshot at seqno. Every former node has the service key, so
// TLS does not prove who sent them, nor who has responded to this node's first join request.
func (g *Gate) Continue(k *Keys, origin, seqno synod.SeqNo) (*Continuation, error) {
	if origin != g.origin || !bytes.Equal(k.Recovered, g.recoveredDigest()) || g.recovery.Load() != nil {
		return nil, errors.New("the sender and this node differ about the service's last recovery: replace this node")
	}
	c := &Continuation{g, chainOf(k), seqno}
	if from, _ := c.given.Latest(); from > seqno {
		return nil, fmt.Errorf("the snapshot at %d is older than the ledger secret from %d: the primary will write a newer one", seqno, from)
	}
	if err := c.Check(); err != nil {
		return nil, err
	}
	if g.OnHardware() { // last, so that only a holder of the newest secret can make a node give up
		return nil, ErrNoCatchUp
	}
	return c, nil
}

// Check returns nil if the sender knows this node's newest committed secret, and so has nothing to
// gain. Call it again before Install, on the replica's goroutine.
func (c *Continuation) Check() error {
	g := c.gate
	own := g.committedSecrets(max(g.node.Store.Compacted().SeqNo, synod.SeqNo(g.anchor.Load())))
	newest := own[len(own)-1]
	if theirs, err := c.given.At(newest.From); err != nil || !theirs.Equal(newest.Secret) {
		return fmt.Errorf("the sender does not know the ledger secret that this service uses since %d", newest.From)
	}
	return nil
}

// LedgerSecrets returns the secrets that check and decrypt the snapshot.
func (c *Continuation) LedgerSecrets() *secrets.Chain { return c.given }

// Install takes the secrets. The store must get the snapshot's state at once, on the same goroutine.
// The node is then unproven until the ledger has recorded this snapshot; see BeginsFrom.
func (c *Continuation) Install(loaded snapshot.Proof) {
	g := c.gate
	g.snapshot.Store(&Snapshot{Proof: loaded, needsRecord: true})
	g.anchor.Store(uint64(c.seqno))
	// No earlier secret stays: a former node may have responded to the join request with false ones.
	g.chain.Replace(c.given.All()...)
}
