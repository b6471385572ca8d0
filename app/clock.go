package app

import "time"

// Now returns the present time. Scripts get it from Date, and tests move it with apptest.
//
// On a node it is the host's clock, which the host can set to any time. It also differs between
// nodes, so it can go backwards after an election.
func (c *Context) Now() time.Time {
	if c.clock == nil {
		return time.Now()
	}
	return c.clock()
}

// SetClock sets the source of Now for this Context. It is for front ends and tests.
func (c *Context) SetClock(now func() time.Time) { c.clock = now }
