package serve

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"synod/internal/node/memory"
)

const (
	// garbageMin is the memory, in bytes, that a node may always fill between two collections.
	garbageMin = 24 << 20
	// garbagePercent is the garbage that a larger node may have, in percent of its live memory. Most
	// of a node's memory is tables. With Go's usual 100 %, half of a machine would hold no data.
	garbagePercent = 25
	// A node is at rest if it allocates less than restBytes in restTime.
	restTime, restBytes = 10 * time.Second, 8 << 20
)

// tuneMemory sets how much garbage the process may have, unless GOGC does. Near the node's limit,
// Go collects more often in either case. A higher GOMEMLIMIT would only let the kernel kill the node.
var tuneMemory = sync.OnceFunc(func() {
	budget, _ := memory.Find() // the node logs the error
	debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), budget.Soft()))
	if os.Getenv("GOGC") == "" {
		pace(0)
		rest(0, 0)
	}
})

// pace adapts the garbage collector to the live memory, now and after each collection. was is the
// percentage in force.
func pace(was int) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	// A change stops all goroutines for a moment, so small ones are left out.
	if percent := percentFor(live[0].Value.Uint64()); max(percent-was, was-percent) > was/10 {
		debug.SetGCPercent(percent)
		was = percent
	}
	runtime.AddCleanup(new(*byte), pace, was)
}

// percentFor returns the value of GOGC for a number of live bytes.
func percentFor(live uint64) int {
	const heapMin = 4 << 20                                            // Go reckons with at least this
	return max(garbagePercent, int(100*garbageMin/max(live, heapMin))) //nolint:gosec // at most 600
}

// rest returns memory to the system when the node has come to rest, now and from now on. Go alone would
// keep room for the garbage of the last load. before and freed are the bytes that had been allocated
// at the last call, and when memory was last returned.
func rest(before, freed uint64) {
	heap := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(heap)
	now := heap[0].Value.Uint64()
	if worthFreeing(now-before, now-freed, heap[1].Value.Uint64()) {
		debug.FreeOSMemory()
		freed = now
	}
	time.AfterFunc(restTime, func() { rest(now, freed) })
}

// worthFreeing takes the bytes allocated in the last restTime, and since memory was returned. A
// collection reads all live memory, so it waits for garbage in proportion.
func worthFreeing(lately, since, live uint64) bool {
	return lately < restBytes && since > max(garbageMin, live/8)
}
