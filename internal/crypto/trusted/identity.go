package trusted

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
)

// ErrEmpty is the error for input that names no service.
var ErrEmpty = errors.New("nothing says which service to trust: pass its certificate or its fingerprint")

// Identity is the key of a service that the user trusts. The zero value matches no key, so a
// caller that forgets to set one gets a refusal and not a skipped check.
type Identity struct {
	fingerprint string
	certificate *x509.Certificate // nil if the user gave only the fingerprint
	earlier     []Earlier         // newest first
}

// Fingerprint returns the name of a service's key: the SHA-256 of the public key, in hex. A renewal
// of the certificate does not change it.
func Fingerprint(cert *x509.Certificate) string {
	return sha256hex.Sum(cert.RawSubjectPublicKeyInfo)
}

// FromCertificate returns the identity with the key of a certificate. Its dates and names are ignored.
func FromCertificate(cert *x509.Certificate) Identity {
	return Identity{fingerprint: Fingerprint(cert), certificate: cert}
}

// ParseFingerprint reads a fingerprint as people copy it: in either case, with colons or spaces.
func ParseFingerprint(text string) (Identity, error) {
	digits := strings.Join(strings.Fields(strings.ReplaceAll(text, ":", " ")), "")
	if digits == "" {
		return Identity{}, ErrEmpty
	}
	digest, err := hex.DecodeString(digits)
	if err != nil || len(digest) != sha256.Size {
		return Identity{}, fmt.Errorf("%.100q is no fingerprint: want 64 hex digits", text)
	}
	return Identity{fingerprint: hex.EncodeToString(digest)}, nil
}

// Fingerprint returns the fingerprint of the trusted key.
func (id Identity) Fingerprint() string { return id.fingerprint }

// Certificate returns a certificate of the trusted key. For a fingerprint it is nil until Match has found one.
func (id Identity) Certificate() *x509.Certificate { return id.certificate }

// PEM returns the certificate alone, without whatever else was in its file. It is nil if Certificate is.
func (id Identity) PEM() []byte {
	if id.certificate == nil {
		return nil
	}
	return []byte(identity.CertPEM(id.certificate.Raw))
}

// Match checks that a certificate from an untrusted source has the trusted key, and returns the
// identity with that certificate. Anybody can put a public key into a certificate, so the caller
// must still verify a signature by it.
func (id Identity) Match(cert *x509.Certificate) (Identity, bool) {
	// Releases 0.1.0 and 0.2.0 printed the digest of the whole certificate as the fingerprint.
	if id.fingerprint != Fingerprint(cert) && id.fingerprint != sha256hex.Sum(cert.Raw) {
		return Identity{}, false
	}
	id.fingerprint, id.certificate = Fingerprint(cert), cert
	return id, true
}
