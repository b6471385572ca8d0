package cose

import (
	"fmt"
)

// Protected headers of governance messages
// (CCF: src/endpoints/authentication/cose_auth.cpp).
const (
	HeaderMsgType    = "ccf.gov.msg.type"
	HeaderProposalID = "ccf.gov.msg.proposal_id"
	HeaderCreatedAt  = "ccf.gov.msg.created_at"
)

// Protected headers that only Synod uses. CCF and its tools neither send nor read them.
const (
	// HeaderService has the identity.ServiceKID of the service that a message is for. Other
	// services refuse the message.
	HeaderService = "synod.gov.service"
	// HeaderServiceOnly is true if the service must refuse later messages of this signer
	// that do not name a service.
	HeaderServiceOnly = "synod.gov.service_only"
)

// Types of governance messages (CCF: python/src/ccf/cose.py).
const (
	MsgProposal      = "proposal"
	MsgBallot        = "ballot"
	MsgWithdrawal    = "withdrawal"
	MsgAck           = "ack"
	MsgStateDigest   = "state_digest"
	MsgRecoveryShare = "recovery_share"
)

// MsgSuccession is the type of a member's statement for trust files. Only Synod has it.
const MsgSuccession = "succession"

// GovHeader is the protected header of a member's signed request.
type GovHeader struct {
	Alg        int64
	KID        string // member ID: 64 hex characters, not checked
	MsgType    string
	ProposalID string
	CreatedAt  uint64 // seconds since 1970, at most 2^63-1
	Service    string // value of HeaderService
	// ServiceOnly is the value of HeaderServiceOnly.
	ServiceOnly bool
	// Delegation has the bytes of HeaderDelegation. It is empty unless a keeper has signed.
	Delegation string

	// These report whether a header is present. Its value can be empty.
	HasMsgType, HasProposalID, HasCreatedAt, HasService bool
}

// Gov reads the header of a governance message. The algorithm and the kid are required, and
// all known headers must have the correct type. Errors wrap ErrMalformed.
func (m *Message) Gov() (GovHeader, error) {
	var h GovHeader
	var err error
	if h.Alg, err = need[int64](m.Header, labelAlg); err != nil {
		return GovHeader{}, err
	}
	kid, err := need[[]byte](m.Header, labelKID)
	if err != nil {
		return GovHeader{}, err
	}
	h.KID = string(kid)
	if h.MsgType, h.HasMsgType, err = m.Text(HeaderMsgType); err != nil {
		return GovHeader{}, err
	}
	if h.ProposalID, h.HasProposalID, err = m.Text(HeaderProposalID); err != nil {
		return GovHeader{}, err
	}
	if h.CreatedAt, h.HasCreatedAt, err = m.Uint(HeaderCreatedAt); err != nil {
		return GovHeader{}, err
	}
	if h.Service, h.HasService, err = m.Text(HeaderService); err != nil {
		return GovHeader{}, err
	}
	if h.ServiceOnly, _, err = field[bool](m.Header, HeaderServiceOnly); err != nil {
		return GovHeader{}, err
	}
	delegation, _, err := field[[]byte](m.Header, HeaderDelegation)
	if err != nil {
		return GovHeader{}, err
	}
	h.Delegation = string(delegation)
	return h, nil
}

// PrepareGov encodes a governance message that contains payload. kid is the signer's ID. The fields
// Alg and KID of h are ignored. Of the other fields, it writes those that are set or not empty.
//
// The caller signs, because a member's key can be outside this process. tbs are the bytes to sign
// with alg. For key stores that sign digests, hash them with Digest. assemble returns the message
// for a signature in COSE's form, r ‖ s.
func PrepareGov(alg int64, kid string, h GovHeader, payload []byte) (tbs []byte, assemble func(sig []byte) ([]byte, error), err error) {
	a, err := algorithmByID(alg)
	if err != nil {
		return nil, nil, err
	}
	protected := h.encode(alg, kid)
	tbs = append(sigStructure(protected, len(payload)), payload...)
	return tbs, func(sig []byte) ([]byte, error) {
		if len(sig) != 2*a.size {
			return nil, fmt.Errorf("%w: %d bytes, want %d", ErrSignature, len(sig), 2*a.size)
		}
		return appendMessage(nil, protected, emptyMap(), attached(payload), sig), nil
	}, nil
}

// attached makes an empty payload differ from a detached one.
func attached(payload []byte) []byte {
	if payload == nil {
		return []byte{}
	}
	return payload
}

// encode writes the protected header in the order that CCF's fixtures have, and
// what Synod adds last.
func (h GovHeader) encode(alg int64, kid string) []byte {
	hasTime := h.HasCreatedAt || h.CreatedAt != 0
	hasType := h.HasMsgType || h.MsgType != ""
	hasProposal := h.HasProposalID || h.ProposalID != ""
	hasService := h.HasService || h.Service != ""
	n := 2
	for _, has := range []bool{hasTime, hasType, hasProposal, hasService, h.ServiceOnly, h.Delegation != ""} {
		if has {
			n++
		}
	}
	b := appendMap(make([]byte, 0, 256), n)
	b = appendInt(b, labelAlg)
	b = appendInt(b, alg)
	b = appendInt(b, labelKID)
	b = appendBytes(b, []byte(kid))
	if hasTime {
		b = appendText(b, HeaderCreatedAt)
		b = appendHead(b, majorUint, h.CreatedAt)
	}
	if hasType {
		b = appendText(b, HeaderMsgType)
		b = appendText(b, h.MsgType)
	}
	if hasProposal {
		b = appendText(b, HeaderProposalID)
		b = appendText(b, h.ProposalID)
	}
	if hasService {
		b = appendText(b, HeaderService)
		b = appendText(b, h.Service)
	}
	if h.ServiceOnly {
		b = appendText(b, HeaderServiceOnly)
		b = appendBool(b, true)
	}
	if h.Delegation != "" {
		b = appendText(b, HeaderDelegation)
		b = appendBytes(b, []byte(h.Delegation))
	}
	return b
}
