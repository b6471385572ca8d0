package js

import (
	"time"

	"golang.org/x/sys/unix"
)

// threadClock is the CPU time of the calling thread, which any thread may read; nil if
// the kernel does not tell.
func threadClock() func() time.Time {
	// A thread's clock, as pthread_getcpuclockid(3) makes it: the thread's ID inverted, then
	// three bits for "of one thread" and "as scheduled".
	id := int32(^unix.Gettid())<<3 | 6 //nolint:gosec // a thread's ID has 22 bits
	read := func() (at unix.Timespec, err error) { err = unix.ClockGettime(id, &at); return at, err }
	if _, err := read(); err != nil {
		return nil
	}
	return func() time.Time {
		at, err := read()
		if err != nil {
			return time.Unix(1<<40, 0) // the thread is gone: whatever ran there is over
		}
		return time.Unix(at.Unix())
	}
}
