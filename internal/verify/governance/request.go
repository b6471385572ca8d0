package governance

import (
	"bytes"
	"crypto/ecdsa"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// judge checks the transaction by its type: a member's request, an acknowledgement, or a
// transaction of nodes.
func (t *transaction) judge() {
	t.report.Transactions++
	t.takeNodeTables()
	t.takeSecondEndorsement()
	t.checkRekey()
	switch {
	case t.created():
		t.create()
	case t.writes(tables.COSEHistory) != nil:
		t.cose = true
		t.request()
	case t.writes(tables.GovHistory) != nil && !t.cose:
		t.event(Event{What: "sent a request without COSE", Tables: t.tableNames()})
		t.found(Legacy, tables.GovHistory, "", "the request is signed over HTTP; this tool cannot verify it")
	case t.writes(tables.MemberAcks) != nil:
		t.acks()
	case t.writes(tables.Successions) != nil:
		t.succession()
	case t.writes(tables.Keepers) != nil:
		t.delegation()
	default:
		t.framework()
	}
}

// signed is a member's request, as stored in the ledger.
type signed struct {
	member synod.MemberID
	msg    *cose.Message
	header cose.GovHeader
	raw    []byte
}

func (s *signed) caller() *app.Caller {
	return &app.Caller{ID: string(s.member), COSE: &app.COSEIdentity{
		Content: s.msg.Payload, Envelope: s.raw, Signature: s.msg.Signature, MsgType: s.header.MsgType,
		ProposalID: s.header.ProposalID, CreatedAt: s.header.CreatedAt, HasCreated: s.header.HasCreatedAt,
	}}
}

// request checks a transaction with one signed request in the history.
func (t *transaction) request() {
	m := t.writes(tables.COSEHistory)
	if len(m.Writes) != 1 {
		t.deletesHistory(m)
		return
	}
	w := m.Writes[0]
	s, err := t.open(synod.MemberID(w.Key), w.Value, true)
	if err != nil {
		t.event(Event{What: "sent a request", Member: synod.MemberID(w.Key), Tables: t.tableNames()})
		t.found(Violation, tables.COSEHistory, string(w.Key), "%s", err)
		return
	}
	if t.private {
		t.violation("a request of governance wrote to private tables")
	}
	switch s.header.MsgType {
	case cose.MsgProposal:
		t.proposal(s)
	case cose.MsgBallot:
		t.ballot(s)
	case cose.MsgWithdrawal:
		t.withdrawal(s)
	default:
		t.found(Violation, tables.COSEHistory, string(w.Key), "a request of type %q, which does not belong there", s.header.MsgType)
	}
}

// deletesHistory checks writes to the history that are not requests.
func (t *transaction) deletesHistory(m *kv.MapWrites) {
	t.event(Event{What: "changed the history of requests", Tables: t.tableNames()})
	t.found(Violation, tables.COSEHistory, "", "%d requests written and %d removed at once: the tables %v were written without a signed request",
		len(m.Writes), len(m.Removes), t.allTables())
}

// open decodes a request and verifies it with the member's certificate before the
// transaction. The error describes the first fault.
func (t *transaction) open(key synod.MemberID, value []byte, active bool) (*signed, error) {
	var raw tables.Bytes
	if err := json.Unmarshal(value, &raw); err != nil {
		return nil, fmt.Errorf("the signed request is not base64: %w", err)
	}
	return t.verify(key, raw, active)
}

func (t *transaction) verify(key synod.MemberID, raw []byte, active bool) (*signed, error) {
	_, body := t.newProposal()
	msg, err := cose.ParseRecorded(cose.AttachProposal(raw, body))
	if err != nil {
		return nil, fmt.Errorf("the signed request is not COSE: %w", err)
	}
	header, err := msg.Gov()
	if err != nil {
		return nil, fmt.Errorf("the signed request's header: %w", err)
	}
	if header.KID != string(key) {
		return nil, fmt.Errorf("the request is signed by %s, but recorded for another member", header.KID)
	}
	pem, ok := t.before.Get(tables.MemberCerts, []byte(key))
	if !ok {
		return nil, errors.New("the request is signed by a key that was not a member's")
	}
	cert, err := identity.ParseCertPEM(bytes.TrimRight(pem, "\x00"))
	if err != nil {
		return nil, fmt.Errorf("the member's certificate: %w", err)
	}
	pub, ok := cert.PublicKey.(*ecdsa.PublicKey)
	if !ok {
		return nil, errors.New("the member's key is not an ECDSA key")
	}
	if msg.Detached {
		return nil, errors.New("the signed request has no payload")
	}
	delegation, err := msg.VerifyMemberOrKeeper(pub)
	if err != nil {
		return nil, fmt.Errorf("the member's signature does not verify: %w", err)
	}
	if delegation != nil {
		err = t.checkKeeper(delegation, header.MsgType)
	}
	if err != nil {
		return nil, err
	}
	if active && t.member(key).Status != tables.MemberActive {
		return nil, errors.New("the request is signed by a member who was not active")
	}
	return &signed{key, msg, header, raw}, nil
}

// member returns a member's record before the transaction, or a zero value if there is
// none.
func (t *transaction) member(id synod.MemberID) tables.MemberInfo {
	info, _, err := tables.GetJSON[tables.MemberInfo](t.before, tables.Members, []byte(id))
	if err != nil {
		return tables.MemberInfo{}
	}
	return info
}

// eventOf returns the event for a signed request.
func (t *transaction) eventOf(what string, s *signed) Event {
	return Event{
		CreatedAt: s.header.CreatedAt, What: what, Member: s.member, ByKeeper: s.header.Delegation != "",
		MemberData: t.member(s.member).MemberData, Tables: t.tableNames(),
	}
}

func (t *transaction) allTables() []string {
	var names []string
	for _, m := range t.maps {
		names = append(names, m.Name)
	}
	return names
}
