package jobs

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"
)

const (
	// listMin and listMax bound the time between two lists. A deployment and the end of a job cause one at once.
	listMin = 100 * time.Millisecond
	listMax = time.Minute
	// progressEvery is the time between two lists while a table's job advances.
	progressEvery = time.Second
	// declinedMax is the longest pause for a job that is listed as due, but does not run: it waits for another one.
	declinedMax = 10 * time.Second
	// stuckPause is reached when a job has declined four times in a row. Once proves nothing: another caller
	// may have been faster, and with a short period the job is already due again.
	stuckPause = drainRetryMax
	// never is the pause for an application without jobs.
	never time.Duration = math.MaxInt64
)

// caller is the state of one Drain or Watch.
type caller struct {
	Options
	retryMax time.Duration
	finished map[string]bool // jobs that Drain does not begin again; nil for Watch

	node    Node // nil before the next Dial
	listing retry
	app     *application // nil if it must be read again
	queue   queue
}

// application is what is known of one deployment.
type application struct {
	checksum uint32
	hasJobs  bool
	listAt   time.Time // zero: the queue is out of date
	listedAt time.Time
}

// turn takes at most one step. It returns the time until there is more to do.
func (c *caller) turn(ctx context.Context) time.Duration {
	err := c.refresh(ctx)
	if err != nil {
		c.fail(ctx, Event{}, &c.listing, fmt.Errorf("the jobs cannot be listed: %w", err))
		return time.Until(c.listing.at)
	}
	c.listing = retry{}
	if !c.app.hasJobs {
		return never
	}
	next := c.queue.next()
	if next != nil {
		c.advance(ctx, next)
		return 0
	}
	pause := time.Until(c.app.listAt)
	for _, e := range c.queue {
		pause = min(pause, time.Until(e.at))
	}
	return pause
}

// refresh brings the queue up to date.
func (c *caller) refresh(ctx context.Context) error {
	err := c.readApplication(ctx)
	if err != nil || !c.app.hasJobs || time.Until(c.app.listAt) > 0 {
		return err
	}
	all, err := list(ctx, c.node)
	if err != nil {
		return err
	}
	var due []string
	soonestMS := float64(listMax.Milliseconds())
	for _, job := range all {
		switch {
		case c.finished[job.Name]:
		case job.Due:
			due = append(due, job.Name)
		case job.NextMS != nil:
			soonestMS = min(soonestMS, max(*job.NextMS, 0))
		}
	}
	c.queue.update(due)
	c.queue.noteProgress(all)
	c.app.listedAt = time.Now()
	c.app.listAt = time.Now().Add(max(time.Duration(soonestMS)*time.Millisecond, listMin))
	return nil
}

// readApplication runs before each turn, because the next application may have other handlers at these paths.
func (c *caller) readApplication(ctx context.Context) error {
	checksum, err := c.checksum(ctx)
	if err != nil {
		return err
	}
	if c.app != nil && c.app.checksum == checksum {
		return nil
	}
	marked, err := hasJobs(ctx, cmp.Or(c.Observer, c.node))
	if err != nil {
		return err
	}
	if c.app != nil || !marked { // new code may have mended a job, so it starts without a pause
		c.queue = nil
		clear(c.finished)
	}
	c.app = &application{checksum: checksum, hasJobs: marked}
	return nil
}

// checksum asks the node. It connects first, if necessary.
func (c *caller) checksum(ctx context.Context) (uint32, error) {
	if c.node == nil {
		node, err := c.Dial(ctx)
		if err != nil {
			return 0, err
		}
		c.node = node
	}
	return Checksum(ctx, cmp.Or(c.Observer, c.node))
}

func (c *caller) advance(ctx context.Context, e *entry) {
	ran, more, err := step(ctx, c.node, e.name)
	if err != nil {
		c.failStep(ctx, e, err)
		return
	}
	if !ran { // another caller has finished it, or it waits for another job
		e.postpone(nil, min(c.retryMax, declinedMax))
		e.stuck = e.pause >= stuckPause
		c.app.listAt = time.Time{}
		return
	}
	c.queue.advanced(e)
	if !more || e.progress.Phase == PhaseFailed { // after this step, the phase no longer holds
		e.progress = Progress{}
		c.app.listAt = time.Time{}
	}
	if e.progress.Phase != "" && time.Since(c.app.listedAt) >= progressEvery {
		c.app.listAt = time.Time{}
	}
	if !more {
		c.finish(e)
	}
	c.report(Event{Job: e.name, Steps: e.steps, Done: !more, Progress: e.progress})
}

// failStep asks for the phase of a table's job first, because the last list may be from before the failure.
func (c *caller) failStep(ctx context.Context, e *entry, err error) {
	err = fmt.Errorf("the job %s has failed: %w", e.name, err)
	if e.progress.Phase != "" && !isTemporary(err) {
		all, _ := list(ctx, c.node) // without a list, the last known phase stays
		c.queue.noteProgress(all)
		err = e.progress.explain(err)
	}
	c.fail(ctx, Event{Job: e.name, Steps: e.steps, Progress: e.progress}, &e.retry, err)
	e.stuck = e.failure != nil
}

func (c *caller) finish(e *entry) {
	c.queue.remove(e)
	c.app.listAt = time.Time{}
	if c.finished != nil {
		c.finished[e.name] = true
	}
}

// fail postpones a request. After a temporary error, the next turn may reach another node.
func (c *caller) fail(ctx context.Context, event Event, r *retry, err error) {
	if ctx.Err() != nil {
		return
	}
	pauseMax := c.retryMax
	if isTemporary(err) {
		pauseMax = min(pauseMax, patience)
		c.disconnect()
	}
	r.postpone(err, pauseMax)
	if r.failure != nil {
		event.Err = r.failure
		c.report(event)
	}
}

func (c *caller) report(e Event) {
	if c.OnEvent != nil {
		c.OnEvent(e)
	}
}

func (c *caller) closeIdle() {
	if c.node != nil {
		c.node.Close()
	}
	if c.Observer != nil {
		c.Observer.Close()
	}
}

func (c *caller) disconnect() {
	c.closeIdle()
	c.node = nil
	c.app = nil
}

// failures returns what fails now, in a fixed order.
func (c *caller) failures() []error {
	if c.listing.failure != nil {
		return []error{c.listing.failure}
	}
	var all []error
	for _, e := range c.queue {
		if e.failure != nil {
			all = append(all, e.failure)
		}
	}
	slices.SortFunc(all, func(a, b error) int { return cmp.Compare(a.Error(), b.Error()) })
	return all
}

// isCurrent reports whether the queue is what the application has listed, and no job has ended since.
func (c *caller) isCurrent() bool {
	return c.app != nil && c.listing.at.IsZero() && (!c.app.hasJobs || !c.app.listAt.IsZero())
}
