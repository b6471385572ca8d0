package governance

import (
	"testing"

	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Nodes of CCF 7 write these tables, but not in every way.
func TestTablesOfCCF7(t *testing.T) {
	s := newService(t, defaultConstitution())
	join := func(tx *kv.Tx) { s.put(tx, tables.Nodes, "new", tables.NodeInfo{Status: tables.NodePending}) }
	key := func(tx *kv.Tx) { s.put(tx, tables.CCFSealedKeys, "new", "key") }
	s.tx(func(tx *kv.Tx) { join(tx); key(tx) })
	replaced := s.tx(key)
	forPending := s.tx(func(tx *kv.Tx) {
		tx.Put(tables.CCFSealedShares, tables.UnitKey(), []byte(`{"encrypted_wrapping_keys":{"new":""}}`))
	})
	s.tx(func(tx *kv.Tx) {
		tx.Delete(tables.Nodes, []byte("new"))
		tx.Delete(tables.CCFSealedKeys, []byte("new"))
	})
	s.sign()
	if found := s.replay().Findings; len(found) != 2 || found[0].TxID != replaced || found[1].TxID != forPending {
		t.Errorf("want findings at %s and %s: %+v", replaced, forPending, found)
	}
}
