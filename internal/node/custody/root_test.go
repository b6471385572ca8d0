package custody

import (
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

func TestNoRootIsMadeWhileAFormerNodeCouldReadIt(t *testing.T) {
	primary, _ := openService(t)
	type row struct {
		table string
		key   []byte
		value any
	}
	for name, c := range map[string]struct {
		row
		isMade bool
	}{
		"an open service":    {row{tables.Nodes, []byte("n"), tables.NodeInfo{Status: tables.NodeRetired, RetiredCommitted: true}}, true},
		"a leaving node":     {row{tables.Nodes, []byte("n"), tables.NodeInfo{Status: tables.NodeRetired}}, false},
		"a rekey is due":     {row{tables.RekeyDue, tables.UnitKey(), true}, false},
		"it is not yet open": {row{tables.Service, tables.UnitKey(), tables.ServiceInfo{Status: tables.ServiceOpening}}, false},
	} {
		tx := primary.node.Store.Begin()
		testkit.NoError(t, tables.PutJSON(tx, tables.LastingRoot, tables.UnitKey(), tables.RootChoice{Proposal: "p"}))
		testkit.NoError(t, tables.PutJSON(tx, c.table, c.key, c.value))
		testkit.NoError(t, primary.KeepRoot(tx))
		if tx.Has(tables.LastingRootKeys, tables.UnitKey()) != c.isMade {
			t.Errorf("%s: want a root: %v", name, c.isMade)
		}
		tx.Release()
	}
}
