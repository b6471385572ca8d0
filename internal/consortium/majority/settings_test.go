package majority

import (
	"testing"

	"synod/internal/store/tables"
)

func TestVoteForARetentionExplainsOnlyItsOwnRow(t *testing.T) {
	month := object{"period_seconds": 2592000.0, "up_to": nil}
	for _, c := range []struct {
		args object
		row  string // "" for none
		want bool
	}{
		{month, `{"period_seconds":2592000}`, true},
		{month, `{"period_seconds":1}`, false},
		{month, `{"period_seconds":2592000,"up_to":9}`, false},
		{month, "", false},
		{object{}, "", true},
		{object{}, `{"up_to":9}`, false},
	} {
		written := change{Write: Write{Map: tables.Retention, Key: tables.UnitKey(), Value: []byte(c.row), Deleted: c.row == ""}}
		got := written.isNamedBy(Action{"set_retention", c.args})
		if got != c.want {
			t.Errorf("%v and the row %q: got %t, want %t", c.args, c.row, got, c.want)
		}
	}
}
