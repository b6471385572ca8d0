package userkeys

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"strings"

	"synod/internal/base/holders"
	"synod/internal/store/tables"
)

// ledgerType has a row if the service is a ledger.
const ledgerType = tables.GovPrefix + "synod.ledger_type"

// Endings has the keys that a proposal may end.
type Endings struct {
	members []*x509.Certificate // that the proposal removes
	named   []string            // by ends_key
}

// PlanEndings reads a proposal before the constitution carries it out.
//
// It leaves out operators. An operator may add and remove other operators alone, with any user's certificate.
func PlanEndings(tx tables.Reader, proposal []byte) *Endings {
	e := &Endings{}
	for _, a := range actionsOf(proposal) {
		switch a.name {
		case "remove_member":
			id := []byte(a.text("member_id"))
			row, _ := tx.Get(tables.MemberCerts, id)
			info, _, _ := tables.GetJSON[tables.MemberInfo](tx, tables.Members, id) // an unreadable row is no operator's
			certs := Certificates(row)
			if len(certs) > 0 && !tables.IsOperator(info.MemberData) {
				e.members = append(e.members, certs[0])
			}
		case "set_ledger_user":
			if a.text("ends_key") != "" {
				e.named = append(e.named, a.text("ends_key"))
			}
		}
	}
	return e
}

// Finish follows the constitution's apply, and Moves.Finish. It writes nothing if the keys had no access as users.
func (e *Endings) Finish(tx tables.Writer) {
	for _, key := range e.named {
		markEnded(tx, key)
	}
	for _, member := range e.members {
		if len(holdersOf(tx, tables.MemberCerts, member)) == 0 { // otherwise members have only exchanged its certificate
			endMemberKey(tx, member)
		}
	}
}

func endMemberKey(tx tables.Writer, member *x509.Certificate) {
	users := holdersOf(tx, tables.UserCerts, member)
	for _, id := range users {
		drop(tx, id)
	}
	isLedger := tx.Has(ledgerType, tables.UnitKey())
	if isLedger {
		// The mark would refuse this certificate too. But with the row, lists of users and members' tools see the removal.
		fingerprint := strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(member.Raw)), " ", ":")
		tx.Put(holders.Granted, []byte(fingerprint), []byte(`{"roles":[]}`))
	}
	if isLedger || len(users) > 0 {
		markEnded(tx, KeyID(member))
	}
}

// markEnded makes a ledger refuse all certificates of a key. A ledger knows them only by their fingerprints.
func markEnded(tx tables.Writer, key string) { tx.Put(tables.EndedKeys, []byte(key), []byte("true")) }

// holdersOf returns the IDs in a table of certificates that have the key of cert.
func holdersOf(tx tables.Reader, table string, cert *x509.Certificate) []string {
	var ids []string
	tx.ForEach(table, func(id, row []byte) bool {
		certs := Certificates(row)
		if len(certs) > 0 && SameKey(certs[0], cert) {
			ids = append(ids, string(id))
		}
		return true
	})
	return ids
}
