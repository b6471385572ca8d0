package note

import (
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/internal/base/textfile"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
)

// Types of messages. Each route of governance demands its own type, so none of these can serve as a ballot.
const (
	TypeComment   = "comment"
	TypeStatement = "source_statement"
	TypeCIKey     = "ci_key"
)

// Version is that of all three payloads.
const Version = 1

// SizeMax leaves room for a comment of 2,000 characters that all need an escape in JSON.
const SizeMax = 16 << 10

// List is a node's response with the notes on one proposal.
type List struct {
	Proposer synod.MemberID `json:"proposerId,omitempty"` // empty if the service has removed the proposal
	Value    []Member       `json:"value"`
}

// Member is an active member, with its signed messages.
type Member struct {
	ID          synod.MemberID  `json:"memberId"`
	Certificate string          `json:"certificate"`
	Data        json.RawMessage `json:"memberData,omitempty"`
	CIKey       []byte          `json:"ciKey,omitempty"` // the newest message of TypeCIKey
	Notes       [][]byte        `json:"notes,omitempty"`
}

// CIKey is the payload of TypeCIKey. Without a certificate, it is a revocation.
type CIKey struct {
	Version     int    `json:"version"`
	Certificate []byte `json:"certificate,omitempty"` // DER
}

// Message is a note, or a message of TypeCIKey.
type Message struct {
	cose.GovHeader
	Payload []byte

	signed *cose.Message
}

// Parse reads a message. It verifies no signature.
func Parse(message []byte) (*Message, error) {
	if len(message) > SizeMax {
		return nil, fmt.Errorf("the message has %d bytes, and may have at most %d", len(message), SizeMax)
	}
	m, err := cose.Parse(message)
	if err != nil {
		return nil, err
	}
	h, err := m.Gov()
	if err != nil {
		return nil, err
	}
	if m.Detached || !h.HasCreatedAt || h.Service == "" {
		return nil, fmt.Errorf("the message needs a payload, and the headers %s and %s", cose.HeaderCreatedAt, cose.HeaderService)
	}
	return &Message{GovHeader: h, Payload: m.Payload, signed: m}, nil
}

// CIKeyID returns the ID of the member's CI key, or "" if it has none. It verifies no signature.
func (m Member) CIKeyID() string {
	_, cert, err := ParseCIKey(m.CIKey)
	if err != nil || cert == nil {
		return ""
	}
	return string(identity.MemberIDOf(cert.Raw))
}

// ParseCIKey reads a message of TypeCIKey. The certificate is nil for a revocation. It verifies no signature.
func ParseCIKey(message []byte) (*Message, *x509.Certificate, error) {
	m, err := Parse(message)
	if err != nil {
		return nil, nil, err
	}
	var key CIKey
	err = textfile.UnmarshalStrict(m.Payload, &key)
	switch {
	case err != nil:
		return nil, nil, err
	case m.MsgType != TypeCIKey || key.Version != Version:
		return nil, nil, fmt.Errorf("the message has the type %.20q and version %d, want %s and %d", m.MsgType, key.Version, TypeCIKey, Version)
	case len(key.Certificate) == 0:
		return m, nil, nil
	}
	cert, err := x509.ParseCertificate(key.Certificate)
	return m, cert, err
}

// Verify checks that the message is a note on this proposal of the service with this key, and that the member
// has signed it. A statement may also be signed by the member's CI key.
func (m *Message) Verify(service, proposal string, by Member) error {
	switch {
	case m.MsgType != TypeComment && m.MsgType != TypeStatement:
		return fmt.Errorf("it has the type %.20q, want %s or %s", m.MsgType, TypeComment, TypeStatement)
	case m.Service != service:
		return errors.New("it was signed for another service, or before a recovery")
	case m.ProposalID != proposal:
		return errors.New("it was signed for another proposal")
	}
	member, err := identity.ParseCertPEM([]byte(by.Certificate))
	if err != nil || identity.MemberIDOf(member.Raw) != by.ID {
		return errors.New("the certificate is not the member's")
	}
	if m.KID == string(by.ID) {
		return m.signedBy(member)
	}
	naming, ci, err := ParseCIKey(by.CIKey)
	if err != nil || ci == nil || naming.signedBy(member) != nil {
		return errors.New("the signer is neither the member nor its CI key")
	}
	if m.MsgType != TypeStatement {
		return errors.New("a CI key may sign only source statements")
	}
	return m.signedBy(ci)
}

func (m *Message) signedBy(cert *x509.Certificate) error {
	key, ok := cert.PublicKey.(*ecdsa.PublicKey)
	if !ok || m.KID != string(identity.MemberIDOf(cert.Raw)) || m.signed.Verify(key, nil) != nil {
		return errors.New("its signature is invalid")
	}
	return nil
}
