package ctxtime

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestUntilNextEndsAtAMultipleOfThePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // its clock begins at midnight
		for _, c := range []struct{ pass, want time.Duration }{
			{0, time.Second},
			{300 * time.Millisecond, 700 * time.Millisecond},
			{700 * time.Millisecond, time.Second},
		} {
			<-time.After(c.pass)
			got := UntilNext(time.Second)
			if got != c.want {
				t.Errorf("at %v: got %v, want %v", time.Now(), got, c.want)
			}
		}
	})
}
