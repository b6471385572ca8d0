package serve

import "testing"

func TestGCPercentFallsAsTheHeapGrows(t *testing.T) {
	for live, want := range map[uint64]int{0: 600, 12 << 20: 200, 48 << 20: 50, 96 << 20: 25, 1 << 40: 25} {
		if got := percentFor(live); got != want {
			t.Errorf("%d live bytes: %d %%, want %d", live, got, want)
		}
	}
}

func TestMemoryIsReturnedOnceAfterALoad(t *testing.T) {
	for name, tc := range map[string]struct {
		lately, since, live uint64
		want                bool
	}{
		"under load":                    {100 << 20, 1 << 30, 300 << 20, false},
		"after it":                      {1 << 20, 1 << 30, 300 << 20, true},
		"again":                         {1 << 20, 1 << 20, 300 << 20, false},
		"little garbage in a large one": {1 << 20, 100 << 20, 8 << 30, false},
	} {
		if got := worthFreeing(tc.lately, tc.since, tc.live); got != tc.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
