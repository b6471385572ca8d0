package founding

import (
	"fmt"
	"slices"
	"testing"

	"synod/internal/store/tables"
)

func TestAfterLeavesOutOnlyWhatLedToTheKey(t *testing.T) {
	var rows []*tables.Founding
	for _, key := range []string{"a", "b", "c"} {
		rows = append(rows, &tables.Founding{Statement: fmt.Appendf(nil, `{"version":%d,"service_key":%q}`, Version, key)})
	}
	for key, first := range map[string]int{"a": 1, "b": 2, "c": 3, "the key of the start": 0} {
		got := After(rows, key)
		if !slices.Equal(got, rows[first:]) {
			t.Errorf("after %s: got %d rows, want the last %d", key, len(got), len(rows)-first)
		}
	}
}
