package custody

import (
	"bytes"
	"crypto/hpke"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"synod"
	"synod/app"
	replay "synod/internal/consensus/recovery"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/sharekey"
	"synod/internal/store/tables"
)

// recovery is the state of a node that waits for the secrets of the lost service.
type recovery struct {
	provisional bool // false in a resume, which is proven before its first transaction
	// shareSecret encrypts submitted shares. It is not the new ledger secret, which nodes
	// with other code get later, whatever ledger was recovered.
	shareSecret *secrets.Secret
	// A twin gets these two with shareSecret, so that it accepts only a secret that the first node would
	// accept. If the host proves a forged ledger, it gets the keys, and can give a stalled twin another.
	lastLeaf      atomic.Pointer[[32]byte] // of the lost service's last signature
	needsSnapshot bool                     // the first node began from a snapshot that the ledger does not record

	// sent is the last result of restore. Each recovery adds a secret, and RSA takes milliseconds to decrypt one.
	sent atomic.Pointer[sentSecrets]

	chips []string // the only ones on which twins may run; none: all
}

// sentSecrets is a row of encrypted secrets that this node has made, with the secrets in their order.
type sentSecrets struct {
	row, label []byte
	list       []secrets.Entry
}

// LimitTwins keeps the share key on these chips, which the founding statement names. Until the proof,
// a forged constitution can change the join policy. Call it before the replica runs.
func (g *Gate) LimitTwins(chips []string) { g.recovery.Load().chips = chips }

// errNotRecovering is CCF's response to a share that comes too late. Other shares can open the service while one is handled.
var errNotRecovering error = synod.Errorf(403, "NodeAlreadyRecovering", "Node is already recovering private ledger.")

// CheckSnapshot is the rule of BeginsFrom for the first node of a recovery or a resume: on hardware, the
// only snapshot from before the lost service is the one from which that was recovered. A node of an
// earlier service may have recorded any digest. tx has the recovered tables. If the snapshot is that
// old, the rows that are read here come from the ledger after it, which the proof covers.
func (g *Gate) CheckSnapshot(tx *kv.Tx) error {
	s := g.snapshot.Load()
	if s == nil || !g.OnHardware() {
		return nil
	}
	row, err := founding.Current(tx)
	if err != nil || row == nil { // no member has checked the state that CCF, 0.1.0 or 0.2.0 recovered
		return err
	}
	lost, err := founding.Parse(row.Statement)
	if err != nil {
		return err
	}
	if p := lost.Previous; p != nil && s.SeqNo <= p.Last.SeqNo && p.Snapshot != hex.EncodeToString(s.Digest[:]) {
		return fmt.Errorf("the snapshot at %d is from before the last recovery, at %d, and the service was not recovered from it: "+
			"remove it, and recover from the whole ledger, from a later snapshot, or from that of the last recovery", s.SeqNo, p.Last.SeqNo)
	}
	return nil
}

// SnapshotRecorded reports whether the ledger up to the signature last records the snapshot from which the node began.
func (g *Gate) SnapshotRecorded(last synod.SeqNo) bool {
	s := g.snapshot.Load()
	return s != nil && s.recordedUpTo(last)
}

// FoundRecovered is Found for a service that recovers a ledger up to the signature last. The tree
// must end there.
func (g *Gate) FoundRecovered(last synod.SeqNo) error {
	if err := g.Found(last + 1); err != nil {
		return err
	}
	shareSecret, err := secrets.NewSecret()
	if err != nil {
		return err
	}
	s := g.snapshot.Load()
	r := &recovery{provisional: g.resumed == nil, shareSecret: shareSecret, needsSnapshot: g.resumed == nil && s != nil && !s.recordedUpTo(last)}
	if g.OnHardware() {
		g.recovered = new([32]byte)
		if s != nil {
			*g.recovered = s.Digest
		}
	}
	g.recovery.Store(r)
	g.noteLastSignature()
	return nil
}

// noteLastSignature keeps the leaf by which the proof recognises this entry on the disk, unless the
// response to the join request had it.
func (g *Gate) noteLastSignature() {
	if leaf, err := g.node.Tree.Leaf(g.origin - 1); err == nil {
		if r := g.recovery.Load(); r != nil {
			r.lastLeaf.CompareAndSwap(nil, &leaf)
		}
	}
}

func (g *Gate) shareKey() (hpke.PrivateKey, error) {
	r := g.recovery.Load()
	if r == nil {
		return nil, errNotRecovering
	}
	return sharekey.Key(r.shareSecret.Bytes())
}

// ShareKey returns the public key with which members encrypt their shares for this recovery.
func (g *Gate) ShareKey() ([]byte, error) {
	key, err := g.shareKey()
	if err != nil {
		return nil, err
	}
	return key.PublicKey().Bytes(), nil
}

// OfferShareKey returns the share key and the digests of the encrypted shares, with this node's signatures.
func (g *Gate) OfferShareKey(certificate string, evidence tables.QuoteInfo, shares map[synod.MemberID]tables.Bytes) (*sharekey.Offer, error) {
	key, err := g.ShareKey()
	if err != nil {
		return nil, err
	}
	offer, err := sharekey.NewOffer(key, g.nodeKey, certificate, evidence)
	if err != nil {
		return nil, err
	}
	return offer, offer.SignShares(g.nodeKey, shares)
}

// OpenShare decrypts a share that a member has encrypted with the share key.
func (g *Gate) OpenShare(id synod.MemberID, encrypted []byte) ([]byte, error) {
	key, err := g.shareKey()
	if err != nil {
		return nil, err
	}
	return sharekey.Open(key, id, encrypted)
}

// SubmitShare stores a member's share in the ledger, so that another node can continue if this one
// fails. It returns the number of submitted shares, and whether this share is the whole key.
func (g *Gate) SubmitShare(tx app.Tx, id synod.MemberID, raw []byte) (submitted int, full bool, err error) {
	share, err := secrets.ParseShare(raw)
	if err != nil {
		return 0, false, err
	}
	r := g.recovery.Load()
	if r == nil {
		return 0, false, errNotRecovering
	}
	encrypted, err := r.shareSecret.Encrypt(raw)
	if err != nil {
		return 0, false, err
	}
	if err := tables.PutJSON(tx, tables.SubmittedShares, []byte(id), tables.Bytes(encrypted)); err != nil {
		return 0, false, err
	}
	return tx.Len(tables.SubmittedShares), share.IsFull(), nil
}

// Recover combines the submitted shares, and gives the lost service's secrets to the nodes if the
// newest of them authenticates the tables (CCF: src/node/node_state.h, initiate_private_recovery).
// wrong has the members whose shares are known to be wrong. If there are too few valid shares, the
// error wraps secrets.ErrShares.
func (g *Gate) Recover(tx *kv.Tx) (wrong []synod.MemberID, err error) {
	latest, wrong, err := g.combine(tx)
	if err != nil {
		return nil, err
	}
	err = openLinks(tx, latest)
	if err != nil {
		return wrong, err
	}
	return wrong, g.restore(tx, latest, nil)
}

// openLinks keeps the promise of founding.Previous.Links. It reads them from the recovery's first transaction, which
// is under the new secret. So a twin checks the same links, whichever ledger files the host has given it.
func openLinks(tx *kv.Tx, latest *secrets.Secret) error {
	row, err := founding.Current(tx)
	if err != nil {
		return err
	}
	if row == nil {
		return errors.New("the tables have no founding statement of this recovery: start the recovery again")
	}
	s, err := founding.Parse(row.Statement)
	if err != nil || s.Previous == nil {
		return err
	}
	secret := latest
	for _, link := range s.Previous.Links {
		secret, err = secret.Unwrap(link)
		if err != nil {
			return fmt.Errorf("%w: its newest secret does not lead to the earlier ones", ErrForged)
		}
	}
	return nil
}

// restore proves the tables with the lost service's newest secret. Only then it finds the older
// secrets, adds them to known, and encrypts all for the nodes. The gate uses none until that commits.
func (g *Gate) restore(tx *kv.Tx, latest *secrets.Secret, known []secrets.Entry) error {
	r := g.recovery.Load()
	if r == nil {
		return errNotRecovering
	}
	if err := g.Authenticated(); err != nil {
		return err
	}
	if r.provisional {
		var leaf [32]byte
		if last := r.lastLeaf.Load(); last != nil { // nil after a snapshot of that very signature
			leaf = *last
		}
		if err := g.proveRecovered(latest, g.origin-1, leaf); err != nil {
			return err
		}
	}
	stored, err := replay.Secrets(latest, tx, g.node.Ledger)
	if err != nil {
		return err
	}
	all := secrets.NewChain()
	all.Add(known...)
	all.Add(stored.All()...)
	label, err := g.pastLabel()
	if err != nil {
		return err
	}
	err = g.broadcast(tx, all.All(), label)
	if err != nil {
		return err
	}
	row, _ := tx.Get(tables.EncryptedLedgerSecrets, tables.UnitKey())
	r.sent.Store(&sentSecrets{row: bytes.Clone(row), label: label, list: all.All()})
	return nil
}

// pastLabel returns the OAEP label of the lost service's secrets: a digest of the recovered service's
// first secret. A resume keeps the service key. So a former node could otherwise give a joining node
// a secret and tables of its own, followed by the true ciphertexts.
func (g *Gate) pastLabel() ([]byte, error) {
	first, err := g.chain.At(g.origin)
	if err != nil {
		return nil, err
	}
	raw := first.Bytes()
	digest := sha256.Sum256(slices.Concat([]byte("synod past secrets\x00"), raw[:]))
	return digest[:], nil
}

// combine decrypts the last ledger secret of the service that is being recovered.
func (g *Gate) combine(tx *kv.Tx) (*secrets.Secret, []synod.MemberID, error) {
	r := g.recovery.Load()
	if r == nil {
		return nil, nil, errNotRecovering
	}
	conf, _, err := tables.GetJSON[tables.ServiceConfig](tx, tables.ServiceConfiguration, tables.UnitKey())
	if err != nil {
		return nil, nil, err
	}
	row, ok, err := tables.GetJSON[tables.RecoveryShares](tx, tables.Shares, tables.UnitKey())
	if err != nil {
		return nil, nil, err
	}
	if !ok {
		return nil, nil, errors.New("Failed to retrieve current recovery shares info") //nolint:staticcheck // CCF's text
	}
	var members []synod.MemberID
	var shares []secrets.Share
	var failed error
	err = tables.EachJSON(tx, tables.SubmittedShares, func(id string, encrypted tables.Bytes) bool {
		var raw []byte
		if raw, failed = r.shareSecret.Decrypt(encrypted); failed != nil {
			return false
		}
		var share secrets.Share
		if share, failed = secrets.ParseShare(raw); failed != nil {
			return false
		}
		members, shares = append(members, synod.MemberID(id)), append(shares, share)
		return true
	})
	if err := errors.Join(err, failed); err != nil {
		return nil, nil, fmt.Errorf("submitted recovery shares: %w", err)
	}
	latest, indexes, err := secrets.OpenWrapped(shares, int(min(conf.RecoveryThreshold, 1<<30)), row.WrappedLatestLedgerSecret)
	var wrong []synod.MemberID
	for _, i := range indexes {
		wrong = append(wrong, members[i])
	}
	return latest, wrong, err
}

// TakePast takes the lost service's secrets from a committed write, and forgets the share secret. Only
// a node that has proven the tables makes this write. It reports whether there were secrets for this node.
func (g *Gate) TakePast(w kv.MapWrites) (bool, error) {
	own, err := g.ownSecrets(w)
	r := g.recovery.Load()
	if err != nil || len(own) == 0 || r == nil {
		return false, err
	}
	label, err := g.pastLabel()
	if err != nil {
		return false, err
	}
	sent := r.sent.Load()
	isSent := sent != nil && bytes.Equal(sent.row, w.Writes[0].Value) && bytes.Equal(sent.label, label)
	var past []secrets.Entry
	for i, s := range own {
		var secret *secrets.Secret
		if isSent {
			secret = sent.list[i].Secret
		} else {
			secret, err = g.decrypt(s, label)
		}
		if err != nil {
			return false, err
		}
		if s.Version == nil || synod.SeqNo(*s.Version) >= g.origin {
			return false, errors.New("a recovered ledger secret is not from before the recovery")
		}
		e := secrets.Entry{From: synod.SeqNo(*s.Version), Secret: secret}
		if s.PreviousSecretStoredVersion != nil {
			e.StoredAt = synod.SeqNo(*s.PreviousSecretStoredVersion)
		}
		past = append(past, e)
	}
	g.chain.Add(past...) // at once, because historical queries search them backwards
	g.recovery.Store(nil)
	return true, nil
}
