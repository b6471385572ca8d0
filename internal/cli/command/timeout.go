package command

import (
	"context"
	"errors"
	"sync"
	"time"
)

// pauses is the time that the process has waited for its user. It is global, as the terminal is.
var pauses struct {
	mu    sync.Mutex
	open  int           // guarded by mu
	since time.Time     // guarded by mu: the start of the open pauses
	ended time.Duration // guarded by mu: the length of the others
}

// PauseTimeouts stops the clocks of WithTimeout while a command waits for a person.
func PauseTimeouts() (resume func()) {
	pauses.mu.Lock()
	defer pauses.mu.Unlock()
	if pauses.open == 0 {
		pauses.since = time.Now()
	}
	pauses.open++
	return func() {
		pauses.mu.Lock()
		defer pauses.mu.Unlock()
		pauses.open--
		if pauses.open == 0 {
			pauses.ended += time.Since(pauses.since)
		}
	}
}

func timePaused() time.Duration {
	pauses.mu.Lock()
	defer pauses.mu.Unlock()
	if pauses.open > 0 {
		return pauses.ended + time.Since(pauses.since)
	}
	return pauses.ended
}

// WithTimeout is context.WithTimeout, except that the time at a prompt does not count, and that 0 means no limit.
// Otherwise a member who reads a proposal with care would see the vote time out.
func WithTimeout(parent context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if limit == 0 {
		return context.WithCancel(parent)
	}
	ends, cancel := context.WithCancelCause(parent)
	t := &timeout{Context: parent, ends: ends, cancel: cancel, deadline: time.Now().Add(limit - timePaused())}
	t.check()
	return t, func() { cancel(nil) }
}

// timeout embeds the parent, and not ends, so that derived contexts take their error from Err.
type timeout struct {
	context.Context
	ends     context.Context
	cancel   context.CancelCauseFunc
	deadline time.Time // without the pauses
}

func (t *timeout) check() {
	left := time.Until(t.deadline) + timePaused()
	if left <= 0 {
		t.cancel(context.DeadlineExceeded)
	}
	if t.ends.Err() == nil {
		time.AfterFunc(left, t.check)
	}
}

// Deadline implements context.Context. Each pause moves it.
func (t *timeout) Deadline() (time.Time, bool) {
	own := t.deadline.Add(timePaused())
	parent, ok := t.Context.Deadline()
	if ok && parent.Before(own) {
		return parent, true
	}
	return own, true
}

// Done implements context.Context.
func (t *timeout) Done() <-chan struct{} { return t.ends.Done() }

// Err implements context.Context.
func (t *timeout) Err() error {
	err := t.ends.Err()
	if err != nil && errors.Is(context.Cause(t.ends), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}
