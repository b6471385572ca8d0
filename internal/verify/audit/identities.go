package audit

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/verify/report"
	"synod/receipt"
)

// Identity is a key that the service has had. Each recovery makes a new one.
type Identity struct {
	Fingerprint string `json:"fingerprint"`
	Certificate string `json:"certificate"` // PEM
	Present     bool   `json:"present"`
	// Endorsed reports whether verified endorsements lead from the present key to this one, for the
	// transactions from First to Last. Otherwise these are the service's word, or zero.
	Endorsed bool       `json:"endorsed"`
	First    synod.TxID `json:"first,omitzero"`
	Last     synod.TxID `json:"last,omitzero"`

	certificate *x509.Certificate
}

func identityOf(c *x509.Certificate, first synod.TxID) Identity {
	return Identity{Fingerprint: fingerprint(c), Certificate: identity.CertPEM(c.Raw), First: first, certificate: c}
}

// identities lists the service's identities, and follows the endorsements from the present one.
func (r *Report) identities(rec *Record, h *History, present *x509.Certificate) {
	said := h.Services
	if len(said) == 0 && rec.Previous != "" {
		said = []service{{Certificate: rec.Previous}}
	}
	now := identityOf(present, synod.TxID{})
	for _, s := range said {
		switch c, err := identity.ParseCertPEM([]byte(s.Certificate)); {
		case err != nil:
			r.fail("the certificate of an earlier identity: %v", err)
		case fingerprint(c) == now.Fingerprint:
			now.First = s.Since
		default:
			r.Identities = append(r.Identities, identityOf(c, s.Since))
		}
	}
	if len(r.Identities) < rec.Recoveries {
		r.note("the service reports %d recoveries, but shows only %d earlier identities", rec.Recoveries, len(r.Identities))
	}
	now.Present = true
	r.Identities = append(r.Identities, now)
	if err := r.endorse(h); err != nil {
		r.fail("%v", err)
	}
	if len(r.Identities) > 1 {
		r.note("an endorsement shows that the present key accepts an earlier one, not that the earlier service agreed to the recovery")
	}
}

// endorse marks the identities to which endorsements lead. An identity that members never opened has none.
func (r *Report) endorse(h *History) error {
	at := len(r.Identities) - 1
	for _, row := range slices.Backward(h.Endorsements) {
		signer := &r.Identities[at]
		if !bytes.Equal(row.EndorsingKey, signer.certificate.RawSubjectPublicKeyInfo) {
			return nil
		}
		e, message, err := cose.ParseEndorsement(row.Endorsement)
		if key, ok := signer.certificate.PublicKey.(*ecdsa.PublicKey); !ok {
			err = errors.New("its key is no ECDSA key")
		} else if err == nil {
			err = message.Verify(key, nil)
		}
		if err != nil {
			return fmt.Errorf("the endorsement by identity %s does not verify: %w", signer.Fingerprint, err)
		}
		if e.EpochEnd.IsZero() {
			return nil // the first identity endorses itself
		}
		// Whoever has an old key can sign further endorsements. They must lead into the past.
		if signer.Endorsed && e.EpochEnd.SeqNo >= signer.First.SeqNo {
			return fmt.Errorf("identity %s endorses a key up to %s, which is not before its own time", signer.Fingerprint, e.EpochEnd)
		}
		at = slices.IndexFunc(r.Identities[:at], func(id Identity) bool { return bytes.Equal(id.certificate.RawSubjectPublicKeyInfo, e.EndorsedKey) })
		if at < 0 {
			return fmt.Errorf("identity %s endorses a key that the history does not have before it", signer.Fingerprint)
		}
		id := &r.Identities[at]
		id.Endorsed, id.First, id.Last = true, e.EpochStart, e.EpochEnd
	}
	return nil
}

// receipt verifies a receipt with the identity that has signed it. One that was saved before a
// recovery has no endorsement, or one by a key that has been replaced since.
func (r *Report) receipt(body []byte) {
	last := len(r.Identities) - 1
	verify := func(id Identity) (*report.Receipt, error) {
		return report.VerifyReceipt(body, receipt.Options{ServiceCert: []byte(id.Certificate)})
	}
	v, err := verify(r.Identities[last])
	by := r.Fingerprint
	if errors.Is(err, receipt.ErrWrongService) {
		body = report.WithoutEndorsements(body)
		for _, id := range r.Identities[:last] {
			if earlier, failed := verify(id); failed == nil {
				v, by, err = earlier, id.Fingerprint, id.covers(earlier.TransactionID)
				v.Steps = append(v.Steps, endorsedStep(id, err))
				break
			}
		}
	}
	for i := range v.Steps {
		v.Steps[i].Value, v.Steps[i].Text = cut(v.Steps[i].Value, textMax), cut(v.Steps[i].Text, textMax)
	}
	if r.Receipt = v; err != nil {
		v.Verified, v.Error = false, cut(err.Error(), textMax)
		r.fail("the receipt does not verify: %v", err)
		return
	}
	r.ReceiptBy = by
}

func endorsedStep(id Identity, err error) report.Step {
	s := report.Step{Name: "the present identity endorses the earlier one", Result: report.OK}
	if err != nil {
		s.Result, s.Text = report.Failed, err.Error()
	} else {
		s.Value = fmt.Sprintf("for transactions %s to %s", id.First, id.Last)
	}
	return s
}

// covers checks that the present service accepts a transaction that an earlier identity has signed.
func (id *Identity) covers(tx synod.TxID) error {
	switch {
	case !id.Endorsed:
		return fmt.Errorf("the earlier identity %s signed it, but the node shows no endorsement of that key", id.Fingerprint)
	case tx.IsZero():
		return errors.New("an earlier identity signed it, and it names no transaction")
	case tx.SeqNo < id.First.SeqNo || tx.SeqNo > id.Last.SeqNo || tx.View < id.First.View || tx.View > id.Last.View:
		return fmt.Errorf("the earlier identity %s signed transaction %s, but the service has kept only its transactions %s to %s: "+
			"a recovery has lost this one, or somebody else has that key", id.Fingerprint, tx, id.First, id.Last)
	}
	return nil
}
