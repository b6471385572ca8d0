package nodeapi

import (
	"bytes"
	"os"
	"strconv"
	"syscall"
	"time"
)

// processUsage returns the CPU time that this process has used, and its memory in bytes.
func processUsage() (cpu time.Duration, memory int64) {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) == nil {
		cpu = time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	text, err := os.ReadFile("/proc/self/statm")
	if fields := bytes.Fields(text); err == nil && len(fields) > 1 {
		if pages, err := strconv.ParseInt(string(fields[1]), 10, 64); err == nil {
			memory = pages * int64(os.Getpagesize())
		}
	}
	return cpu, memory
}
