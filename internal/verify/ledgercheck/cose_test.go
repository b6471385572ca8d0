package ledgercheck

import (
	"testing"

	"synod"
)

func TestWhichSignatureMayLackCOSE(t *testing.T) {
	type signature struct {
		view    synod.View
		hasCOSE bool
	}
	for name, test := range map[string]struct {
		earlier []signature
		view    synod.View
		want    bool
	}{
		"CCF 5":                        {[]signature{{2, false}}, 2, true},
		"CCF's cose_flipflop_service":  {[]signature{{2, false}, {2, true}}, 2, true},
		"removed":                      {[]signature{{2, true}}, 2, false},
		"removed after an upgrade":     {[]signature{{2, false}, {4, true}}, 4, false},
		"in a view that nothing signs": {[]signature{{2, false}}, 9, false},
	} {
		var h coseHistory
		var previous synod.View
		for _, s := range test.earlier {
			h.record(s.view, s.hasCOSE)
			previous = s.view
		}
		if got := h.mayLack(test.view, previous); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
