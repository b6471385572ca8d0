package expiry

import (
	"testing"
	"time"
)

func TestWhenAnEndIsAnnounced(t *testing.T) {
	end := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		life, left time.Duration
		want       bool
	}{
		{365 * Day, 31 * Day, false},
		{365 * Day, 30 * Day, true},
		{365 * Day, -30 * Day, true},
		{365 * Day, -31 * Day, false},
		{2 * Day, 2 * Day, true},
		{2 * Day, -3 * Day, false},
		{time.Hour, 21 * time.Minute, false},
		{time.Hour, 20 * time.Minute, true},
		{time.Hour, -61 * time.Minute, false},
	} {
		if Announced(end.Add(-c.life), end, end.Add(-c.left)) != c.want {
			t.Errorf("with %s of %s left: want %v", c.left, c.life, c.want)
		}
	}
}
