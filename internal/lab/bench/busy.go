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

// busySource is an endpoint that takes about 140 ms of a CPU.
const busySource = `
export function work(request) {
  let sum = 0;
  for (let i = 0; i < 1500000; i++) sum = (sum + i) | 0;
  return { body: sum };
}`

func busyBundle() json.RawMessage {
	return bundleOf(map[string]any{"/work": map[string]any{"get": endpointOf("work.js", "work", "readonly", "never", "user_cert")}}, module{busySource, "work.js"})
}

// measureBusy passes proposals while clients keep every CPU at work in the
// application: members must be able to replace it.
func (s *Suite) measureBusy(ctx context.Context) error {
	return s.with(ctx, Plan{Binary: "synod-node", Nodes: 1, Bundle: busyBundle()}, func(service *Service) error {
		s.printf("\nGovernance beside %d clients of a handler that computes:\n", busyClients)
		work := func(_, _ int) []byte { return Get("/app/work") }
		alone, err := Load{Targets: []Target{service.Nodes[0].Target}, Connections: 1, Each: 10, Request: work}.Run(ctx)
		if err != nil {
			return err
		}
		loaded, stop := context.WithCancel(ctx)
		errs := make([]error, busyClients)
		var clients sync.WaitGroup
		for i := range errs {
			// Goroutines: one for each client. The caller stops them, and waits.
			clients.Go(func() {
				_, err := Load{Targets: []Target{service.Nodes[0].Target}, Connections: 1, Duration: time.Hour, Request: work}.Run(loaded)
				if loaded.Err() == nil { // else it was stopped
					errs[i] = err
				}
			})
		}
		defer clients.Wait()
		defer stop()
		// The load is on once a request waits for many others.
		for waited := time.Duration(0); waited < 8*alone.P50; {
			one, err := Load{Targets: []Target{service.Nodes[0].Target}, Connections: 1, Each: 1, Request: work}.Run(ctx)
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
