package backoff

import (
	"math"
	"testing"
	"time"
)

func TestPausesDoubleAndThenStayAtTheLimit(t *testing.T) {
	for name, c := range map[string]struct {
		first, limit time.Duration
		before       []time.Duration // the pauses before the limit
	}{
		"usual":              {100, 1000, []time.Duration{100, 200, 400, 800}},
		"odd limit":          {100, 201, []time.Duration{100, 200}},
		"limit below first":  {100, 30, nil},
		"the longest limit":  {1 << 61, math.MaxInt64, []time.Duration{1 << 61, 1 << 62}},
		"no pause is wanted": {100, 0, nil},
	} {
		var last time.Duration
		for earlier := range 200 {
			want := c.limit
			if earlier < len(c.before) {
				want = c.before[earlier]
			}
			last = Next(last, c.first, c.limit)
			if got := Pause(earlier, c.first, c.limit); got != want || last != want {
				t.Fatalf("%s, after %d pauses: Pause is %d and Next is %d, want %d", name, earlier, got, last, want)
			}
		}
	}
	if got := Pause(-1, 100, 1000); got != 100 {
		t.Errorf("a negative count gives %d, want the first pause", got)
	}
}
