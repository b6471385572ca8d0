package userkeys

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"synod/internal/base/holders"
	"synod/internal/store/tables"
)

// ledgerType has a row if the service is a ledger.
const ledgerType = tables.GovPrefix + "synod.ledger_type"

// Endings has the keys that a proposal may end.
type Endings struct {
	members []*x509.Certificate // that the proposal removes
	keys    map[string]int      // the keys that end, each with the lowest number for its ending
}

// PlanEndings reads a proposal before the constitution carries it out.
//
// It leaves out operators. An operator may add and remove other operators alone, with any user's certificate.
func PlanEndings(tx tables.Reader, proposal []byte) *Endings {
	e := &Endings{keys: map[string]int{}}
	for _, a := range actionsOf(proposal) {
		switch a.name {
		case "remove_member":
			id := a.text("member_id")
			row, _ := tx.Get(tables.MemberCerts, []byte(id))
			certs := Certificates(row)
			if len(certs) > 0 && !isOperator(tx, id) {
				e.members = append(e.members, certs[0])
			}
		case "set_ledger_user":
			least, _ := a.args["ending"].(float64)
			if a.text("ends_key") != "" {
				e.keys[a.text("ends_key")] = int(min(max(least, 0), math.MaxInt32))
			}
		}
	}
	return e
}

// Finish follows the constitution's apply, and Moves.Finish. It writes nothing if the keys had no access as users.
func (e *Endings) Finish(tx tables.Writer) {
	for _, member := range e.members {
		// If another member has the key, members have only exchanged its certificate. That says nothing of an operator.
		isExchanged := slices.ContainsFunc(holdersOf(tx, tables.MemberCerts, member), func(id string) bool { return !isOperator(tx, id) })
		if !isExchanged {
			e.endMemberKey(tx, member)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(e.keys)) {
		tx.Put(tables.EndedKeys, []byte(key), holders.NextEnding(tx, key, e.keys[key]))
	}
}

func isOperator(tx tables.Reader, member string) bool {
	info, _, _ := tables.GetJSON[tables.MemberInfo](tx, tables.Members, []byte(member)) // an unreadable row is no operator's
	return tables.IsOperator(info.MemberData)
}

func (e *Endings) endMemberKey(tx tables.Writer, member *x509.Certificate) {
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
	key := KeyID(member)
	if isLedger || len(users) > 0 {
		e.keys[key] = max(e.keys[key], 1)
	}
}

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
