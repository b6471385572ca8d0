//go:build !linux

package bench

import "time"

// processorTime is known only on Linux.
func processorTime(int) time.Duration { return 0 }
