package auth

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
	"synod/internal/store/userkeys"
)

const contentTypeCOSE = "application/cose"

// Protected headers of a user's signed message. An application can choose other names (CCF:
// include/ccf/endpoints/authentication/cose_auth.h).
const (
	userMsgType   = "ccf.msg.type"
	userCreatedAt = "ccf.msg.created_at"
)

// typedUserCOSE does the same as userCOSE, for one message type (CCF:
// src/endpoints/authentication/cose_auth.cpp).
func (a *attempt) typedUserCOSE(p app.Policy) (*app.Caller, *refusal, error) {
	caller, no, err := a.userCOSE(p.Name(), p.Headers())
	if caller != nil && caller.COSE.MsgType != p.MessageType() {
		return nil, refuseCOSE("Unexpected message type: %s, expected: %s", caller.COSE.MsgType, p.MessageType()), nil
	}
	return caller, no, err
}

// userCOSE accepts a body that a user has signed. headers has the application's names of
// the protected headers.
func (a *attempt) userCOSE(policy string, headers app.COSEHeaders) (*app.Caller, *refusal, error) {
	m, no, err := a.message()
	if no != nil || err != nil {
		return nil, no, err
	}
	switch {
	case m.Alg == 0:
		return nil, nil, errors.New("Missing algorithm in protected header") //nolint:staticcheck // shown to clients as CCF words it
	case m.KID == nil:
		return nil, nil, errors.New("Missing kid in protected header") //nolint:staticcheck // shown to clients as CCF words it
	}
	id := &app.COSEIdentity{}
	if id.MsgType, _, err = m.Text(cmp.Or(headers.MsgType, userMsgType)); err != nil {
		return nil, nil, err
	}
	if id.CreatedAt, id.HasCreated, err = m.Uint(cmp.Or(headers.CreatedAt, userCreatedAt)); err != nil {
		return nil, nil, err
	}
	der, no, err := a.verifySigner(m, tables.UserCerts, "Signer is not a known user", a.verifyOnce)
	if no != nil || err != nil {
		return nil, no, err
	}
	return a.signer(policy, m, id, der, userData)
}

// memberCOSE accepts a body that a member has signed, with the governance headers. If
// the policy names a type, the message must have it.
func (a *attempt) memberCOSE(p app.Policy) (*app.Caller, *refusal, error) {
	m, no, err := a.message()
	if err != nil {
		return nil, nil, malformed(err.Error())
	}
	if no != nil {
		return nil, no, nil
	}
	h, err := m.Gov()
	if err != nil {
		return nil, nil, malformed(err.Error())
	}
	if !h.HasCreatedAt {
		return nil, nil, malformed("Missing created_at in protected header")
	}
	verify := verifyOwnKey
	if h.Delegation != "" {
		if !p.AcceptsKeeper() {
			return nil, refuseCOSE("A keeper may not send this request: use the member's own key"), nil
		}
		verify = a.verifyKeeper
	}
	der, no, err := a.verifySigner(m, tables.MemberCerts, "Signer is not a known member", verify)
	if no != nil || err != nil {
		return nil, no, err
	}
	if no, err := a.checkAudience(m, h); no != nil || err != nil {
		return nil, no, err
	}
	msgType := p.MessageType()
	if msgType != "" {
		if !h.HasMsgType {
			return nil, refuseCOSE("Missing ccf.gov.msg.type, expected ccf.gov.msg.type to be %s", msgType), nil
		}
		if h.MsgType != msgType {
			return nil, refuseCOSE("Found ccf.gov.msg.type set to %s, expected ccf.gov.msg.type to be %s", h.MsgType, msgType), nil
		}
	}
	return a.signer(p.Name(), m, &app.COSEIdentity{
		MsgType: h.MsgType, ProposalID: h.ProposalID, CreatedAt: h.CreatedAt, HasCreated: true,
	}, der, memberData)
}

// checkAudience refuses a message that a member has signed for another service, because
// somebody could have copied it from that service's ledger. CCF's tools do not name a
// service. Their messages are accepted, unless the member has announced that all its
// messages name the service.
func (a *attempt) checkAudience(m *cose.Message, h cose.GovHeader) (*refusal, error) {
	if !h.HasService {
		only, err := a.namesServices(m.KID)
		if only {
			return refuseCOSE("The message has no %s header, which this member's messages must have: sign it for this service", cose.HeaderService), nil
		}
		return nil, err
	}
	info, _, err := tables.GetJSON[tables.ServiceInfo](a.tx, tables.Service, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	cert, err := identity.ParseCertPEM([]byte(info.Cert))
	if err != nil {
		return nil, fmt.Errorf("service certificate: %w", err)
	}
	if here := identity.ServiceKID(cert.PublicKey); h.Service != here {
		return refuseCOSE("The message was signed for service %.64q, and this is %s: sign it with the certificate of this service", h.Service, here), nil
	}
	return nil, nil
}

// namesServices reports whether a member has announced that all its messages name the
// service. It reads the member's last recorded message.
func (a *attempt) namesServices(kid []byte) (bool, error) {
	last, _, err := tables.GetJSON[tables.Bytes](a.tx, tables.COSEHistory, kid)
	if err != nil {
		return false, err
	}
	ack, _, err := tables.GetJSON[tables.MemberAck](a.tx, tables.MemberAcks, kid)
	if err != nil {
		return false, err
	}
	for _, envelope := range [][]byte{last, ack.COSESign1Req} {
		m, err := cose.ParseRecorded(envelope)
		if err != nil {
			continue // no message, or an old format without this information
		}
		h, err := m.Gov()
		if err == nil && announcesServiceOnly(h) {
			return true, nil
		}
	}
	return false, nil
}

// announcesServiceOnly takes the member's word from the delegation if a keeper has signed the message.
func announcesServiceOnly(h cose.GovHeader) bool {
	if h.Delegation == "" {
		return h.ServiceOnly
	}
	d, err := cose.ParseDelegation([]byte(h.Delegation))
	return err == nil && d.Header.ServiceOnly
}

// activeMemberCOSE does the same as memberCOSE, but accepts only members with the status
// Active.
func (a *attempt) activeMemberCOSE(p app.Policy) (*app.Caller, *refusal, error) {
	caller, no, err := a.memberCOSE(p)
	if no != nil || err != nil {
		return nil, no, err
	}
	info, _, err := tables.GetJSON[tables.MemberInfo](a.tx, tables.Members, []byte(caller.ID))
	if err != nil {
		return nil, nil, err
	}
	if info.Status != tables.MemberActive {
		return nil, refuseCOSE("Signer is not an ACTIVE member"), nil
	}
	return caller, nil, nil
}

// malformed is the error for a member's message that cannot be read. It is no refusal, so no
// other policy is tried. A user's gets 500, because CCF's test_user_cose_authentication
// expects that.
func malformed(text string) error { return synod.Errorf(400, synod.CodeInvalidInput, "%s", text) }

// message decodes the body.
func (a *attempt) message() (*cose.Message, *refusal, error) {
	h := a.c.Request.Header
	if !h.Has("content-type") {
		return nil, refuseCOSE("Missing content-type header"), nil
	}
	if h.Get("content-type") != contentTypeCOSE {
		return nil, refuseCOSE("Content type is not set to %s", contentTypeCOSE), nil
	}
	m, err := cose.Parse(a.c.Request.Body)
	if err != nil {
		return nil, nil, fmt.Errorf("Failed to decode COSE_Sign1: %w", err) //nolint:staticcheck // shown to clients as CCF words it
	}
	return m, nil, nil
}

// verifySigner finds the certificate for kid and verifies the signature with its key. It
// returns the certificate in DER.
func (a *attempt) verifySigner(m *cose.Message, table, unknown string, verify func(*cose.Message, *ecdsa.PublicKey) *refusal) ([]byte, *refusal, error) {
	if !cose.Supports(m.Alg) {
		return nil, refuseCOSE("Unsupported algorithm: %d", m.Alg), nil
	}
	text, ok := a.tx.Get(table, m.KID)
	if table == tables.UserCerts {
		text, ok = userkeys.Signer(a.tx, m.KID)
	}
	if !ok {
		return nil, refuseCOSE("%s", unknown), nil
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, nil, fmt.Errorf("table %s key %q: not a PEM certificate", table, m.KID)
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, nil, fmt.Errorf("table %s key %q: %w", table, m.KID, err)
	}
	key, ok := cert.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return nil, nil, fmt.Errorf("table %s key %q: unsupported public key type", table, m.KID)
	}
	return cert.Raw, verify(m, key), nil
}

func verifyOwnKey(m *cose.Message, key *ecdsa.PublicKey) *refusal {
	if !m.Detached && m.Verify(key, nil) == nil {
		return nil
	}
	return refuseCOSE("Failed to validate COSE Sign1")
}

// verifyOnce is verifyOwnKey for the request's body. A request that has waited is authenticated again,
// and a busy node must not verify each signature twice.
func (a *attempt) verifyOnce(m *cose.Message, key *ecdsa.PublicKey) *refusal {
	body := a.c.Request.Body
	known := a.cache.message.Load()
	if known != nil && known.key.Equal(key) && bytes.Equal(known.body, body) {
		return nil
	}
	no := verifyOwnKey(m, key)
	if no == nil {
		a.cache.message.Store(&verifiedMessage{body: bytes.Clone(body), key: key})
	}
	return no
}

// verifyKeeper accepts a message with a delegation, if the member's present keeper has signed it.
func (a *attempt) verifyKeeper(m *cose.Message, member *ecdsa.PublicKey) *refusal {
	delegation, err := m.VerifyMemberOrKeeper(member)
	if err != nil || m.Detached {
		return refuseCOSE("Failed to validate COSE Sign1")
	}
	err = tables.CheckKeeper(a.tx, delegation)
	if err != nil {
		return refuseCOSE("Signer is not the member's keeper: %s", err)
	}
	return nil
}

func (a *attempt) signer(policy string, m *cose.Message, id *app.COSEIdentity, der []byte, src dataSource) (*app.Caller, *refusal, error) {
	id.Content, id.Envelope, id.Signature = m.Payload, a.c.Request.Body, m.Signature
	caller := &app.Caller{Policy: policy, ID: string(m.KID), Cert: der, COSE: id}
	if src == userData {
		return a.asUser(caller, m.KID)
	}
	return a.withData(caller, m.KID, src)
}

func refuseCOSE(format string, args ...any) *refusal {
	no := refuse(format, args...)
	no.challenge = challengeCOSE
	return no
}
