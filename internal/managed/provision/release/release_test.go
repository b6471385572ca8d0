package release

import (
	"testing"
	"time"
)

func TestReleasesAreOrderedByVersionThenTime(t *testing.T) {
	noon := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	day := func(d int) time.Time { return noon.AddDate(0, 0, d) }
	for name, c := range map[string]struct {
		a, b Release
		want bool
	}{
		"itself":         {Release{Name: "synod-0.2.0-a"}, Release{Name: "synod-0.2.0-a"}, false},
		"version":        {Release{Name: "synod-0.10.0-a", AddedAt: day(0)}, Release{Name: "synod-0.9.9-b", AddedAt: day(1)}, true},
		"older version":  {Release{Name: "synod-0.9.9-a", AddedAt: day(1)}, Release{Name: "v0.10.0", AddedAt: day(0)}, false},
		"later build":    {Release{Name: "synod-0.2.0-a", AddedAt: day(1)}, Release{Name: "synod-0.2.0-b", AddedAt: day(0)}, true},
		"earlier build":  {Release{Name: "synod-0.2.0-a", AddedAt: day(0)}, Release{Name: "next", AddedAt: day(1)}, false},
		"nothing known":  {Release{Name: "blue"}, Release{Name: "green"}, true},
		"absurd version": {Release{Name: "1.0.99999999999999999999"}, Release{Name: "1.0.3"}, true},
	} {
		if got := c.a.NewerThan(c.b); got != c.want {
			t.Errorf("%s: got %t, want %v", name, got, c.want)
		}
	}
}
