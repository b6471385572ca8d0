package client

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"log/slog"
	"math/big"

	"synod"
	"synod/internal/base/redact"
	"synod/internal/base/textfile"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/leak"
)

// Signer signs governance messages for one member. KeySigner has the key in memory; another
// implementation can use a hardware security module.
type Signer interface {
	// ID is the hex SHA-256 of the member's DER certificate.
	ID() synod.MemberID
	// Curve is the key's curve: P-256, P-384 or P-521.
	Curve() elliptic.Curve
	// SignDigest signs a digest: SHA-256, SHA-384 or SHA-512, by the curve.
	// The signature is r‖s, each padded to the curve's size, or ASN.1 DER.
	SignDigest(digest []byte) ([]byte, error)
}

// KeySigner signs with an ECDSA key in memory. It is safe for concurrent use.
type KeySigner struct {
	id  synod.MemberID
	key *ecdsa.PrivateKey
}

// Format hides the key from every verb of package fmt.
func (s *KeySigner) Format(f fmt.State, verb rune) { redact.Struct{}.Format(f, verb) }

// LogValue hides the key.
func (s *KeySigner) LogValue() slog.Value { return redact.Struct{}.LogValue() }

// NewKeySigner returns a signer for a member. certPEM has the member's certificate, alone or with
// its chain in any order. keyPEM has the matching private key (PKCS#8 or SEC 1). Both may be DER.
func NewKeySigner(certPEM, keyPEM []byte) (*KeySigner, error) {
	private, err := anykey.Private(keyPEM)
	if err != nil {
		return nil, fmt.Errorf("member key: %w", err)
	}
	cert, _, err := anykey.Chain(certPEM, private)
	if err != nil {
		return nil, fmt.Errorf("member certificate: %w", err)
	}
	key, ok := private.(*ecdsa.PrivateKey)
	if !ok {
		return nil, notECDSA(cert)
	}
	return &KeySigner{id: identity.MemberIDOf(cert.Raw), key: key}, nil
}

// MemberOf returns the ID and the public key from the PEM certificate of a member, or of a user
// with an ECDSA key. Of a chain in any order, it takes the leaf.
func MemberOf(certPEM []byte) (synod.MemberID, *ecdsa.PublicKey, error) {
	cert, err := anykey.Leaf(certPEM)
	if err != nil {
		return "", nil, fmt.Errorf("member certificate: %w", err)
	}
	pub, ok := cert.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return "", nil, notECDSA(cert)
	}
	return identity.MemberIDOf(cert.Raw), pub, nil
}

func notECDSA(cert *x509.Certificate) error {
	return fmt.Errorf("member certificate: its key is %s, but members sign with ECDSA on P-256, P-384 or P-521; make such a key with: synod member keygen --name NAME",
		cert.PublicKeyAlgorithm)
}

// ID implements Signer.
func (s *KeySigner) ID() synod.MemberID { return s.id }

// Curve implements Signer.
func (s *KeySigner) Curve() elliptic.Curve { return s.key.Curve }

// SignDigest implements Signer.
func (s *KeySigner) SignDigest(digest []byte) ([]byte, error) {
	return s.key.Sign(rand.Reader, digest, nil)
}

// Kind is the type of a governance message, its header ccf.gov.msg.type.
type Kind string

// The kinds of governance messages that this package sends.
const (
	KindProposal    Kind = "proposal"
	KindBallot      Kind = "ballot"
	KindWithdrawal  Kind = "withdrawal"
	KindAck         Kind = "ack"
	KindStateDigest Kind = "state_digest"
	// KindRecoveryShare sends a recovery share.
	KindRecoveryShare Kind = "recovery_share"
	// KindSuccession publishes a statement for trust files.
	KindSuccession Kind = cose.MsgSuccession
	// KindKeeper names or revokes the member's keeper.
	KindKeeper Kind = cose.MsgKeeper
	// KindKeeperReport says that a keeper is alive.
	KindKeeperReport Kind = cose.MsgKeeperReport
)

// Message is a governance message before it is signed.
type Message struct {
	Kind       Kind
	ProposalID string // for ballots and withdrawals
	CreatedAt  int64  // seconds since the epoch
	Payload    []byte
	// Service is the ID of the service (see ServiceIDOf) that the message is for. Other
	// services reject the message; CCF ignores this field.
	Service string
	// ServiceOnly makes the service reject later messages of this member that do not name a
	// service. Members who also use CCF's tools must not set it.
	ServiceOnly bool
}

// ServiceIDOf returns the ID of the service with a PEM certificate: the hex SHA-256 of its
// public key in DER. The ID stays the same when the certificate is renewed, and changes
// when members recover the service.
func ServiceIDOf(certPEM []byte) (string, error) {
	cert, err := textfile.Certificate(certPEM)
	if err != nil {
		return "", fmt.Errorf("service certificate: %w", err)
	}
	return identity.ServiceKID(cert.PublicKey), nil
}

// Unsigned is a governance message without its signature. To sign it elsewhere, sign Digest
// there and pass the signature to Finish.
type Unsigned struct {
	curve    elliptic.Curve
	digest   []byte
	assemble func([]byte) ([]byte, error)
}

// Prepare encodes a message for the member id, whose key is on the curve. It refuses a payload
// with a private key in any usual encoding, because the ledger shows the message to everybody.
func Prepare(id synod.MemberID, curve elliptic.Curve, m Message) (*Unsigned, error) {
	return prepare(id, curve, m, "")
}

func prepare(id synod.MemberID, curve elliptic.Curve, m Message, delegation string) (*Unsigned, error) {
	alg, err := cose.AlgorithmOf(&ecdsa.PublicKey{Curve: curve})
	if err != nil {
		return nil, fmt.Errorf("member key: %w", err)
	}
	if m.CreatedAt < 0 {
		return nil, fmt.Errorf("created at %d: want seconds since the epoch", m.CreatedAt)
	}
	if err := leak.Check("the message", m.Payload); err != nil {
		return nil, err
	}
	h := cose.GovHeader{
		MsgType: string(m.Kind), HasMsgType: true,
		CreatedAt: uint64(m.CreatedAt), HasCreatedAt: true,
		ProposalID: m.ProposalID, HasProposalID: m.ProposalID != "",
		Service: m.Service, ServiceOnly: m.ServiceOnly, Delegation: delegation,
	}
	tbs, assemble, err := cose.PrepareGov(alg, string(id), h, m.Payload)
	if err != nil {
		return nil, fmt.Errorf("encode governance message: %w", err)
	}
	digest, err := cose.Digest(alg, tbs)
	if err != nil {
		return nil, fmt.Errorf("encode governance message: %w", err)
	}
	return &Unsigned{curve: curve, digest: digest, assemble: assemble}, nil
}

// Digest returns the digest to sign: SHA-256, SHA-384 or SHA-512 by the curve
// (RFC 9053, section 2.1).
func (u *Unsigned) Digest() []byte { return u.digest }

// Finish adds the signature over Digest, as r‖s or ASN.1 DER, and returns the COSE_Sign1
// body to send.
func (u *Unsigned) Finish(signature []byte) ([]byte, error) {
	raw, err := rawSignature(u.curve, signature)
	if err != nil {
		return nil, err
	}
	return u.assemble(raw)
}

// Sign prepares, signs and finishes a message.
func Sign(s Signer, m Message) ([]byte, error) {
	u, err := prepare(s.ID(), s.Curve(), m, delegationOf(s))
	if err != nil {
		return nil, err
	}
	signature, err := s.SignDigest(u.Digest())
	if err != nil {
		return nil, fmt.Errorf("sign: %w", err)
	}
	return u.Finish(signature)
}

// rawSignature converts a signature in either format to r‖s.
func rawSignature(curve elliptic.Curve, signature []byte) ([]byte, error) {
	size := (curve.Params().BitSize + 7) / 8
	if len(signature) == 2*size {
		return signature, nil
	}
	r, s, err := parseDER(signature)
	if err != nil || len(r) > size || len(s) > size {
		return nil, fmt.Errorf("signature of %d bytes: neither r‖s (%d bytes) nor ASN.1 DER", len(signature), 2*size)
	}
	raw := make([]byte, 2*size)
	copy(raw[size-len(r):size], r)
	copy(raw[2*size-len(s):], s)
	return raw, nil
}

func parseDER(signature []byte) (r, s []byte, err error) {
	var pair struct{ R, S *big.Int }
	rest, err := asn1.Unmarshal(signature, &pair)
	if err != nil || len(rest) != 0 || pair.R.Sign() <= 0 || pair.S.Sign() <= 0 {
		return nil, nil, errors.New("not an ECDSA signature")
	}
	return pair.R.Bytes(), pair.S.Bytes(), nil
}
