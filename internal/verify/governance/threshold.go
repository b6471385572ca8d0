package governance

import (
	"slices"

	"synod/internal/store/tables"
)

// newHolderTables are the tables that tables.CountNewHolders writes.
var newHolderTables = []string{tables.NewShareHolders, tables.ServiceConfiguration}

// countNewHolders repeats the rise of the recovery threshold, if the node has counted new share holders.
// Nodes of CCF and of earlier releases never do.
func (t *transaction) countNewHolders(tx tables.Writer) (raised bool, err error) {
	if t.writes(tables.NewShareHolders) == nil {
		return false, nil
	}
	return tables.CountNewHolders(tx)
}

// countedNewHolders reports whether that count explains all writes to newHolderTables.
func (t *transaction) countedNewHolders() bool {
	if t.writes(tables.NewShareHolders) == nil {
		return false
	}
	want := t.store.Begin()
	defer want.Release()
	_, err := tables.CountNewHolders(want)
	differs := func(d difference) bool { return slices.Contains(newHolderTables, d.table) }
	return err == nil && !slices.ContainsFunc(t.compare(want.WriteSet()), differs)
}
