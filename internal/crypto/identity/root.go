package identity

import (
	"crypto/ecdsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"time"
)

// A host sets a node's clock, so the certificates of a lasting root take no date from it. RFC 5280 §4.1.2.5 has this end
// for a certificate that does not expire. The nodes' own certificates still do.
var (
	rootFrom = time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)
	rootTo   = time.Date(yearMax, time.December, 31, 23, 59, 59, 0, time.UTC)
)

// NewRoot returns the self-signed certificate of a lasting root, in DER. Each root has another name, so that a client
// can trust two while one replaces the other.
func NewRoot(key *ecdsa.PrivateKey) ([]byte, error) {
	name, err := rawName(fmt.Sprintf("CN=Synod lasting root %.16s", ServiceKID(&key.PublicKey)))
	if err != nil {
		return nil, err
	}
	keyID, err := subjectKeyID(&key.PublicKey)
	if err != nil {
		return nil, err
	}
	exts := []pkix.Extension{basicConstraintsCA(), keyUsageCA(), skiExtension(keyID), akiExtension(keyID)}
	return issue(&key.PublicKey, name, name, key, nil, rootFrom, rootTo, exts)
}

// CertifyService returns a root's certificate for a service's name and key, in DER. It links the nodes' certificates to the root.
func CertifyService(service *x509.Certificate, rootKey *ecdsa.PrivateKey, root *x509.Certificate) ([]byte, error) {
	keyID, err := issuerKeyID(service)
	if err != nil {
		return nil, err
	}
	exts := []pkix.Extension{basicConstraintsCA(), keyUsageCA(), skiExtension(keyID), akiExtension(root.SubjectKeyId)}
	return issue(service.PublicKey, service.RawSubject, root.RawSubject, rootKey, root, rootFrom, rootTo, exts)
}
