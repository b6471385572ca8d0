package accesstables

import (
	"fmt"
	"slices"
	"strings"
)

// Extension is the key in an endpoint's openapi object that has the names. Constitutions store
// only the endpoints of app.json, but they keep this object whole.
const Extension = "x-synod-access-tables"

// Check returns an error unless name is that of a public table, or the beginning of such names followed by *.
func Check(name string) error {
	if !strings.HasPrefix(name, "public:") {
		return fmt.Errorf("the access table %q is private: a recovering node cannot read it before members have sent their shares, "+
			"and its digest would let anybody guess its rows: name a table that begins with \"public:\"", name)
	}
	if strings.Contains(strings.TrimSuffix(name, "*"), "*") {
		return fmt.Errorf("the access table %q has a * before its end: use it only as the last character", name)
	}
	return nil
}

// Match reports whether one of names covers a table.
func Match(names []string, table string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		prefix, isPrefix := strings.CutSuffix(name, "*")
		return table == name || (isPrefix && strings.HasPrefix(table, prefix))
	})
}
