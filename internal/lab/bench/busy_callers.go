package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/crypto/identity"
)

const (
	// eagerRequests is how many slow requests one caller keeps open, and lightReads how many reads
	// another makes meanwhile.
	eagerRequests = 100
	lightReads    = 50
	// overloadFactor is the offered load, as a multiple of the node's best rate.
	overloadFactor = 10
	// overloadConnections is more than a node lets wait, so that some are always free for the next request.
	overloadConnections = 2200
)

// crowdedPlan is a service that keeps many connections open, also while a slow machine makes the others.
func crowdedPlan(nodes int) Plan {
	const caps = "network.rpc_interfaces.main.max_open_sessions_"
	config := map[string]any{caps + "soft": 2 * overloadConnections, caps + "hard": 2 * overloadConnections, "idle_connection_timeout": "3600s"}
	return Plan{Binary: "synod-node", Nodes: nodes, Bundle: busyBundle(), Config: config}
}

// measureSharing counts the slow requests of one user that end during a read of another.
func (s *Suite) measureSharing(ctx context.Context) error {
	return s.with(ctx, crowdedPlan(1), func(service *Service) error {
		other, err := service.dialAsNewUser(ctx)
		if err != nil {
			return err
		}
		defer other.Close()
		var reports atomic.Int64
		eager := Load{
			Targets: []Target{service.Nodes[0].Target}, Connections: eagerRequests, Duration: time.Hour,
			Request: func(_, _ int) []byte { return Get("/app/report") },
			check:   func(_, _ int, _ reply) error { reports.Add(1); return nil },
		}
		loaded, stop := context.WithCancelCause(ctx)
		var load sync.WaitGroup
		defer load.Wait()
		defer stop(nil)
		// Goroutine: the eager user, until the reads are done.
		load.Go(func() {
			_, err := eager.Run(loaded)
			stop(err)
		})
		var behind []int64
		var took []time.Duration
		for len(behind) < lightReads {
			if ctxtime.Sleep(loaded, 10*time.Millisecond) != nil {
				return context.Cause(loaded)
			}
			before, began := reports.Load(), time.Now()
			if before < eagerRequests {
				continue // the load is not on yet
			}
			_, err := other.roundTrip(Get("/app/hello"))
			if err != nil {
				return err
			}
			behind = append(behind, reports.Load()-before)
			took = append(took, time.Since(began))
		}
		slices.Sort(took)
		s.printf("\nReads beside another user's %d slow requests:\n", eagerRequests)
		defer s.table()()
		s.figure("read beside an eager user", eagerRequests, map[string]float64{
			"most_requests_ahead": float64(slices.Max(behind)), "p50_ms": inMillis(quantile(took, 0.5)), "max_ms": inMillis(slices.Max(took)),
		})
		return nil
	})
}

// dialAsNewUser adds a user, and connects it to the first node.
func (s *Service) dialAsNewUser(ctx context.Context) (*conn, error) {
	user, err := identity.NewUser("user1", identity.Secp384r1, time.Now())
	if err != nil {
		return nil, err
	}
	err = s.pass(ctx, client.Action{Name: "set_user", Args: map[string]any{"cert": user.CertPEM}})
	if err != nil {
		return nil, err
	}
	target := s.Nodes[0].Target
	target.TLS, err = userTLS(user, s.lab.Certificate)
	if err != nil {
		return nil, err
	}
	return dial(ctx, target)
}

func store(c, _ int) []byte { return Post("/app/store", strconv.Itoa(c)) }

// measureOverload offers the primary of three nodes many times the writes that it can complete.
func (s *Suite) measureOverload(ctx context.Context) error {
	return s.with(ctx, crowdedPlan(3), func(service *Service) error {
		primary := service.Nodes[0].Target
		conns := make([]*conn, overloadConnections)
		for i := range conns {
			c, err := dial(ctx, primary)
			if err != nil {
				return err
			}
			defer c.Close()
			conns[i] = c
		}
		first, err := viewOfWrite(ctx, primary)
		if err != nil {
			return err
		}
		best, err := Load{Targets: []Target{primary}, Watch: []int{primary.PID}, Connections: 16, Duration: s.Duration, Request: store}.Run(ctx)
		if err != nil {
			return err
		}
		values, err := s.flood(ctx, conns, primary.PID, overloadFactor*best.PerSecond())
		if err != nil {
			return err
		}
		last, err := viewOfWrite(ctx, primary)
		if err != nil {
			return err
		}
		values["of_best_percent"] = 100 * values["requests_per_s"] / best.PerSecond()
		values["elections"] = float64(last - first)
		s.printf("\nWrites to three nodes, at %d times their best rate:\n", overloadFactor)
		defer s.table()()
		s.figure("write, at the best rate", 16, map[string]float64{"requests_per_s": best.PerSecond(), "cpu_us_per_request": micros(best.CPU[0])})
		s.figure("write, at ten times that", len(conns), values)
		return nil
	})
}

func viewOfWrite(ctx context.Context, target Target) (synod.View, error) {
	c, err := dial(ctx, target)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	a, err := c.roundTrip(store(0, 0))
	if err != nil {
		return 0, err
	}
	id, err := synod.ParseTxID(a.txID)
	return id.View, err
}

// flood sends writes at a rate, each on a connection that is free. A refused write is not repeated. It
// measures from when the queue has had a second to fill.
func (s *Suite) flood(ctx context.Context, conns []*conn, pid int, rate float64) (map[string]float64, error) {
	var due, sent, completed, refused atomic.Int64
	flooding, stop := context.WithCancel(ctx)
	defer stop()
	free := make(chan struct{}, 1) // held by the connection that waits for the next request to be due
	start := time.Now()
	errs := make([]error, len(conns))
	var clients sync.WaitGroup
	for i, c := range conns {
		// Goroutines: one for each connection, until the measurement ends.
		clients.Go(func() {
			request := store(i, 0)
			for errs[i] == nil {
				free <- struct{}{}
				at := start.Add(time.Duration(float64(due.Add(1)) * float64(time.Second) / rate))
				_ = ctxtime.Sleep(flooding, time.Until(at)) // the end of the measurement is checked below
				<-free
				if flooding.Err() != nil {
					return
				}
				sent.Add(1)
				a, err := c.exchange(request)
				switch {
				case err != nil:
					errs[i] = err
				case a.status == 200:
					completed.Add(1)
				case a.status == 503:
					refused.Add(1)
				default:
					errs[i] = fmt.Errorf("status %d where 200 or 503 was expected: %s", a.status, a.body)
				}
			}
		})
	}
	_ = ctxtime.Sleep(ctx, time.Second) // the end of ctx is reported below
	sent.Store(0)
	completed.Store(0)
	refused.Store(0)
	began, before := time.Now(), cpuTimes([]int{pid})[0]
	_ = ctxtime.Sleep(ctx, s.Duration)
	seconds, done := time.Since(began).Seconds(), float64(completed.Load())
	values := map[string]float64{
		"offered_per_s": float64(sent.Load()) / seconds, "requests_per_s": done / seconds, "refused_per_s": float64(refused.Load()) / seconds,
		"cpu_us_per_request": micros(cpuTimes([]int{pid})[0]-before) / done,
	}
	stop()
	clients.Wait()
	return values, errors.Join(append(errs, ctx.Err())...)
}
