package js

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"synod"
	"synod/app"
)

// held is a node that keeps its applications' scripts until it lets them go.
type held struct {
	fakeHost
	came, free chan struct{}
}

func (h held) LastCommitted() synod.TxID {
	h.came <- struct{}{}
	<-h.free
	return h.fakeHost.LastCommitted()
}

// TestGovernanceHasItsOwnCapacity runs more endpoints than governance has slots. Members' scripts run beside them.
func TestGovernanceHasItsOwnCapacity(t *testing.T) {
	e := newTestEngine(t, Wasm2Go)
	host := held{came: make(chan struct{}), free: make(chan struct{})}
	running := 2 * cap(e.govSlots)
	services := make([]*service, running)
	for i := range services {
		s := newServiceOn(t, e)
		s.app = NewApp(e, host, e.log)
		s.deploy(map[string]string{"m.js": "export function f() { return { body: ccf.consensus.getLastCommittedTxId() } }"}, "GET /f m.js f")
		services[i] = s
	}
	var wg sync.WaitGroup
	for _, s := range services {
		wg.Go(func() { s.do("GET", "/f", "") })
	}
	for range running {
		<-host.came
	}
	out, err := e.CallGov(t.Context(), GovCall{Module: "m", Source: "export function f() { return 1 }", Function: "f"})
	if err != nil || string(out) != "1" {
		t.Errorf("got %s, %v; want 1", out, err)
	}
	if err := e.CheckConstitution(t.Context(), goodConstitution, newFakeTx(), DefaultLimits()); err != nil {
		t.Error(err)
	}
	close(host.free)
	wg.Wait()
}

// stalled is a transaction that keeps its scripts.
type stalled struct {
	*fakeTx
	came, free chan struct{}
}

func (s stalled) Len(string) int {
	s.came <- struct{}{}
	<-s.free
	return 0
}

// TestMembersTakeTurns: one member, with however many requests, leaves room for others.
func TestMembersTakeTurns(t *testing.T) {
	e := newTestEngine(t, Wasm2Go)
	tx := stalled{newFakeTx(), make(chan struct{}), make(chan struct{})}
	call := func(caller string, tx app.Tx) error {
		_, err := e.CallGov(t.Context(), GovCall{Module: "m", Source: "export function f() { return ccf.kv['public:ccf.gov.x'].size }", Function: "f", Tx: tx, Caller: caller})
		return err
	}
	requests := cap(e.govSlots) + 3
	var wg sync.WaitGroup
	for range requests {
		wg.Go(func() {
			if err := call("a", tx); err != nil {
				t.Error(err)
			}
		})
	}
	<-tx.came
	if err := call("b", newFakeTx()); err != nil {
		t.Error(err)
	}
	close(tx.free)
	for range requests - 1 {
		<-tx.came
	}
	wg.Wait()
	if len(e.turns.of) != 0 {
		t.Errorf("%d members are remembered", len(e.turns.of))
	}
}

// TestApplicationsYieldTheCPU has an endpoint compute on the only CPU. Go itself would
// take it away every 10 ms; others have to get it far more often.
func TestApplicationsYieldTheCPU(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	s := newService(t, Wasm2Go)
	// The engine looks up every 10,000 steps.
	s.deploy(map[string]string{"m.js": "export function f() { for (let i = 0; i < 5000000; i++); return {} }"}, "GET /f m.js f")
	var turns atomic.Int64
	var done atomic.Bool
	var wg sync.WaitGroup
	wg.Go(func() {
		for !done.Load() {
			turns.Add(1)
			runtime.Gosched()
		}
	})
	s.do("GET", "/f", "")
	done.Store(true)
	wg.Wait()
	if n := turns.Load(); n < 400 {
		t.Errorf("another goroutine had %d turns", n)
	}
}
