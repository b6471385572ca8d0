package audit

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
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
	return Identity{Fingerprint: trusted.Fingerprint(c), Certificate: identity.CertPEM(c.Raw), First: first, certificate: c}
}

// identities lists the service's identities, and returns the present one with the keys that it endorses.
func (r *Report) identities(rec *Record, h *History, present *x509.Certificate) trusted.Identity {
	said := h.Services
	if len(said) == 0 && rec.Previous != "" {
		said = []service{{Certificate: rec.Previous}}
	}
	now := identityOf(present, synod.TxID{})
	for _, s := range said {
		switch c, err := identity.ParseCertPEM([]byte(s.Certificate)); {
		case err != nil:
			r.fail("the certificate of an earlier identity: %v", err)
		case trusted.Fingerprint(c) == now.Fingerprint:
			now.First = s.Since
		default:
			r.Identities = append(r.Identities, identityOf(c, s.Since))
		}
	}
	if len(r.Identities) < rec.Recoveries {
		r.note("the service reports %d recoveries, but shows only %d earlier identities", rec.Recoveries, len(r.Identities))
	}
	if rec.SecondIdentity || h.Unchecked > 0 {
		r.note("the service has or had a second identity, such as the ML-DSA identity of CCF 8. Its signatures and endorsements are not checked")
	}
	now.Present = true
	r.Identities = append(r.Identities, now)
	if len(r.Identities) > 1 {
		r.note("an endorsement shows that the present key accepts an earlier one, not that the earlier service agreed to the recovery")
	}
	alone := trusted.FromCertificate(present)
	endorsing, err := h.withEarlier(alone)
	if err != nil {
		r.fail("%v", err)
		return alone
	}
	for _, earlier := range endorsing.Earlier() {
		fingerprint := earlier.Fingerprint()
		for i := range r.Identities {
			if id := &r.Identities[i]; id.Fingerprint == fingerprint && !id.Present {
				id.Endorsed = true
				id.First, id.Last = earlier.Range()
			}
		}
	}
	return endorsing
}

// withEarlier adds the keys that an identity endorses. One that members have not opened endorses none.
func (h *History) withEarlier(present trusted.Identity) (trusted.Identity, error) {
	var chain [][]byte
	signer := present.Certificate().RawSubjectPublicKeyInfo
	for _, row := range slices.Backward(h.Endorsements) {
		bySigner := bytes.Equal(row.EndorsingKey, signer)
		if !bySigner && len(chain) == 0 {
			continue // a trust file can name a key that a later recovery has replaced
		}
		if !bySigner {
			break
		}
		e, _, err := cose.ParseEndorsement(row.Endorsement)
		if err != nil {
			return trusted.Identity{}, fmt.Errorf("an endorsement does not verify: %w", err)
		}
		if e.EpochEnd.IsZero() {
			break // the first identity endorses itself, which adds no key
		}
		chain = append(chain, row.Endorsement)
		signer = e.EndorsedKey
	}
	var certificates []*x509.Certificate
	for _, s := range h.Services {
		if c, err := identity.ParseCertPEM([]byte(s.Certificate)); err == nil { // WithEarlier names one that it lacks
			certificates = append(certificates, c)
		}
	}
	return present.WithEarlier(chain, certificates)
}

// WithEarlier returns a trusted identity, which must have its certificate, with the keys that it endorses in the record.
func (r *Record) WithEarlier(present trusted.Identity) (trusted.Identity, error) {
	if r.History == nil {
		return trusted.Identity{}, fmt.Errorf("the node shows no endorsements: %s", cut(r.NoHistory, textMax))
	}
	return r.History.withEarlier(present)
}

// receipt verifies a receipt of the audited service. named says that the caller trusts that service.
func (r *Report) receipt(body []byte, service trusted.Identity, named bool) {
	v, err := report.VerifyReceipt(body, trusted.List{service}, receipt.Options{})
	for i := range v.Steps {
		v.Steps[i].Value, v.Steps[i].Text = cut(v.Steps[i].Value, textMax), cut(v.Steps[i].Text, textMax)
	}
	v.Error = cut(v.Error, textMax)
	if !named {
		v.Trusted = nil // the key is from the record
	}
	r.Receipt = v
	if err != nil {
		r.fail("the receipt does not verify: %v", err)
		return
	}
	r.ReceiptBy = cmp.Or(v.Earlier, r.Fingerprint)
}
