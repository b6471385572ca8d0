package custody

import (
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/sealing"
	"synod/internal/store/secrets"
)

// ErrRekeyPending means that a state does not have the entry of the newest ledger secret.
var ErrRekeyPending = errors.New("the last rekey is not installed yet")

// Seal writes the service key and the ledger secrets to dir, if members allow that in both states. It
// returns the description of the platform's key. tx is the newest state, whose join policy allows
// this node: a secret is sealed before its commit, and its own entry may have changed the rules.
func (g *Gate) Seal(dir *sealing.Dir, committed, tx *kv.Tx) (source string, err error) {
	return g.seal(dir, committed, tx, committed.ReadVersion())
}

// SealOpening is Seal for a recovered service that is open, while its ledger files still have the names of
// a recovery. After a crash, the disk has either the ledger from before the recovery or the new one.
//
// A node that has resumed may be replacing the only sealed file, so its new file must open both ledgers. It
// keeps the last commit of the file that it has read: it opens no earlier ledger than that file did.
func (g *Gate) SealOpening(dir *sealing.Dir, committed, tx *kv.Tx) (source string, err error) {
	if g.resumed == nil {
		return g.Seal(dir, committed, tx)
	}
	// Resume counts a secret as committed if it begins directly after the last commit, which the new one must
	// not. One entry less admits no other ledger, because two signatures never follow each other in one view.
	oldest := g.unsealed.Committed
	oldest.SeqNo = min(oldest.SeqNo, g.origin-2)
	return g.seal(dir, committed, tx, oldest)
}

// seal writes a file that opens no ledger that ends before oldest.
func (g *Gate) seal(dir *sealing.Dir, committed, tx *kv.Tx, oldest synod.TxID) (source string, err error) {
	if err := g.proven(); err != nil {
		return "", err
	}
	allowed, err := sealing.Allowed(committed)
	if err != nil || allowed == 0 {
		return "", errors.Join(err, sealing.ErrNotAllowed)
	}
	all := g.chain.All()
	if latest := all[len(all)-1].From; tx.ReadVersion().SeqNo+1 < latest || tx.Undone() {
		return "", ErrRekeyPending
	}
	if still, err := sealing.Allowed(tx); err != nil || still == 0 {
		return "", errors.Join(err, sealing.ErrNotAllowed)
	}
	s := &sealing.Service{Key: g.serviceKey, Certificate: g.service.PEM(), Secrets: all, Committed: oldest, PolicyAt: allowed}
	if g.OnHardware() {
		if s.Record, err = g.record.encode(); err != nil {
			return "", err
		}
	}
	if g.replaced(committed) {
		return "", ErrUnproven
	}
	return dir.Write(s)
}

// Unseal reads the keys of the service with the certificate previous, for a resume. Resume must follow.
func (g *Gate) Unseal(dir *sealing.Dir, previous string) error {
	s, err := dir.Read()
	if err != nil {
		return err
	}
	if cert, err := identity.ParseCertPEM([]byte(previous)); err != nil || !s.Key.PublicKey.Equal(cert.PublicKey) {
		return fmt.Errorf("the secrets in %s belong to another service than command.recover.previous_service_identity_file", dir.Path())
	}
	g.unsealed = s
	return g.service.Set(s.Certificate)
}

// Resume proves the tables up to the signature last, which has this leaf, with the unsealed secrets.
// Only then the gate uses the service key.
func (g *Gate) Resume(tx *kv.Tx, last synod.TxID, leaf [32]byte) error {
	s := g.unsealed
	latest, err := s.Fits(tx, last)
	if err != nil {
		return err
	}
	from, err := sealing.LatestSecret(tx)
	if err != nil {
		return err
	}
	// The tables name the secret, and former nodes know the older ones.
	if slices.ContainsFunc(s.Secrets, func(e secrets.Entry) bool { return e.From > from && e.From <= s.Committed.SeqNo+1 }) {
		return fmt.Errorf("%w: the ledger lacks a rekey that was committed: use the ledger of another node", ErrForged)
	}
	if err := g.proveRecovered(latest, last.SeqNo, leaf); err != nil {
		return fmt.Errorf("%w: use the ledger of another node", err)
	}
	s.Secrets = slices.DeleteFunc(s.Secrets, func(e secrets.Entry) bool { return e.From > from }) // never used
	g.resumed = latest
	g.inheritSealed(tx)
	return g.setServiceKey(s.Key, s.Certificate)
}

// RecoverUnsealed is Recover with the secrets of a resume, or else with the ledger secret that is
// sealed in dir (CCF: src/node/local_sealing.h).
func (g *Gate) RecoverUnsealed(tx *kv.Tx, dir *sealing.Dir) error {
	if g.resumed != nil {
		return g.restore(tx, g.resumed, g.unsealed.Secrets)
	}
	if allowed, err := sealing.Allowed(tx); err != nil || allowed == 0 {
		return errors.Join(err, sealing.ErrNotAllowed)
	}
	latest, err := dir.ReadSecret(g.origin - 1)
	if err != nil {
		return err
	}
	from, err := sealing.LatestSecret(tx)
	if err != nil {
		return err
	}
	if latest.From != from {
		return fmt.Errorf("the sealed secrets in %s are outdated: the newest is valid from entry %d, the ledger's last from entry %d", dir.Path(), latest.From, from)
	}
	return g.restore(tx, latest.Secret, nil)
}

// keyProofLabel separates these signatures from all others that the service's key makes.
const keyProofLabel = "synod: the node with this key has the service's\x00"

// keyProofDigest also covers the newest ledger secret. A rekey does not change the
// service's key. So a node that was removed before the rekey still has this key, but must
// not get the newer secrets.
func keyProofDigest(latest *secrets.Secret, node *x509.Certificate) [32]byte {
	raw := latest.Bytes()
	return sha256.Sum256(slices.Concat([]byte(keyProofLabel), raw[:], node.RawSubjectPublicKeyInfo))
}

// ProveSealed returns the proof that the node with this certificate has the sealed keys of a service.
// It returns nil if dir has none.
func ProveSealed(dir *sealing.Dir, service *Service, node *x509.Certificate) ([]byte, error) {
	sealed, err := dir.Read()
	if errors.Is(err, sealing.ErrNone) || err == nil && !sealed.Key.PublicKey.Equal(service.Key()) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return identity.SignDigest(sealed.Key, keyProofDigest(sealed.Secrets[len(sealed.Secrets)-1].Secret, node))
}

// HasSealed reports whether a node has proven that it has the keys from which this service resumes.
func (g *Gate) HasSealed(node *x509.Certificate, proof []byte) bool {
	return g.resumed != nil && len(proof) > 0 && identity.VerifyDigest(g.service.Key(), keyProofDigest(g.resumed, node), proof)
}
