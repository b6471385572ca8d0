package identity

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"time"

	"synod"
)

// A poller is a key with which the managed service reads from nodes. Its certificate is signed by a
// member, but gives none of the member's rights. It only tells nodes whose requests these are.

// pollerName is the common name in a poller's certificate.
const pollerName = "Synod poller"

// NewPoller returns a new key and its certificate, which a member signs. Both are PEM.
func NewPoller(member synod.MemberID, signer crypto.Signer, now time.Time) (certPEM, keyPEM string, err error) {
	key, err := NewKey(Secp256r1)
	if err != nil {
		return "", "", err
	}
	own := &x509.Certificate{Subject: pkix.Name{CommonName: pollerName}, NotBefore: now, NotAfter: now.AddDate(10, 0, 0)}
	issuer := &x509.Certificate{Subject: pkix.Name{CommonName: string(member)}}
	der, err := x509.CreateCertificate(rand.Reader, own, issuer, &key.PublicKey, signer)
	if err != nil {
		return "", "", fmt.Errorf("sign the certificate for polls: %w", err)
	}
	keyPEM, err = KeyPEM(key)
	return CertPEM(der), keyPEM, err
}

// ParsePoller returns a poller's certificate and the member that it names, or nil for all other bytes.
// Anybody can name a member: the caller must check the signature with EndorsedBy.
func ParsePoller(der []byte) (*x509.Certificate, synod.MemberID) {
	if !bytes.Contains(der, []byte(pollerName)) { // quick for the certificates of users
		return nil, ""
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil || cert.Subject.CommonName != pollerName {
		return nil, ""
	}
	return cert, synod.MemberID(cert.Issuer.CommonName)
}
