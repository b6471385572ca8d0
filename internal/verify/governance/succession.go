package governance

import (
	"encoding/json"
	"strings"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/store/kv"
	"synod/internal/store/successors"
	"synod/internal/store/tables"
)

// succession checks a transaction that stores a member's statement for trust files. It must add one message
// that this member has signed, and do nothing else. Package succession judges what the message says.
func (t *transaction) succession() {
	m := t.writes(tables.Successions)
	if len(m.Writes) != 1 {
		t.found(Violation, tables.Successions, "", "%d rows were written at once, want that of one member", len(m.Writes))
		return
	}
	id, byKeeper := strings.CutSuffix(string(m.Writes[0].Key), tables.KeeperSuffix)
	member := synod.MemberID(id)
	t.event(Event{What: "signed a statement for trust files", Member: member, ByKeeper: byKeeper, Tables: t.tableNames()})
	var row tables.SignedStatements
	err := json.Unmarshal(m.Writes[0].Value, &row)
	if err != nil || len(row) == 0 {
		t.found(Violation, tables.Successions, string(member), "the row is not a list of signed messages")
		return
	}
	s, err := t.verify(member, row[len(row)-1], false)
	if err != nil {
		t.found(Violation, tables.Successions, string(member), "%s", err)
		return
	}
	if s.header.MsgType != cose.MsgSuccession {
		t.found(Violation, tables.Successions, string(member), "the request is a %s, not a succession", s.header.MsgType)
		return
	}
	key := tables.SuccessionsKey(id, s.header.Delegation != "")
	t.expect(func(tx *kv.Tx) error {
		before, _, err := tables.GetJSON[tables.SignedStatements](tx, tables.Successions, key)
		if err != nil {
			return err
		}
		err = tables.PutJSON(tx, tables.Successions, key, before.With(s.raw))
		if err != nil || t.writes(tables.SignedRecoveries) == nil { // nodes up to 0.6.0 write no such row
			return err
		}
		return successors.NoteSigned(tx)
	})
}
