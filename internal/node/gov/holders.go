package gov

import (
	"bytes"
	"crypto/x509"
	"encoding/json"

	"synod"
	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
	"synod/internal/store/userkeys"
)

// Holders lists who has access, so that members see removals, and what a recovery would undo of them.
// caller is the certificate of the connection, or nil. All but the ledger's users is also in the public routes of /gov.
func Holders(tx app.Tx, caller []byte) (*holders.List, error) {
	service, _, err := serviceOf(tx)
	if err != nil {
		return nil, err
	}
	all, _ := readSuspensions(tx) // an unreadable row suspends nobody
	list := &holders.List{Members: voters(tx), Keys: map[string]string{}, Proposed: map[string][]string{}}
	list.Permits = permits(tx)
	hasLedgerUsers := tx.Len(holders.Granted)+tx.Len(holders.Assigned) > 0
	list.Withheld = hasLedgerUsers && !isMemberOrKeeper(tx, caller)
	if hasLedgerUsers && !list.Withheld {
		list.Ledger = ledgerUsers(tx)
		list.Ended = endedKeys(tx)
	}
	tx.ForEach(tables.UserCerts, func(id, row []byte) bool {
		fingerprint := userkeys.Fingerprint(string(id), row)
		list.Users = append(list.Users, fingerprint)
		list.Keys[fingerprint] = userkeys.KeyOf(row)
		return true
	})
	for key, row := range all {
		for _, s := range row {
			if s.Service == service || s.IsInForce(tx) {
				list.Proposed[key] = append(list.Proposed[key], s.Member)
			}
		}
	}
	return list, nil
}

// The limits for one table of permits. Users make the rows of one, and must not make the list too large for members.
const (
	permitsMax  = 2000
	permitIDMax = 200 // bytes
)

func permits(tx app.Tx) map[string]bool {
	all := map[string]bool{}
	for _, table := range holders.PermitTables {
		left := permitsMax
		tx.ForEach(table, func(id, row []byte) bool {
			isInForce, isListed := all[string(id)]
			if len(id) <= permitIDMax {
				all[string(id)] = string(row) == "true" && (isInForce || !isListed)
			}
			left--
			return left > 0
		})
	}
	return all
}

// isMemberOrKeeper reports whether a certificate is a member's, or has the key of a member's present keeper.
func isMemberOrKeeper(tx app.Tx, der []byte) bool {
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return false
	}
	found := tx.Has(tables.MemberCerts, []byte(identity.MemberIDOf(der)))
	tx.ForEach(tables.MemberCerts, func(id, _ []byte) bool {
		_, d, _ := tables.DelegationOf(tx, synod.MemberID(id)) // an unreadable row names no keeper
		found = found || (d != nil && bytes.Equal(d.Key, cert.RawSubjectPublicKeyInfo))
		return !found
	})
	return found
}

// ledgerUsers returns those who have a role in the ledger application.
func ledgerUsers(tx app.Tx) map[string]holders.LedgerUser {
	users := map[string]holders.LedgerUser{}
	for _, table := range []string{holders.Granted, holders.Assigned} {
		tx.ForEach(table, func(id, _ []byte) bool {
			var user holders.LedgerUser
			row, _ := tx.Get(holders.Granted, id)
			_ = json.Unmarshal(row, &user) // the application refuses a user with an unreadable row
			later, _ := holders.LaterRow(tx, id)
			if later == holders.Assigned {
				user.Roles = nil
				row, _ = tx.Get(holders.Assigned, id)
				_ = json.Unmarshal(row, &user.Roles)
			}
			if len(user.Roles) > 0 {
				users[string(id)] = user
			}
			return true
		})
	}
	return users
}

func endedKeys(tx app.Tx) map[string]int {
	ended := map[string]int{}
	for _, table := range holders.EndedTables {
		tx.ForEach(table, func(key, _ []byte) bool {
			ended[string(key)] = holders.Ending(tx, string(key))
			return true
		})
	}
	return ended
}
