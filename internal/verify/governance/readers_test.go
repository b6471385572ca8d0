package governance

import (
	"slices"
	"testing"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A node gets its role when it joins, and keeps it as long as it has a record.
func TestRoleOfReadReplicas(t *testing.T) {
	s := newService(t, defaultConstitution())
	s.tx(func(tx *kv.Tx) {
		s.put(tx, tables.Nodes, "new", tables.NodeInfo{Status: tables.NodePending})
		s.put(tx, tables.NodeReaders, "new", true)
	})
	want := []synod.TxID{
		s.tx(func(tx *kv.Tx) { tx.Delete(tables.NodeReaders, []byte("new")) }),
		s.tx(func(tx *kv.Tx) { s.put(tx, tables.NodeReaders, "new", true) }),
		s.tx(func(tx *kv.Tx) { s.put(tx, tables.NodeReaders, "unknown", true) }),
	}
	s.tx(func(tx *kv.Tx) {
		tx.Delete(tables.Nodes, []byte("new"))
		tx.Delete(tables.NodeReaders, []byte("new"))
	})
	s.sign()
	if found := s.replay().Findings; !slices.EqualFunc(found, want, func(f Finding, id synod.TxID) bool { return f.TxID == id }) {
		t.Errorf("want findings at %v: %+v", want, found)
	}
}
