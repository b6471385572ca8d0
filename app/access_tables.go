package app

import (
	"slices"

	"synod/internal/base/accesstables"
)

// NameAccessTables names the maps in which the application stores who may do what, as access_tables in
// app.json does. A recovery shows their digest, so that members notice a change before they send their shares.
// A name that ends with * covers all maps that begin so. NameAccessTables panics if a map is not public.
func (a *App) NameAccessTables(names ...string) *App {
	for _, name := range names {
		if err := accesstables.Check(name); err != nil {
			panic("app: " + err.Error())
		}
	}
	a.accessTables = append(a.accessTables, names...)
	return a
}

// AccessTables returns the names of NameAccessTables. a may be nil. It is for nodes.
func (a *App) AccessTables() []string {
	if a == nil {
		return nil
	}
	return slices.Clone(a.accessTables)
}
