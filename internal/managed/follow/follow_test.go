package follow

import (
	"slices"
	"testing"

	"synod"
	"synod/internal/managed/backup/nodefiles"
)

func TestFilesContinueAnIndexWithoutAGap(t *testing.T) {
	files := []nodefiles.File{{Name: "ledger_5-9.committed"}, {Name: "ledger_10-19.committed"}, {Name: "ledger_20"}}
	for name, c := range map[string]struct {
		next []synod.SeqNo // at first, and after each file
		want []synod.SeqNo
	}{
		"an empty index":           {[]synod.SeqNo{0, 10, 20}, []synod.SeqNo{5, 10, 20}},
		"the last entry of a file": {[]synod.SeqNo{19, 20}, []synod.SeqNo{10, 20}},
		"the open file":            {[]synod.SeqNo{25}, []synod.SeqNo{20}},
		"a missing file":           {[]synod.SeqNo{4}, nil},
		"a torn file":              {[]synod.SeqNo{5, 9}, []synod.SeqNo{5}},
	} {
		var got []synod.SeqNo
		for _, name := range Files(files, func() synod.SeqNo { return c.next[len(got)] }) {
			got = append(got, name.Start)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got the files from %v, want %v", name, got, c.want)
		}
	}
}
