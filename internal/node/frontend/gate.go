package frontend

import (
	"context"
	"runtime"
	"runtime/metrics"
	"sync/atomic"
	"time"
)

// gateInterval is the time after which a waiting request checks again whether the
// CPUs are busy.
const gateInterval = 20 * time.Millisecond

// gate limits how many handlers of applications run at the same time while the CPUs
// are busy. Go gives each goroutine its turn. Behind hundreds of computing handlers,
// members, joining nodes and health checks would wait for seconds. Handlers that wait for
// something else do not keep the CPUs busy, so their number is not limited.
type gate struct {
	places  int32 // number of handlers that never wait
	running atomic.Int32
	waiting atomic.Int32
	free    chan struct{} // passes the place of a finished handler to a waiting one
	busy    func() bool   // reports whether goroutines wait for a CPU
}

func newGate() *gate {
	return &gate{places: int32(2*runtime.GOMAXPROCS(0) + 2), free: make(chan struct{}), busy: cpusBusy} //nolint:gosec // a number of CPUs
}

// enter waits until a handler may run. waited reports whether it had to wait. After
// success, the caller must call leave. The error is ctx's.
func (g *gate) enter(ctx context.Context) (waited bool, err error) {
	if g.running.Add(1) <= g.places {
		return false, nil
	}
	g.running.Add(-1)
	g.waiting.Add(1)
	defer g.waiting.Add(-1)
	ticker := time.NewTicker(gateInterval)
	defer ticker.Stop()
	for g.running.Load() >= g.places && g.busy() {
		waited = true
		select {
		case <-g.free:
			g.running.Add(1)
			return true, nil
		case <-ticker.C:
		case <-ctx.Done():
			return true, ctx.Err()
		}
	}
	g.running.Add(1)
	return waited, nil
}

func (g *gate) leave() {
	g.running.Add(-1)
	if g.waiting.Load() > 0 {
		select {
		case g.free <- struct{}{}:
		default:
		}
	}
}

// cpusBusy reports whether at least one goroutine for each CPU is waiting to
// run.
func cpusBusy() bool {
	sample := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(sample)
	return sample[0].Value.Kind() == metrics.KindUint64 && sample[0].Value.Uint64() >= uint64(runtime.GOMAXPROCS(0))
}
