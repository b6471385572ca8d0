package jsapp_test

import (
	"encoding/json"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/app"
	"synod/app/apptest"
	"synod/internal/lab/testkit"
	"synod/jsapp"
)

const counter = `const key = ccf.strToBuf("k");
export function add() {
  const old = ccf.kv.counters.get(key);
  const count = (old ? ccf.bufToJsonCompatible(old) : 0) + 1;
  native.meanwhile();
  ccf.kv.counters.set(key, ccf.jsonCompatibleToBuf(count));
  return { body: count };
}`

// newCounter serves POST /add, which calls meanwhile between its read and its write.
func newCounter(t *testing.T, meanwhile func(*apptest.Service)) (s *apptest.Service) {
	call := func(*app.Context, []json.RawMessage) (any, error) {
		meanwhile(s)
		return true, nil
	}
	registry := testkit.Must(jsapp.New(jsapp.Config{
		Prefix:  "public:scripts",
		Globals: []jsapp.Global{{Name: "native", Functions: map[string]jsapp.Function{"meanwhile": {Call: call}}}},
	}))
	s = apptest.New(t, app.New("counter").Resolve(registry.Resolver()))
	s.Write(func(tx app.Tx) {
		testkit.NoError(t, registry.Install(t.Context(), tx, &jsapp.Bundle{
			Metadata: jsapp.Metadata{Endpoints: map[string]map[string]json.RawMessage{"/add": {
				"post": json.RawMessage(`{"js_module":"m.js","js_function":"add","mode":"readwrite","forwarding_required":"never","authn_policies":[]}`),
			}}},
			Modules: []jsapp.Module{{Name: "m.js", Module: counter}},
		}))
	})
	return s
}

func TestScriptsThatWriteOneKeyAllSucceed(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(32))
	const writers = 320
	var runs atomic.Int32
	overlap := make(chan struct{})
	s := newCounter(t, func(*apptest.Service) {
		if runs.Add(1) == 32 {
			close(overlap)
		}
		<-overlap
	})
	var clients sync.WaitGroup
	for range writers {
		clients.Go(func() { s.Anybody().Post("/add", nil).Expect(200) })
	}
	clients.Wait()
	if runs.Load() > 3*writers {
		t.Errorf("%d writers ran %d times, want at most 3 times each", writers, runs.Load())
	}
	s.Anybody().Post("/add", nil).ExpectBody("321")
}

func TestAttemptsShareTheTimeLimit(t *testing.T) {
	for _, c := range []struct {
		takes           time.Duration // of 5 s
		conflicts, runs int
	}{{time.Second, 100, 5}, {4 * time.Second, 100, 2}, {4 * time.Second, 1, 2}, {2 * time.Second, 2, 3}} {
		synctest.Test(t, func(t *testing.T) {
			runs := 0
			s := newCounter(t, func(s *apptest.Service) {
				runs++
				if runs <= c.conflicts {
					s.Write(func(tx app.Tx) { tx.Put("counters", []byte("k"), []byte("0")) })
				}
				time.Sleep(c.takes) // of the bubble's clock
			})
			answer := s.Anybody().Post("/add", nil).ExpectHeader("x-synod-conflict", `"counters"`)
			if c.runs > c.conflicts {
				answer.Expect(200)
			} else {
				answer.ExpectError(503, synod.CodeTransactionCommitAttempts)
			}
			if runs != c.runs {
				t.Errorf("%+v: %d runs", c, runs)
			}
		})
	}
}
