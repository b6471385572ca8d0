package cose

import (
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/internal/base/textfile"
)

// Types of the governance messages about keepers. Only Synod has them.
const (
	MsgKeeper       = "keeper"        // a member names or revokes its keeper; the payload is a Delegation
	MsgKeeperReport = "keeper_report" // a keeper says that it is alive
)

// HeaderDelegation marks a message that a keeper has signed for its member. It has the member's whole
// message of the type MsgKeeper, so that whoever knows the member's key can verify both.
const HeaderDelegation = "synod.gov.delegation"

const (
	delegationVersion = 1
	delegationSizeMax = 2 << 10 // a delegation takes about 600 bytes, and each message of the keeper repeats it
)

// Delegation lets a keeper's key act for a member in a recovery. It replaces the member's earlier one.
type Delegation struct {
	Version int `json:"version"`
	// Key is the keeper's public key (SubjectPublicKeyInfo). A delegation without one is a revocation.
	Key []byte `json:"key,omitempty"`
	// Since is the service's newest committed transaction when the member signed. It orders delegations.
	Since synod.SeqNo `json:"since"`

	// Header is that of the member's message. ParseDelegation sets it.
	Header GovHeader `json:"-"`

	message *Message
	keeper  *ecdsa.PublicKey
}

// EncodeDelegation returns the payload that names a keeper's key, or for nil, that revokes it.
func EncodeDelegation(keeper *ecdsa.PublicKey, since synod.SeqNo) ([]byte, error) {
	d := Delegation{Version: delegationVersion, Since: since}
	if keeper != nil {
		key, err := x509.MarshalPKIXPublicKey(keeper)
		if err != nil {
			return nil, fmt.Errorf("the keeper's key: %w", err)
		}
		d.Key = key
	}
	return json.Marshal(d)
}

// ParseDelegation reads a message of the type MsgKeeper. It verifies no signature.
func ParseDelegation(message []byte) (*Delegation, error) {
	if len(message) > delegationSizeMax {
		return nil, fmt.Errorf("the delegation has %d bytes, more than %d", len(message), delegationSizeMax)
	}
	m, err := Parse(message)
	if err != nil {
		return nil, fmt.Errorf("the delegation: %w", err)
	}
	d := &Delegation{message: m}
	d.Header, err = m.Gov()
	if err == nil {
		err = textfile.UnmarshalStrict(m.Payload, d)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("the delegation: %w", err)
	case d.Header.MsgType != MsgKeeper:
		// A member also signs proposals, whose text somebody else may have written.
		return nil, fmt.Errorf("the delegation has the type %.20q, want %s", d.Header.MsgType, MsgKeeper)
	case d.Header.Service == "":
		return nil, fmt.Errorf("the delegation must name its service in the header %s", HeaderService)
	case d.Version != delegationVersion:
		return nil, fmt.Errorf("the delegation has version %d, and this release reads version %d", d.Version, delegationVersion)
	case len(d.Key) == 0:
		return d, nil
	}
	key, err := x509.ParsePKIXPublicKey(d.Key)
	if err != nil {
		return nil, fmt.Errorf("the keeper's key: %w", err)
	}
	d.keeper, _ = key.(*ecdsa.PublicKey)
	if d.keeper == nil {
		return nil, errors.New("the keeper's key is no ECDSA key")
	}
	return d, nil
}

// Keeper returns the keeper's key, or nil for a revocation.
func (d *Delegation) Keeper() *ecdsa.PublicKey { return d.keeper }

// VerifyMemberOrKeeper verifies a governance message that a member has signed, or its keeper. In the second
// case it returns the delegation. The caller must then decide whether that still holds, and whether a
// keeper may send this message.
func (m *Message) VerifyMemberOrKeeper(member *ecdsa.PublicKey) (*Delegation, error) {
	h, err := m.Gov()
	if err != nil {
		return nil, err
	}
	if h.Delegation == "" {
		return nil, m.Verify(member, nil)
	}
	d, err := ParseDelegation([]byte(h.Delegation))
	switch {
	case err != nil:
		return nil, err
	case d.keeper == nil || d.Header.KID != h.KID:
		return nil, errors.New("the delegation names no keeper of this member")
	case h.Service == "":
		// Otherwise, a host could take it from the recovery that the keeper has checked to another one.
		return nil, fmt.Errorf("a keeper's message must name its service in the header %s", HeaderService)
	}
	err = d.message.Verify(member, nil)
	if err != nil {
		return nil, fmt.Errorf("the delegation: %w", err)
	}
	err = m.Verify(d.keeper, nil)
	if err != nil {
		return nil, err
	}
	return d, nil
}
