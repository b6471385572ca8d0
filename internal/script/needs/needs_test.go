package needs

import (
	"slices"
	"testing"

	"synod/internal/lab/testkit"
)

// addNeed adds a need that only nodes of a later release meet.
func addNeed(t *testing.T, n need) {
	before := known
	known = append(slices.Clone(known), n)
	t.Cleanup(func() { known = before })
}

func TestANewNeedExcludesEarlierNodes(t *testing.T) {
	addNeed(t, need{"timers", "timers", release{0, 9, 0}})
	list := testkit.Must(Of([]byte(`{"endpoints":{"/x":{"get":{"openapi":{"x-synod-needs":["timers","unknown","range"]}}}}}`)))
	if !slices.Equal(list, List{Range, "timers"}) {
		t.Fatalf("got the needs %q", []string(list))
	}
	if got, want := list.String(), "the application needs Synod 0.9.0 or later, because it uses timers"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, c := range []struct {
		version                        string
		lacksTimers, lacksRange, known bool
	}{
		{"ccf-7.0.1", true, true, true},
		{"synod-0.5.0", true, true, true},
		{"synod-0.6.0", true, false, true},
		{"synod-0.8.12-5f3c", true, false, true},
		{"v0.8.0", true, false, false},
		{"0.8.0", true, false, false},
		{"synod-0.9.0", false, false, true},
		{"synod-0.10.0", false, false, true},
		{"synod-1.0.0", false, false, true},
		{"2.0.0", false, false, false},
		{"spring", false, false, false},
		{"", false, false, false},
	} {
		got := []bool{list.IsLackedBy(c.version), LackingAny(c.version), List{Range}.IsLackedBy(c.version), Known(c.version)}
		want := []bool{c.lacksTimers, c.lacksTimers, c.lacksRange, c.known}
		if !slices.Equal(got, want) {
			t.Errorf("%q: got %v, want %v", c.version, got, want)
		}
		if List(nil).IsLackedBy(c.version) {
			t.Errorf("%q cannot run an application without needs", c.version)
		}
	}
}
