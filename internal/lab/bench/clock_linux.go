package bench

import (
	"time"

	"golang.org/x/sys/unix"
)

// cpuTime is the user and system time that a process has spent; 0 if it cannot be read.
// /proc has it only in steps of 10 ms, which is too coarse for a thousand requests.
func cpuTime(pid int) time.Duration {
	clock := int32(^pid<<3 | 2) //nolint:gosec // as clock_getcpuclockid makes it; process IDs have 22 bits
	var t unix.Timespec
	if pid == 0 || unix.ClockGettime(clock, &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}
