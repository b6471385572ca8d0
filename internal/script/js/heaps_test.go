package js

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
	"weak"

	"synod/app"
	"synod/internal/lab/testkit"
)

// hungry takes as many MiB as its request says, and would hide a failure.
const hungry = `export function f(request) {
	try {
		const held = new ArrayBuffer(Number(request.query) << 20);
		ccf.consensus.getLastCommittedTxId();
		return { body: "done" };
	} catch { return { body: "caught" } }
}`

func TestCallsShareTheMemoryForScripts(t *testing.T) {
	var spare int64
	e := newEngineOn(t, Wasm2Go, Config{MemoryBytes: 16 << 20, SpareBytes: func() int64 { return spare }})
	first, second := newServiceOn(t, e), newServiceOn(t, e)
	host := held{came: make(chan struct{}), free: make(chan struct{})}
	first.app = NewApp(e, host, e.log)
	for _, s := range []*service{first, second} {
		s.deploy(map[string]string{"m.js": hungry}, "GET /f m.js f")
	}
	var group sync.WaitGroup
	group.Go(func() { first.do("GET", "/f?9", "") })
	<-host.came
	var c *app.Context
	got := second.do("GET", "/f?9", "", func(used *app.Context) { c = used })
	if got.Status != 503 || !strings.Contains(got.Body, "memory for scripts") || c.AppliesWrites() || !c.Response().Header.Has("retry-after") {
		t.Errorf("beside a large call: got %+v, want 503 with retry-after and without writes", got)
	}
	vote := func(mebibytes int) error {
		source := fmt.Sprintf("export function f() { try { new ArrayBuffer(%d << 20) } catch {} }", mebibytes)
		_, err := e.CallGov(t.Context(), GovCall{Module: "m", Source: source, Function: "f"})
		return err
	}
	if err := vote(5); err != nil {
		t.Errorf("an application keeps members out: %v", err)
	}
	if err := vote(40); !errors.Is(err, errNoRoom) || errors.As(err, new(*Exception)) {
		t.Errorf("got %v, want a lack of room, which is not the script's failure", err)
	}
	close(host.free)
	group.Wait()
	if got := second.do("GET", "/f?9", ""); got.Body != "done" {
		t.Errorf("alone: got %+v", got)
	}
	writer := newServiceOn(t, e)
	writer.deploy(map[string]string{"m.js": `export function f(request) {
		for (let i = 0; i < Number(request.query); i++) ccf.kv.rows.set(ccf.strToBuf("k" + i), new ArrayBuffer(1 << 20));
		return { statusCode: 204 };
	}`}, "POST /f m.js f")
	for path, want := range map[string]int{"/f?3": 204, "/f?30": 503} {
		if got := writer.do("POST", path, ""); got.Status != want {
			t.Errorf("writes of %s MiB: got %+v, want %d", path, got, want)
		}
	}
	spare = 40 << 20
	if got := second.do("GET", "/f?40", ""); got.Body != "done" {
		t.Errorf("with spare memory: got %+v", got)
	}
	held, idle := e.heaps.counted()
	if held != idle {
		t.Errorf("%d bytes are counted, but only %d are idle", held, idle)
	}
}

// counted takes the lock, because the cleanup of a collected instance can run at any time.
func (h *heaps) counted() (held, idle int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.held, h.idleBytes
}

// An engine refers to its node, and tests and simulations start thousands of those in one process.
func TestIdleInstancesDoNotKeepTheirEngine(t *testing.T) {
	e := testkit.Must(NewEngine(Config{MemoryBytes: 16 << 20}))
	testkit.Must(e.CallGov(t.Context(), GovCall{Module: "m", Source: "export function f() {}", Function: "f"}))
	_, idle := e.heaps.counted()
	if idle == 0 {
		t.Fatal("no instance is idle")
	}
	engine := weak.Make(e)
	testkit.Eventually(t, 10*time.Second, "the collection of the engine", func() bool {
		runtime.GC()
		return engine.Value() == nil
	})
}

func TestIdleInstancesAndProgramsMakeRoom(t *testing.T) {
	const share = 8 << 20
	s := newServiceOn(t, newEngineOn(t, Wasm2Go, Config{MemoryBytes: share}))
	modules := map[string]string{}
	var endpoints []string
	for i := range 12 {
		modules[fmt.Sprint(i, ".js")] = hungry
		endpoints = append(endpoints, fmt.Sprintf("GET /%d %d.js f", i, i), fmt.Sprintf(`POST /%d %d.js f {"interpreter_reuse": {"key": "%d"}}`, i, i, i))
	}
	s.deploy(modules, endpoints...)
	for i := range 4 * len(modules) {
		got := s.do([]string{"GET", "POST"}[i%2], fmt.Sprintf("/%d?1", i/2%len(modules)), "")
		held, _ := s.eng.heaps.counted()
		if got.Body != "done" || held > share {
			t.Fatalf("call %d: got %+v, with %d bytes held", i, got, held)
		}
	}
	if bytes := s.app.Resolver().(*scriptApp).programs.bytes(); bytes == 0 || bytes > share/3 {
		t.Errorf("the programs have %d bytes, want at most %d", bytes, share/3)
	}
}
