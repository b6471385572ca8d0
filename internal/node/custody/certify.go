package custody

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/x509"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// Certify issues a certificate for the key in a request. tx has the evidence for this key.
func (g *Gate) Certify(tx tables.Reader, request string, from time.Time, days int) (string, error) {
	csr, err := identity.ParseCSR(request)
	if err != nil {
		return "", err
	}
	id := identity.NodeIDOf(csr.PublicKey)
	info, _, err := tables.GetJSON[tables.NodeInfo](tx, tables.Nodes, []byte(id))
	if err != nil {
		return "", err
	}
	if err := g.Admits(id, info.QuoteInfo); err != nil {
		return "", err
	}
	if g.OnHardware() { // its holder passes for the service, and a constitution can log it without leaving a row
		g.note(id, info.QuoteInfo)
	}
	return identity.Endorse(request, g.serviceKey, g.service.Certificate(), from, days)
}

// RenewService issues a new certificate for the service's key.
func (g *Gate) RenewService(from time.Time, days int) (string, error) {
	if err := g.Authenticated(); err != nil {
		return "", err
	}
	der, err := identity.SelfSigned(g.serviceKey, identity.SelfSignedRequest{RawSubject: g.service.Certificate().RawSubject, NotBefore: from, Days: days})
	if err != nil {
		return "", err
	}
	return identity.CertPEM(der), nil
}

// EndorseEpoch signs the COSE endorsement of the previous service's key.
func (g *Gate) EndorseEpoch(e cose.Endorsement) ([]byte, error) {
	if err := g.proven(); err != nil {
		return nil, err
	}
	return cose.SignEndorsement(g.serviceKey, e)
}

// EndorseFormer issues the certificate for an earlier service's key that old receipts need.
func (g *Gate) EndorseFormer(former *x509.Certificate, first, last synod.SeqNo) (string, error) {
	if err := g.proven(); err != nil {
		return "", err
	}
	return identity.EndorseService(former, first, last, g.serviceKey, g.service.Certificate())
}

// SignFounding lets the key that this node has just made say which key it replaces; see founding.IsSignedBy.
func (g *Gate) SignFounding(row *tables.Founding) (err error) {
	row.ServiceKey = g.service.Certificate().RawSubjectPublicKeyInfo
	row.Signature, err = ecdsa.SignASN1(rand.Reader, g.serviceKey, founding.SignedDigest(row.Statement))
	return err
}
