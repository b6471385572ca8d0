package gov

import (
	"encoding/json"

	"synod/app"
	"synod/internal/base/holders"
	"synod/internal/store/tables"
)

// Holders lists who has access, so that members see removals, and what a recovery would undo of them.
func Holders(tx app.Tx) (*holders.List, error) {
	service, _, err := serviceOf(tx)
	if err != nil {
		return nil, err
	}
	all, _ := readSuspensions(tx) // an unreadable row suspends nobody
	list := &holders.List{Members: voters(tx), Ledger: ledgerUsers(tx), Proposed: map[string][]string{}}
	tx.ForEach(tables.UserCerts, func(id, _ []byte) bool {
		list.Users = append(list.Users, string(id))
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

// ledgerUsers reads the tables as the ledger application does: of a user's two rows, the later one holds.
func ledgerUsers(tx app.Tx) map[string]holders.LedgerUser {
	users := map[string]holders.LedgerUser{}
	for _, table := range []string{holders.Granted, holders.Assigned} {
		tx.ForEach(table, func(id, _ []byte) bool {
			var user holders.LedgerUser
			row, _ := tx.Get(holders.Granted, id)
			_ = json.Unmarshal(row, &user) // the application refuses a user with an unreadable row
			byMembers, _ := tx.VersionOfPreviousWrite(holders.Granted, id)
			byAdministrator, _ := tx.VersionOfPreviousWrite(holders.Assigned, id)
			if byAdministrator > byMembers {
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
