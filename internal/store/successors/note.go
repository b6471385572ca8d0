package successors

import (
	"fmt"

	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// NoteSigned writes the row of tables.SignedRecoveries for the present service, when a majority has first signed its recovery.
// The row never changes: keepers that have refused a recovery also sign it once persons have.
func NoteSigned(tx tables.Writer) error {
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil || info.Status != tables.ServiceOpen || info.CurrentServiceCreateTxID == nil || info.PreviousServiceIdentityVersion == nil {
		return err
	}
	start := fmt.Appendf(nil, "%d", info.CurrentServiceCreateTxID.SeqNo)
	_, isNoted := tx.Get(tables.SignedRecoveries, start)
	previous, _, err := tables.GetJSON[string](tx, tables.PreviousServiceIdentity, tables.UnitKey())
	from, to := keyOf(previous), keyOf(info.Cert)
	if err != nil || isNoted || from == to { // a sealed resume keeps the key, and nobody reviews it
		return err
	}
	byMembers, err := ByMembers(tx)
	if err != nil || !byMembers.Lead(from, to) {
		return err
	}
	persons, _, err := countSigners(tx, "")
	if err != nil {
		return err
	}
	// Keepers follow the majority of their trust files. After a restore, the node may have more members, and count later.
	byKeepers := persons[step{from, to}] == 0
	return tables.PutJSON(tx, tables.SignedRecoveries, start, tables.SignedRecovery{Previous: *info.PreviousServiceIdentityVersion, ByKeepers: byKeepers})
}

func keyOf(certPEM string) string {
	cert, err := identity.ParseCertPEM([]byte(certPEM))
	if err != nil {
		return ""
	}
	return identity.ServiceKID(cert.PublicKey)
}
