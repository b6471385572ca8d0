package observe

import (
	"testing"
	"time"
)

func TestNewNodeHasTimeToSealWhileOtherFilesCoverIt(t *testing.T) {
	for name, tc := range map[string]struct {
		node    unsealed
		covered bool
		faults  int
	}{
		"has just joined":    {unsealed{lasted: time.Second}, false, 0},
		"fails":              {unsealed{failed: true}, false, 1},
		"is slow":            {unsealed{lasted: sealWithin}, false, 1},
		"fails, but covered": {unsealed{failed: true}, true, 0},
		"slow, but covered":  {unsealed{lasted: sealWithin}, true, 0},
		"never seals":        {unsealed{lasted: coveredWithin}, true, 1},
	} {
		got := overdue([]unsealed{tc.node}, tc.covered)
		if len(got) != tc.faults {
			t.Errorf("%s: got %q, want %d faults", name, got, tc.faults)
		}
	}
}
