package bench

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// residentBytes is the resident memory of a process; 0 if it cannot be read.
func residentBytes(pid int) int64 {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if pid == 0 || err != nil {
		return 0
	}
	fields := strings.Fields(string(b))
	if len(fields) < 2 {
		return 0
	}
	pages, _ := strconv.ParseInt(fields[1], 10, 64)
	return pages * int64(os.Getpagesize())
}

// cpuTimes are those of several processes.
func cpuTimes(pids []int) []time.Duration {
	times := make([]time.Duration, len(pids))
	for i, pid := range pids {
		times[i] = cpuTime(pid)
	}
	return times
}

// readBytes is what a process has read from files and sockets; 0 if it is not known.
func readBytes(pid int) (n int64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	_, _ = fmt.Sscanf(string(text), "rchar: %d", &n)
	return n
}

// contextSwitches counts how often the threads of a process have gone to sleep; 0 if it is not known.
// Involuntary switches are left out, because they depend on the other work of the machine.
func contextSwitches(pid int) (sum int64) {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	for _, thread := range threads {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%s/status", pid, thread.Name()))
		_, count, _ := strings.Cut(string(status), "\nvoluntary_ctxt_switches:")
		var n int64
		_, _ = fmt.Sscan(count, &n)
		sum += n
	}
	return sum
}
