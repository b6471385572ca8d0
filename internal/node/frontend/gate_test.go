package frontend

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"synod/app"
)

// TestGateLimitsHandlersOnlyWhileCPUsAreBusy: while CPUs are short, no more handlers run than there are places;
// each that ends lets the next one in. Otherwise all pass.
func TestGateLimitsHandlersOnlyWhileCPUsAreBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var short atomic.Bool
		short.Store(true)
		g := newGate()
		g.places, g.busy = 3, short.Load
		var inside, ended atomic.Int32
		next := make(chan struct{})
		var wg sync.WaitGroup
		for range 10 {
			wg.Go(func() {
				if _, err := g.enter(t.Context()); err != nil {
					t.Error(err)
				}
				inside.Add(1)
				<-next
				inside.Add(-1)
				ended.Add(1)
				g.leave()
			})
		}
		for want := range int32(3) {
			synctest.Wait()
			if inside.Load() != 3 || ended.Load() != want {
				t.Fatalf("%d inside and %d ended, want 3 and %d", inside.Load(), ended.Load(), want)
			}
			next <- struct{}{}
		}
		synctest.Wait()
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := g.enter(gone); !errors.Is(err, context.Canceled) {
			t.Errorf("a client that has gone: %v", err)
		}
		short.Store(false) // those who are inside wait for something else
		for inside.Load() != 7 {
			synctest.Wait()
			time.Sleep(gateInterval) // of the bubble's clock
		}
		close(next)
		wg.Wait()
		if g.running.Load() != 0 || g.waiting.Load() != 0 {
			t.Errorf("%d run and %d wait in the end", g.running.Load(), g.waiting.Load())
		}
	})
}

// scripted is an application whose one endpoint is looked up in the tables.
type scripted struct{ endpoint *app.Endpoint }

func (s scripted) Resolve(app.Tx, string, string) (*app.Match, error) {
	return &app.Match{Endpoint: s.endpoint}, nil
}
func (s scripted) List(app.Tx) ([]*app.Endpoint, error) { return nil, nil }

// busyService is a service of the node n1, at whose gate all wait while CPUs are
// short.
func busyService(t *testing.T) (s *fakeService, short *atomic.Bool) {
	s, short = newService(t, 1, nil), new(atomic.Bool)
	short.Store(true)
	g := s.nodes["n1"].gate
	g.places, g.busy = 0, short.Load
	return s, short
}

// TestStateAfterTheGate: a handler sees the state as it is when it begins, also if its
// endpoint was looked up before it had to wait.
func TestStateAfterTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, short := busyService(t)
		a := s.nodes["n1"].mounts["/app"].App
		for _, e := range a.Endpoints() {
			if e.Path == "/get" {
				a.Resolve(scripted{e})
			}
		}
		response := make(chan *app.Response)
		reader := s.dial(t, "n1")
		go func() { response <- reader.do("GET /app/get?k=a") }()
		synctest.Wait()
		s.dial(t, "n1").do("POST /gov/put?k=a&v=new")
		short.Store(false)
		reader.want(<-response, 200, "n1 has new")
	})
}

// TestNobodyIsThere: what waited at the gate to read for a client that has left is not
// done any more; what writes is.
func TestNobodyIsThere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, short := busyService(t)
		responses := map[string]chan *app.Response{}
		for _, line := range []string{"GET /app/get?k=a", "POST /app/put?k=a&v=new"} {
			response := make(chan *app.Response, 1)
			responses[line] = response
			c := s.dial(t, "n1")
			c.hs.Gone = func() bool { return true }
			go func() { response <- c.do(line) }()
		}
		synctest.Wait()
		short.Store(false)
		if got := <-responses["GET /app/get?k=a"]; got.Status != 503 || got.Body != nil {
			t.Errorf("a read was done for nobody: %d %q", got.Status, got.Body)
		}
		if got := <-responses["POST /app/put?k=a&v=new"]; got.Status != 200 {
			t.Errorf("a write: %d %q", got.Status, got.Body)
		}
	})
}

// TestListsTakeTurns: what anybody may read of governance is made for a few at a time, while
// members' own requests pass.
func TestListsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 1, nil)
		node := s.nodes["n1"]
		var short atomic.Bool
		short.Store(true)
		node.lists.places, node.lists.busy = 0, short.Load
		response := make(chan *app.Response, 1)
		reader := s.dial(t, "n1")
		go func() { response <- reader.do("GET /gov/get?k=a") }()
		synctest.Wait()
		if len(response) > 0 {
			t.Error("it is answered at once")
		}
		member := s.dial(t, "n1")
		member.want(member.do("POST /gov/put?k=a&v=new"), 200, "n1 wrote new")
		member.want(member.do("GET /gov/get/local?k=a"), 200, "n1 has new")
		short.Store(false)
		reader.want(<-response, 200, "n1 has new")
	})
}
