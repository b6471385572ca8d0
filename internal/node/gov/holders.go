package gov

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/json"
	"slices"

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

const (
	// endedPermitsMax is for each table, because their rows stay for ever. A member misses no end through it, unless
	// the permit has also begun since the member's last list: it counts a permit that is no longer listed as ended.
	endedPermitsMax = 2000
	// permitIDMax is the longest ID that holders.EndPermit takes, in bytes.
	permitIDMax = 200
)

// permits returns all that are in force, and those that have ended last.
func permits(tx app.Tx) map[string]bool {
	type ending struct {
		id string
		at synod.SeqNo
	}
	all := map[string]bool{}
	var ended [][]ending
	for _, table := range holders.PermitTables {
		var own []ending
		tx.ForEach(table, func(id, row []byte) bool {
			switch {
			case len(id) > permitIDMax:
			case string(row) == "true":
				all[string(id)] = true
			default:
				at, _ := tx.VersionOfPreviousWrite(table, id)
				own = append(own, ending{string(id), at})
			}
			return true
		})
		slices.SortFunc(own, func(a, b ending) int { return cmp.Or(cmp.Compare(b.at, a.at), cmp.Compare(a.id, b.id)) })
		ended = append(ended, own)
	}
	for _, own := range ended {
		for i, e := range own {
			// The other table may have it as in force.
			if i < endedPermitsMax || all[e.id] {
				all[e.id] = false
			}
		}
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
