//go:build !linux

package consensus

import "time"

var started = time.Now()

// threadTime returns the elapsed time, because only Linux reports the CPU time of a
// thread.
func threadTime() time.Duration { return time.Since(started) }
