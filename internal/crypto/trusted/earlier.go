package trusted

import (
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
)

// The PEM blocks that follow a certificate for each of its earlier keys. An earlier key's block is
// not of the type CERTIFICATE, because a program that ignores endorsements would trust it without limit.
const (
	blockEndorsement = "SYNOD ENDORSEMENT"
	blockEarlier     = "SYNOD EARLIER IDENTITY"
)

// Earlier is a key that a trusted service had before a recovery. It counts only where Covers says so.
type Earlier struct {
	certificate *x509.Certificate
	endorsement []byte // nil for a key from WithReplaced
	epoch       cose.Epoch
}

// WithEarlier returns the identity with the keys to which COSE endorsements, newest first, lead from
// its own key. Both arguments may be from anybody: certificates without an endorsement are ignored.
func (id Identity) WithEarlier(endorsements [][]byte, certificates []*x509.Certificate) (Identity, error) {
	if len(endorsements) == 0 {
		return id, nil
	}
	if id.certificate == nil {
		return Identity{}, errors.New("endorsements need the certificate of the service that has signed them")
	}
	key, ok := id.certificate.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return Identity{}, fmt.Errorf("the key of identity %s is no ECDSA key", id.fingerprint)
	}
	epochs, err := cose.FollowEndorsements(key, endorsements)
	if err != nil {
		return Identity{}, fmt.Errorf("identity %s: %w", id.fingerprint, err)
	}
	id.earlier = nil
	for i, epoch := range epochs {
		at := slices.IndexFunc(certificates, func(c *x509.Certificate) bool { return epoch.Key.Equal(c.PublicKey) })
		if at < 0 {
			return Identity{}, fmt.Errorf("the history does not have the certificate of the endorsed key %s", identity.ServiceKID(epoch.Key))
		}
		id.earlier = append(id.earlier, Earlier{certificates[at], endorsements[i], epoch})
	}
	return id, nil
}

// WithReplaced returns the identity with an older key that counts up to the transaction last, and with the keys
// that this one endorses. The caller must have verified the members' succession. Add the newest key first.
func (id Identity) WithReplaced(old Identity, last synod.TxID) Identity {
	replaced := Earlier{certificate: old.certificate, epoch: cose.Epoch{Last: last}}
	id.earlier = slices.Concat(id.earlier, []Earlier{replaced}, old.earlier)
	return id
}

// WithEarlierOf returns the identity with the earlier keys of another one. The caller must have verified that the
// identity's history contains the start of the other's. The other's own key is left out, because it has no limit.
func (id Identity) WithEarlierOf(other Identity) Identity {
	id.earlier = slices.Concat(id.earlier, other.earlier)
	return id
}

// Earlier returns the endorsed and the replaced keys, newest first. Match accepts none of them.
func (id Identity) Earlier() []Earlier { return slices.Clone(id.earlier) }

// HistoryPEM returns the certificate with its earlier keys and their endorsements, as ParseList reads them.
func (id Identity) HistoryPEM() []byte {
	text := id.PEM()
	for _, e := range id.earlier {
		if !e.Endorsed() {
			break // only a trust file can verify this key, and those behind it
		}
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: blockEndorsement, Bytes: e.endorsement})...)
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: blockEarlier, Bytes: e.certificate.Raw})...)
	}
	return text
}

// Fingerprint returns the fingerprint of the earlier key.
func (e Earlier) Fingerprint() string { return Fingerprint(e.certificate) }

// Endorsed reports whether a later key vouches for this one. Otherwise members have signed its succession.
func (e Earlier) Endorsed() bool { return e.endorsement != nil }

// Certificate returns a certificate of the earlier key.
func (e Earlier) Certificate() *x509.Certificate { return e.certificate }

// PEM returns a certificate of the earlier key.
func (e Earlier) PEM() []byte { return []byte(identity.CertPEM(e.certificate.Raw)) }

// Range returns the first and the last transaction for which the key is endorsed.
func (e Earlier) Range() (first, last synod.TxID) { return e.epoch.First, e.epoch.Last }

// Covers checks that the trusted service accepts a transaction that the earlier key has signed.
func (e Earlier) Covers(tx synod.TxID) error {
	switch {
	case tx.IsZero():
		return errors.New("an earlier identity signed it, and it names no transaction")
	case !e.epoch.Contains(tx) && !e.Endorsed():
		return fmt.Errorf("the replaced key %s signed transaction %s, but the recovery has kept its transactions only up to %s: "+
			"this one was lost, or somebody else has that key", e.Fingerprint(), tx, e.epoch.Last)
	case !e.epoch.Contains(tx):
		return fmt.Errorf("the earlier identity %s signed transaction %s, but the service has kept only its transactions %s to %s: "+
			"a recovery has lost this one, or somebody else has that key", e.Fingerprint(), tx, e.epoch.First, e.epoch.Last)
	}
	return nil
}
