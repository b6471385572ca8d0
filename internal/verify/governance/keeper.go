package governance

import (
	"encoding/json"
	"fmt"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// delegation checks a transaction in which a member names or revokes its keeper.
func (t *transaction) delegation() {
	m := t.writes(tables.Keepers)
	if len(m.Writes) != 1 {
		t.found(Violation, tables.Keepers, "", "%d rows were written at once, want that of one member", len(m.Writes))
		return
	}
	member := synod.MemberID(m.Writes[0].Key)
	var row tables.Keeper
	var d *cose.Delegation
	err := json.Unmarshal(m.Writes[0].Value, &row)
	if err == nil {
		d, err = cose.ParseDelegation(row.Delegation)
	}
	var s *signed
	if err == nil {
		s, err = t.verify(member, row.Delegation, false)
	}
	if err != nil {
		t.found(Violation, tables.Keepers, string(member), "%s", err)
		return
	}
	what := "named a keeper"
	if d.Keeper() == nil {
		what = "revoked its keeper"
	}
	t.event(t.eventOf(what, s))
	t.expect(func(tx *kv.Tx) error {
		next, _, err := tables.NextKeeper(tx, row.Delegation, t.id.SeqNo)
		if err != nil {
			return err
		}
		return tables.PutJSON(tx, tables.Keepers, []byte(member), next)
	})
}

// checkKeeper judges a recorded request that a keeper has signed. The replay of a proposal or a ballot
// then shows whether it only opens the service.
func (t *transaction) checkKeeper(d *cose.Delegation, msgType string) error {
	if msgType != cose.MsgProposal && msgType != cose.MsgBallot && msgType != cose.MsgSuccession {
		return fmt.Errorf("a keeper has signed a request of type %q", msgType)
	}
	return tables.CheckKeeper(t.before, d)
}
