package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"synod/client"
)

const (
	// busyClients is how many clients keep the application at work.
	busyClients = 64
	// busyProposals is how many proposals are passed meanwhile.
	busyProposals = 10
)

// busySource has endpoints that take about 140 ms of a CPU, 20 ms, 5 ms with a write, and none.
const busySource = `
function compute(steps) {
  let sum = 0;
  for (let i = 0; i < steps; i++) sum = (sum + i) | 0;
  return { body: sum };
}
export const work = () => compute(1500000);
export const report = () => compute(220000);
export function store(request) {
  ccf.kv.records.set(request.body.arrayBuffer(), request.body.arrayBuffer());
  return compute(55000);
}
export const hello = () => compute(0);`

func busyBundle() json.RawMessage {
	endpoints := map[string]any{"/store": map[string]any{"post": endpointOf("work.js", "store", "readwrite", "always", "user_cert")}}
	for _, name := range []string{"work", "report", "hello"} {
		endpoints["/"+name] = map[string]any{"get": endpointOf("work.js", name, "readonly", "never", "user_cert")}
	}
	return bundleOf(endpoints, module{busySource, "work.js"})
}

// measureBusy measures what others get from a node whose application has all CPUs.
func (s *Suite) measureBusy(ctx context.Context) error {
	err := s.measureGovernance(ctx)
	if err != nil {
		return err
	}
	err = s.measureSharing(ctx)
	if err != nil {
		return err
	}
	return s.measureOverload(ctx)
}

// measureGovernance passes proposals while clients keep every CPU at work in the
// application: members must be able to replace it.
func (s *Suite) measureGovernance(ctx context.Context) error {
	return s.with(ctx, Plan{Binary: "synod-node", Nodes: 1, Bundle: busyBundle()}, func(service *Service) error {
		s.printf("\nGovernance beside %d clients of a handler that computes:\n", busyClients)
		// The limit is of elapsed time, which other work on the machine can stretch.
		err := service.pass(ctx, client.Action{Name: "set_js_runtime_options", Args: map[string]any{
			"max_heap_bytes": 100 << 20, "max_stack_bytes": 1 << 20, "max_execution_time_ms": waitTimeout.Milliseconds(),
		}})
		if err != nil {
			return err
		}
		work := func(_, _ int) []byte { return Get("/app/work") }
		alone, err := Load{Targets: []Target{service.Nodes[0].Target}, Connections: 1, Each: 10, Request: work}.Run(ctx)
		if err != nil {
			return err
		}
		refusal := []int{503} // on a slow machine, the queue's time limit ends a wait
		loaded, stop := context.WithCancel(ctx)
		errs := make([]error, busyClients)
		var clients sync.WaitGroup
		for i := range errs {
			// Goroutines: one for each client. The caller stops them, and waits.
			clients.Go(func() {
				_, err := Load{Targets: []Target{service.Nodes[0].Target}, Connections: 1, Duration: time.Hour, Request: work, Again: refusal}.Run(loaded)
				if loaded.Err() == nil { // else it was stopped
					errs[i] = err
				}
			})
		}
		defer clients.Wait()
		defer stop()
		// The load is on once a request waits for many others.
		for waited := time.Duration(0); waited < 8*alone.P50; {
			one, err := Load{Targets: []Target{service.Nodes[0].Target}, Connections: 1, Each: 1, Request: work, Again: refusal}.Run(ctx)
			if err != nil {
				return err
			}
			waited = one.P99
		}
		took := map[string][]time.Duration{}
		timed := func(name string, do func() error) error {
			start := time.Now()
			err := do()
			took[name] = append(took[name], time.Since(start))
			return err
		}
		body, err := client.ProposalBody(client.Action{Name: "trigger_ledger_chunk"})
		if err != nil {
			return err
		}
		for range busyProposals {
			var p *client.Proposal
			if err := timed("proposal", func() (err error) { p, err = service.lab.Members[0].Propose(ctx, body); return err }); err != nil {
				return err
			}
			for i := 0; p.State == client.ProposalOpen; i++ {
				if err := timed("vote", func() (err error) { p, err = service.lab.Members[i].Vote(ctx, p.ID, client.BallotFor); return err }); err != nil {
					return err
				}
			}
			for _, path := range []string{"/node/state", "/node/ready/gov"} {
				if err := timed(path, func() error { _, err := service.lab.Client.Get(ctx, path, nil); return err }); err != nil {
					return err
				}
			}
		}
		stop()
		clients.Wait()
		if err := errors.Join(errs...); err != nil {
			return err
		}
		s.printf("  one client of it: p50 %s\n", millis(alone.P50))
		for _, name := range []string{"proposal", "vote", "/node/state", "/node/ready/gov"} {
			slices.Sort(took[name])
			p50, last := quantile(took[name], 0.5), took[name][len(took[name])-1]
			s.figure(fmt.Sprintf("beside %d busy clients, %s", busyClients, name), busyClients, map[string]float64{"p50_ms": inMillis(p50), "max_ms": inMillis(last)})
			s.printf("  %s: p50 %s, slowest %s\n", name, millis(p50), millis(last))
		}
		return nil
	})
}
