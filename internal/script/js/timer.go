package js

import (
	"sync"
	"time"
)

// timer bounds how long the scripts of one instance run. For an application the clock counts, since a client
// waits. Everything else has the time that a CPU really works on it: a busy machine must
// not make members' proposals fail.
type timer struct {
	now     func() time.Time // the time that counts; any goroutine may ask
	cpuTime bool             // now is the CPU time of a thread

	mu       sync.Mutex
	deadline time.Time // guarded by mu, like all below
	running  guest     // nil if stopped, killed or paused: a set watchdog must not hold the memory
	killed   bool
	due      time.Time // when the watchdog may kill, by the machine's clock
	// watchdog kills the instance some time after the deadline. It stays set between calls, because to set
	// and stop it costs as much as a small script. If it comes too early, it sets itself again.
	watchdog *time.Timer
	comes    time.Time // when it comes; zero if it is not set
}

// usesCPUTime says whether a call has CPU time, of the thread that it has to stay on.
func (e *Engine) usesCPUTime(c *call) bool { return e.ownClock && c.app == nil }

// startTimer gives a call its time limit, and returns the time at which it begins.
func (v *vm) startTimer(c *call) (*timer, time.Time) {
	if v.timer == nil {
		v.timer = &timer{}
	}
	t := v.timer
	t.mu.Lock()
	defer t.mu.Unlock()
	t.now, t.cpuTime = v.eng.now, false
	if v.eng.usesCPUTime(c) {
		if read := threadClock(); read != nil {
			t.now, t.cpuTime = read, true
		}
	}
	began := t.now()
	t.running, t.deadline = v.g, began.Add(c.limits.Execution)
	t.watch(c.limits.Execution + watchdogGrace)
	return t, began
}

// watch has the watchdog kill after d. The caller holds mu.
func (t *timer) watch(d time.Duration) {
	t.due = time.Now().Add(d)
	if !t.comes.IsZero() && !t.comes.After(t.due) {
		return
	}
	t.comes = t.due
	if t.watchdog == nil {
		t.watchdog = time.AfterFunc(d, t.expire)
		return
	}
	t.watchdog.Reset(d)
}

// expire kills the instance, unless it came for an earlier call or a CPU still owes it time.
func (t *timer) expire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.comes = time.Time{}
	if t.running == nil {
		return
	}
	left := time.Until(t.due)
	if t.cpuTime {
		left = t.deadline.Add(watchdogGrace).Sub(t.now())
	}
	if left > 0 {
		t.watch(left)
		return
	}
	t.running.Kill()
	t.running, t.killed = nil, true
}

// over says whether the time is up. A nil timer has no limit.
func (t *timer) over() bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.now().Before(t.deadline)
}

// stop ends the watch, and says whether the instance still lives.
func (t *timer) stop() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running = nil
	return !t.killed
}

// restart gives the script another limit from now on.
func (t *timer) restart(limit time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.deadline = t.now().Add(limit)
	t.watch(limit + watchdogGrace)
}

// without runs f, which is no work of the script's own, and adds the time that it takes.
func (t *timer) without(f func() error) error {
	t.mu.Lock()
	paused := t.running // nil if it is too late already
	t.running = nil
	t.mu.Unlock()
	began := t.now()
	err := f()
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	t.running, t.deadline = paused, t.deadline.Add(now.Sub(began))
	t.watch(t.deadline.Sub(now) + watchdogGrace)
	return err
}
