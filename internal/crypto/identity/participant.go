package identity

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509/pkix"
	"fmt"
	"strings"
	"time"

	"synod/internal/base/redact"
)

// participantDays is the validity of members' and users' certificates.
const participantDays = 365

// Participant is the identity of a member or a user.
type Participant struct {
	redact.Struct

	Key     *ecdsa.PrivateKey
	KeyPEM  string // PKCS #8
	CertPEM string
	CertDER []byte
}

// NewMember returns a new key and self-signed certificate for a member, like CCF's
// keygenerator.sh: CN=name, valid for 365 days from now. The curve "" means Secp384r1. The
// member's ID is MemberIDOf(CertDER).
func NewMember(name string, c Curve, now time.Time) (*Participant, error) {
	return newParticipant(name, c, now)
}

// NewUser does the same as NewMember for a user. The user's ID is UserIDOf(CertDER).
func NewUser(name string, c Curve, now time.Time) (*Participant, error) {
	return newParticipant(name, c, now)
}

func newParticipant(name string, c Curve, now time.Time) (*Participant, error) {
	if strings.ContainsAny(name, ",=/") {
		return nil, fmt.Errorf("participant name %q: must not contain any of , = /", name)
	}
	subject, err := rawName("CN=" + name)
	if err != nil {
		return nil, err
	}
	key, err := NewKey(c)
	if err != nil {
		return nil, err
	}
	keyID, err := subjectKeyID(&key.PublicKey)
	if err != nil {
		return nil, err
	}
	from, to, err := period(now, participantDays)
	if err != nil {
		return nil, err
	}
	// The extensions that openssl's own configuration adds, in its order.
	exts := []pkix.Extension{
		skiExtension(keyID), akiExtension(keyID),
		{Id: oidBasicConstraints, Critical: true, Value: []byte{0x30, 3, 1, 1, 0xff}},
	}
	der, err := issue(&key.PublicKey, subject, subject, key, nil, from, to.Add(time.Second), exts)
	if err != nil {
		return nil, err
	}
	keyPEM, err := KeyPEM(key)
	if err != nil {
		return nil, err
	}
	return &Participant{Key: key, KeyPEM: keyPEM, CertPEM: CertPEM(der), CertDER: der}, nil
}

// NewEncryptionKey returns a member's new RSA-2048 key for recovery shares: the private key
// as PKCS #8 and the public key, both in PEM.
func NewEncryptionKey() (keyPEM, publicPEM string, err error) {
	key, publicPEM, err := NewNodeEncryptionKey()
	if err != nil {
		return "", "", err
	}
	keyPEM, err = KeyPEM(key)
	return keyPEM, publicPEM, err
}

// NewNodeEncryptionKey returns a node's new key for ledger secrets (RSA-2048, exponent
// 65537), and its public key in PEM.
func NewNodeEncryptionKey() (*rsa.PrivateKey, string, error) {
	key, err := rsa.GenerateKey(rand.Reader, rsaBits)
	if err != nil {
		return nil, "", fmt.Errorf("make encryption key: %w", err)
	}
	publicPEM, err := PublicKeyPEM(&key.PublicKey)
	return key, publicPEM, err
}
