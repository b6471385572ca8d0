package identity

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha1" //nolint:gosec // RFC 5280 §4.2.1.2 names keys by SHA-1; nothing rests on it
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"time"

	"synod"
)

// ErrValidity is the error for a validity period that is empty, negative or
// too long.
var ErrValidity = errors.New("identity: invalid validity period")

// yearMin and yearMax bound validity periods: what X.509 can write.
const (
	yearMin = 1950
	yearMax = 9999
)

var (
	oidSKI              = asn1.ObjectIdentifier{2, 5, 29, 14}
	oidKeyUsage         = asn1.ObjectIdentifier{2, 5, 29, 15}
	oidSAN              = asn1.ObjectIdentifier{2, 5, 29, 17}
	oidBasicConstraints = asn1.ObjectIdentifier{2, 5, 29, 19}
	oidAKI              = asn1.ObjectIdentifier{2, 5, 29, 35}
	oidExtKeyUsage      = asn1.ObjectIdentifier{2, 5, 29, 37}
)

// SelfSignedRequest has the content of a self-signed certificate.
type SelfSignedRequest struct {
	Subject    string    // "CN=CCF Service"; keys C, CN, DC, emailAddress, GN, L, O, OU, SN, ST, street, title
	RawSubject []byte    // DER; used instead of Subject if not nil
	SANs       []string  // "iPAddress:…", "dNSName:…"; none for a service
	NotBefore  time.Time // rounded down to seconds
	Days       int       // at least 1; valid until NotBefore + Days - 1 s, because RFC 5280 includes the last second
}

// SelfSigned returns the self-signed certificate of a service or a node, in DER. It is a CA
// certificate with a path length of 1. For an invalid period the error is ErrValidity.
func SelfSigned(key *ecdsa.PrivateKey, r SelfSignedRequest) ([]byte, error) {
	name, err := r.RawSubject, error(nil)
	if name == nil {
		if name, err = rawName(r.Subject); err != nil {
			return nil, err
		}
	}
	san, hasSAN, err := sanExtension(r.SANs)
	if err != nil {
		return nil, err
	}
	from, to, err := period(r.NotBefore, r.Days)
	if err != nil {
		return nil, err
	}
	keyID, err := subjectKeyID(&key.PublicKey)
	if err != nil {
		return nil, err
	}
	exts := []pkix.Extension{basicConstraintsCA(), keyUsageCA(), skiExtension(keyID), akiExtension(keyID)}
	if hasSAN {
		exts = append(exts, san)
	}
	return issue(&key.PublicKey, name, name, key, nil, from, to, exts)
}

// NewCSR returns a certificate request (PKCS #10) in PEM. It is signed with SHA-512, as in
// CCF.
func NewCSR(key *ecdsa.PrivateKey, subject string, sans []string) (string, error) {
	name, err := rawName(subject)
	if err != nil {
		return "", err
	}
	template := x509.CertificateRequest{RawSubject: name, SignatureAlgorithm: x509.ECDSAWithSHA512}
	san, hasSAN, err := sanExtension(sans)
	if err != nil {
		return "", err
	}
	if hasSAN {
		template.ExtraExtensions = []pkix.Extension{san}
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &template, key)
	if err != nil {
		return "", fmt.Errorf("certificate request: %w", err)
	}
	return encode(pemCSR, der), nil
}

// Endorse issues a certificate for a certificate request, in PEM. It is not a CA
// certificate, and has the alternative names of the request. Endorse checks the signature
// of the request. The certificate is valid from notBefore for days, as in
// SelfSignedRequest. For an invalid period the error is ErrValidity.
func Endorse(csrPEM string, issuerKey *ecdsa.PrivateKey, issuerCert *x509.Certificate, notBefore time.Time, days int) (string, error) {
	csr, err := ParseCSR(csrPEM)
	if err != nil {
		return "", err
	}
	from, to, err := period(notBefore, days)
	if err != nil {
		return "", err
	}
	keyID, err := subjectKeyID(csr.PublicKey)
	if err != nil {
		return "", err
	}
	issuerID, err := issuerKeyID(issuerCert)
	if err != nil {
		return "", err
	}
	exts := []pkix.Extension{
		{Id: oidBasicConstraints, Critical: true, Value: []byte{0x30, 0}},
		skiExtension(keyID), akiExtension(issuerID),
	}
	for _, e := range csr.Extensions {
		if e.Id.Equal(oidSAN) {
			exts = append(exts, e)
		}
	}
	der, err := issue(csr.PublicKey, csr.RawSubject, issuerCert.RawSubject, issuerKey, issuerCert, from, to, exts)
	if err != nil {
		return "", err
	}
	return CertPEM(der), nil
}

// EndorseService issues a CA certificate for the key of an older service identity, in PEM.
// It has the subject and key of the old certificate, and the validity of the issuer's.
// Receipts from before a recovery contain it (CCF: src/node/historical_queries_utils.cpp).
//
// Anybody can get this certificate, so it has two limits that CCF's has not. Its alternative name
// has the old key's epoch, the transactions first to last, which package receipt checks. And its
// extended key usage lacks serverAuth, so that curl and others accept no TLS server below it.
// clientAuth stays, because CCF's ccf.receipt.check_cert_chain demands it.
func EndorseService(old *x509.Certificate, first, last synod.SeqNo, issuerKey *ecdsa.PrivateKey, issuerCert *x509.Certificate) (string, error) {
	keyID, err := subjectKeyID(old.PublicKey)
	if err != nil {
		return "", err
	}
	issuerID, err := issuerKeyID(issuerCert)
	if err != nil {
		return "", err
	}
	uri := asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: fmt.Appendf(nil, "synod:epoch:%d-%d", first, last)}
	epoch, err := asn1.Marshal([]asn1.RawValue{uri})
	if err != nil {
		return "", err
	}
	exts := []pkix.Extension{
		basicConstraintsCA(), keyUsageCA(), skiExtension(keyID), akiExtension(issuerID),
		clientAuthOnly(),
		{Id: oidSAN, Value: epoch},
	}
	der, err := issue(old.PublicKey, old.RawSubject, issuerCert.RawSubject, issuerKey, issuerCert,
		issuerCert.NotBefore, issuerCert.NotAfter, exts)
	if err != nil {
		return "", err
	}
	return CertPEM(der), nil
}

// period computes a validity period.
func period(from time.Time, days int) (time.Time, time.Time, error) {
	if days < 1 || days > (yearMax-yearMin+1)*366 {
		return time.Time{}, time.Time{}, fmt.Errorf("%w: %d days", ErrValidity, days)
	}
	from = from.UTC().Truncate(time.Second)
	to := from.AddDate(0, 0, days).Add(-time.Second)
	if from.Year() < yearMin || to.Year() > yearMax {
		return time.Time{}, time.Time{}, fmt.Errorf("%w: %d days from %s", ErrValidity, days, from.Format(time.DateTime))
	}
	return from, to, nil
}

// issue signs a certificate with exactly the given extensions in their order.
// A nil issuerCert is a self-signed one.
func issue(pub crypto.PublicKey, subject, issuer []byte, key *ecdsa.PrivateKey, issuerCert *x509.Certificate,
	from, to time.Time, exts []pkix.Extension,
) ([]byte, error) {
	template := &x509.Certificate{
		SerialNumber: newSerial(), RawSubject: subject, NotBefore: from, NotAfter: to, ExtraExtensions: exts,
	}
	parent := &x509.Certificate{RawSubject: issuer}
	if issuerCert != nil {
		parent.PublicKey = issuerCert.PublicKey
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, pub, key)
	if err != nil {
		return nil, fmt.Errorf("issue certificate: %w", err)
	}
	return der, nil
}

// newSerial returns a random positive serial number of 16 bytes at most.
func newSerial() *big.Int {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails
	serial := new(big.Int).SetBytes(b)
	if serial.Sign() == 0 {
		serial.SetInt64(1)
	}
	return serial
}

// subjectKeyID is the SHA-1 of the key's bit string (RFC 5280 §4.2.1.2).
func subjectKeyID(pub crypto.PublicKey) ([]byte, error) {
	der, err := PublicKeyDER(pub)
	if err != nil {
		return nil, err
	}
	var spki struct {
		Algorithm pkix.AlgorithmIdentifier
		Key       asn1.BitString
	}
	if _, err := asn1.Unmarshal(der, &spki); err != nil {
		return nil, fmt.Errorf("public key: %w", err)
	}
	sum := sha1.Sum(spki.Key.Bytes) //nolint:gosec // as above
	return sum[:], nil
}

// issuerKeyID is what an issuer calls its key.
func issuerKeyID(cert *x509.Certificate) ([]byte, error) {
	if len(cert.SubjectKeyId) > 0 {
		return cert.SubjectKeyId, nil
	}
	return subjectKeyID(cert.PublicKey)
}

func basicConstraintsCA() pkix.Extension { // CA:TRUE, pathlen:1
	return pkix.Extension{Id: oidBasicConstraints, Critical: true, Value: []byte{0x30, 6, 1, 1, 0xff, 2, 1, 1}}
}

func keyUsageCA() pkix.Extension { // digitalSignature, keyCertSign
	return pkix.Extension{Id: oidKeyUsage, Critical: true, Value: []byte{3, 2, 2, 0x84}}
}

func clientAuthOnly() pkix.Extension { // extended key usage 1.3.6.1.5.5.7.3.2
	return pkix.Extension{Id: oidExtKeyUsage, Value: []byte{0x30, 10, 6, 8, 0x2b, 6, 1, 5, 5, 7, 3, 2}}
}

func skiExtension(id []byte) pkix.Extension {
	return pkix.Extension{Id: oidSKI, Value: append([]byte{4, byte(len(id))}, id...)} //nolint:gosec // a key ID has 20 bytes
}

func akiExtension(id []byte) pkix.Extension {
	return pkix.Extension{Id: oidAKI, Value: append([]byte{0x30, byte(len(id) + 2), 0x80, byte(len(id))}, id...)} //nolint:gosec // a key ID has 20 bytes
}

// ParseCSR reads a certificate request in PEM, and verifies its signature.
func ParseCSR(text string) (*x509.CertificateRequest, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil || block.Type != pemCSR {
		return nil, fmt.Errorf("certificate request: %w", ErrNoPEM)
	}
	csr, err := x509.ParseCertificateRequest(block.Bytes)
	if err == nil {
		err = csr.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("certificate request: %w", err)
	}
	return csr, nil
}
