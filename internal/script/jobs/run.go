package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod/internal/base/ctxtime"
)

const (
	// drainRetryMax and watchRetryMax are the longest pauses after failures. A person waits for Drain.
	drainRetryMax = 2 * time.Second
	watchRetryMax = 5 * time.Minute
	// rest is the least pause between two turns of Watch. It bounds what a job without end can cost.
	rest = 50 * time.Millisecond
)

// Options say where jobs are called, and who hears of them. Only Dial is required.
type Options struct {
	// Dial connects to a node. It is called again after a temporary error, and may then choose another node.
	Dial func(context.Context) (Node, error)
	// Observer, if set, sends the requests that are not for the application. It must lead to the node of Dial.
	Observer Node
	// OnEvent gets each committed step and each failure.
	OnEvent func(Event)

	// The other fields are for Watch.

	// Interval is the time between two checks for a deployment; 0 for one second.
	Interval time.Duration
	// Checksum, if set, replaces the function Checksum in these checks. No connection then stays open between jobs.
	Checksum func(context.Context) (uint32, error)
	// OnHealth gets all present failures after a turn. It hears that there are none only once each due job was tried.
	OnHealth func(failures []error)
}

// Event is a committed step, or a failure.
type Event struct {
	Job   string // "" if the jobs cannot be listed
	Steps int    // that this caller has committed since the job became due
	Done  bool   // this step was the last
	Err   error  // it names the job
	// Progress is from the latest list, which may be a second old. It is zero if Done is set.
	Progress Progress
}

// Drain calls the due jobs until each has finished, or cannot advance. It returns the errors of those that fail.
// A job that becomes due again is left for the next call: with a short period, there would be no end.
func Drain(ctx context.Context, o Options) error {
	c := &caller{Options: o, retryMax: drainRetryMax, finished: map[string]bool{}}
	defer c.disconnect()
	for {
		pause := c.turn(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if c.listing.failure != nil || c.isCurrent() && c.queue.allStuck() {
			return c.unfinished()
		}
		err := ctxtime.Sleep(ctx, pause)
		if err != nil {
			return err
		}
	}
}

// unfinished returns why jobs are still due, or nil if none is.
func (c *caller) unfinished() error {
	failures := c.failures()
	if len(failures) == 0 && len(c.queue) > 0 {
		return fmt.Errorf("the job %s is due, but does not run: it may wait for an index that no job builds", c.queue[0].name)
	}
	return errors.Join(failures...)
}

// Watch calls jobs as they become due, until ctx ends. It follows deployments, and outlasts every failure.
func Watch(ctx context.Context, o Options) {
	c := &caller{Options: o, retryMax: watchRetryMax}
	defer c.disconnect()
	for {
		pause := c.turn(ctx)
		if ctx.Err() != nil {
			return
		}
		c.reportHealth()
		c.wait(ctx, max(pause, rest))
	}
}

func (c *caller) reportHealth() {
	if c.OnHealth == nil {
		return
	}
	failures := c.failures()
	untried := slices.ContainsFunc(c.queue, func(e *entry) bool { return e.steps == 0 && !e.stuck })
	listed := c.listing.at.IsZero()
	if len(failures) > 0 || listed && !untried {
		c.OnHealth(failures)
	}
}

// wait returns after a pause, or earlier if the application may have changed.
func (c *caller) wait(ctx context.Context, pause time.Duration) {
	interval := cmp.Or(c.Interval, time.Second)
	if pause > interval && c.Checksum != nil {
		c.closeIdle() // an idle session counts against the node's limits, and delays its stop
	}
	for ; pause > interval; pause -= interval {
		err := ctxtime.Sleep(ctx, interval)
		if err != nil || c.mayHaveChanged(ctx) {
			return
		}
	}
	_ = ctxtime.Sleep(ctx, pause) //nolint:errcheck // Watch checks ctx
}

func (c *caller) mayHaveChanged(ctx context.Context) bool {
	if c.app == nil {
		return false // the node has failed, so the pause must last
	}
	read := c.Checksum
	if read == nil {
		read = c.checksum
	}
	checksum, err := read(ctx)
	return err != nil || checksum != c.app.checksum
}
