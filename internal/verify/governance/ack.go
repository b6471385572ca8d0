package governance

import (
	"bytes"
	"encoding/json"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// acks checks a transaction that wrote acknowledgements. A member has either requested the
// state to acknowledge, or acknowledged it.
func (t *transaction) acks() {
	m := t.writes(tables.MemberAcks)
	if len(m.Writes) != 1 || len(m.Removes) != 0 {
		t.framework()
		return
	}
	id := synod.MemberID(m.Writes[0].Key)
	var after tables.MemberAck
	if err := json.Unmarshal(m.Writes[0].Value, &after); err != nil {
		t.found(Violation, tables.MemberAcks, string(id), "the acknowledgement does not parse: %s", err)
		return
	}
	before, known, err := tables.GetJSON[tables.MemberAck](t.before, tables.MemberAcks, []byte(id))
	// Since CCF 7.0.17, a member has no row until it asks for a state digest.
	first := t.member(id).Status != "" && len(after.COSESign1Req) == 0 && after.SignedReq == nil
	if err != nil || !known && !first {
		t.found(Violation, tables.MemberAcks, string(id), "an acknowledgement was written for an ID that was not a member's")
		return
	}
	sameRequest := sameSigned(before.SignedReq, after.SignedReq)
	if sameRequest && bytes.Equal(after.COSESign1Req, before.COSESign1Req) {
		t.digest(id, before, after)
		return
	}
	if !t.cose && (len(after.COSESign1Req) == 0 || !sameRequest && after.SignedReq != nil) {
		t.event(Event{What: "acked without COSE", Member: id, Tables: t.tableNames()})
		t.found(Legacy, tables.MemberAcks, string(id), "the acknowledgement is signed over HTTP; this tool cannot verify it")
		return
	}
	t.ack(id, before, after)
}

func sameSigned(a, b *tables.SignedReq) bool {
	if a == nil || b == nil {
		return a == b
	}
	return bytes.Equal(a.Sig, b.Sig) && bytes.Equal(a.RequestBody, b.RequestBody)
}

// digest checks a change of the state digest that a member must acknowledge. The ledger
// does not record who requested it.
func (t *transaction) digest(id synod.MemberID, before, after tables.MemberAck) {
	t.event(Event{What: "was given a state digest", Member: id, MemberData: t.member(id).MemberData, Tables: t.tableNames()})
	if !t.signed[after.StateDigest] {
		t.found(Violation, tables.MemberAcks, string(id), "the state digest is not a root that an earlier signature covers, or is an old one")
	}
	want := before
	want.StateDigest = after.StateDigest
	t.expect(func(tx *kv.Tx) error { return tables.PutJSON(tx, tables.MemberAcks, []byte(id), want) })
}

// ack checks a member's acknowledgement, which makes the member active.
func (t *transaction) ack(id synod.MemberID, before, after tables.MemberAck) {
	t.report.Acks++
	s, err := t.verify(id, after.COSESign1Req, false)
	if err != nil {
		t.event(Event{What: "acked", Member: id, Tables: t.tableNames()})
		t.found(Violation, tables.MemberAcks, string(id), "%s", err)
		return
	}
	t.event(t.eventOf("acked", s))
	if s.header.MsgType != "ack" {
		t.found(Violation, tables.MemberAcks, string(id), "the request is a %s, not an acknowledgement", s.header.MsgType)
	}
	var payload struct {
		StateDigest *string `json:"stateDigest"`
		Classic     *string `json:"state_digest"` // of the classic API
	}
	err = json.Unmarshal(s.msg.Payload, &payload)
	if payload.StateDigest == nil {
		payload.StateDigest = payload.Classic
	}
	switch {
	case err != nil || payload.StateDigest == nil:
		t.found(Violation, tables.MemberAcks, string(id), "the signed acknowledgement has no state digest")
	case *payload.StateDigest != before.StateDigest:
		t.found(Violation, tables.MemberAcks, string(id), "the member acknowledged a different state digest than it received")
	case before.StateDigest != "" && !t.signed[before.StateDigest]:
		t.found(Violation, tables.MemberAcks, string(id), "the acknowledged state digest is not a root that an earlier signature covers")
	}
	fx := &effects{transaction: t}
	t.expect(func(tx *kv.Tx) error {
		want := before
		want.SignedReq, want.COSESign1Req = nil, after.COSESign1Req
		if payload.Classic != nil && t.signed[after.StateDigest] {
			want.StateDigest = after.StateDigest // CCF's classic API also renews the digest
		}
		if err := tables.PutJSON(tx, tables.MemberAcks, []byte(id), want); err != nil {
			return err
		}
		if err := setField(tx, tables.Members, []byte(id), "status", tables.MemberActive); err != nil {
			return err
		}
		if !t.mayReshare(id) {
			return nil
		}
		raised, err := t.countNewHolders(tx)
		_, hasShares := t.unitValue(tables.Shares)
		switch {
		case err != nil:
			return err
		case raised:
			return fx.rekey(tx)
		case !hasShares: // the node decides which members take part in recovery, and whether they are enough
			return nil
		}
		return fx.shares(tx)
	})
	for _, d := range fx.faults {
		t.found(Violation, d.table, d.key, "%s %s", d.name(), d.text)
	}
}

// mayReshare reports whether a member's acknowledgement may issue new shares. This is the
// case if the member becomes active and takes part in recovery, and the service is open.
func (t *transaction) mayReshare(id synod.MemberID) bool {
	return t.member(id).Status != tables.MemberActive && t.service().Status == tables.ServiceOpen &&
		t.before.Has(tables.MemberEncryptionKeys, []byte(id))
}

// expect compares the transaction's writes with those of write.
func (t *transaction) expect(write func(tx *kv.Tx) error) {
	tx := t.store.Begin()
	defer tx.Release()
	if err := write(tx); err != nil {
		t.violation("%s", err)
		return
	}
	for _, d := range t.compare(tx.WriteSet()) {
		t.found(Violation, d.table, d.key, "%s %s", d.name(), d.text)
	}
}
