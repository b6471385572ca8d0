package unittest

import (
	"cmp"
	"errors"
	"time"
)

// clock is the time of one test. It is the machine's until the test moves it, and then stands still.
type clock struct {
	shown time.Time // the last result of now
	moved bool
}

// clockMove is a call of app.clock, in milliseconds.
type clockMove struct {
	To *float64 `json:"to"` // since 1970; nil for the present time
	By float64  `json:"by"`
}

// clockEnd is a little before the engine's count of nanoseconds overflows.
var clockEnd = time.Date(2262, time.January, 1, 0, 0, 0, 0, time.UTC)

func (c *clock) now() time.Time {
	if !c.moved {
		c.shown = time.Now()
	}
	return c.shown
}

// move counts from the time that a script has last seen, so that a test can expect exact differences.
func (c *clock) move(m clockMove) error {
	from := float64(cmp.Or(c.shown, time.Now()).UnixMilli())
	if m.To != nil {
		from = *m.To
	}
	to := from + m.By
	if to < 0 || to >= float64(clockEnd.UnixMilli()) {
		return errors.New("app.clock: choose a time in the years 1970 to 2261")
	}
	c.shown, c.moved = time.UnixMilli(int64(to)), true
	return nil
}
