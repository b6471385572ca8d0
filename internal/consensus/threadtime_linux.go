package consensus

import (
	"syscall"
	"time"
)

// rusageThread is RUSAGE_THREAD of getrusage(2).
const rusageThread = 1

// threadTime returns the CPU time that the calling thread has used.
func threadTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(rusageThread, &u); err != nil {
		panic("consensus: getrusage: " + err.Error()) // this call always succeeds for the own thread
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
