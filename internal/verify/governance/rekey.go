package governance

import (
	"slices"

	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// rekeyTables are the tables that a rekey writes.
var rekeyTables = []string{tables.Shares, tables.HistoricalLedgerSecret, tables.EncryptedLedgerSecrets}

// checkRekey finds a rekey that fits the state after the transaction, as Synod's nodes write it.
// CCF's nodes and those of 0.2.0 write it for the state in which the constitution asks for it.
func (t *transaction) checkRekey() {
	shares, hasShares := t.unitValue(tables.Shares)
	link, hasLink := t.unitValue(tables.HistoricalLedgerSecret)
	secrets, hasSecrets := t.unitValue(tables.EncryptedLedgerSecrets)
	if !hasShares || !hasLink || !hasSecrets {
		return
	}
	after := t.store.Begin()
	defer after.Release()
	after.Apply(&kv.WriteSet{Maps: governed(t.maps)})
	info, _, err := tables.GetJSON[tables.ServiceInfo](after, tables.Service, tables.UnitKey())
	t.rekeyed = err == nil && info.Status == tables.ServiceOpen &&
		sharesFor(after, shares) == nil && pastSecret(link) == nil && secretsFor(after, secrets) == nil
}

// ownRekey reports whether a table belongs to a rekey that a node adds without being asked: to the end
// of sealed resume and, on hardware, to any change of the rules, or when a node leaves.
func (t *transaction) ownRekey(table string) bool {
	return t.rekeyed && slices.Contains(rekeyTables, table) &&
		slices.ContainsFunc(t.maps, func(m kv.MapWrites) bool { return tables.MayRekey(m.Name) })
}
