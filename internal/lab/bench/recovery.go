package bench

import (
	"context"
	"fmt"
	"time"

	"synod/internal/lab/launcher"
)

// measureRecovery fills a service of one node, loses it, and recovers it from its
// ledger: the public part, then with the members' shares the private one, then the
// application's index of public records.
func (s *Suite) measureRecovery(ctx context.Context) error {
	return s.with(ctx, Plan{Binary: "logging", Nodes: 1, SnapshotEvery: 1 << 30}, func(service *Service) error {
		const connections = 64
		for _, kind := range []string{"private", "public"} {
			fill := Load{Targets: []Target{service.Nodes[0].Target}, Connections: connections, Each: filling / 2 / connections}
			fill.Request = func(c, i int) []byte {
				return Post("/app/log/"+kind, fmt.Sprintf(`{"id":%d,"msg":"%s"}`, c*fill.Each+i, message))
			}
			if _, err := fill.Run(ctx); err != nil {
				return err
			}
		}
		if _, err := waitQuiet(ctx, service.Nodes[0].Target); err != nil {
			return err
		}
		totals, err := ledgerTotals(service.Nodes[0].Ledger())
		if err != nil {
			return err
		}
		s.subject = "recovery"
		s.printf("\nrecovery, native, one node: ledger of %.0f MB, %d entries, %d of them signatures, half of the others public\n",
			mb(totals.bytes), totals.entries, totals.signatures)
		r, err := service.recover(ctx)
		if err != nil {
			return err
		}
		index, err := timed(0, func() error { return service.indexed(ctx, service.Nodes[0]) })
		if err != nil {
			return err
		}
		row := func(what string, d step) {
			s.figure(what, 0, map[string]float64{
				"took_ms": inMillis(d.took), "cpu_ms": inMillis(d.cpu), "ledger_mb": mb(totals.bytes),
				"ledger_mb_per_s": mb(totals.bytes) / d.took.Seconds(), "resident_mb": mb(d.resident),
			})
			s.printf("  %s: %s, %.1f s of CPU time: %.0f MB/s, %.0f transactions/s; RSS %.0f MB\n", what, d.took.Round(time.Millisecond),
				d.cpu.Seconds(), mb(totals.bytes)/d.took.Seconds(), float64(totals.entries)/d.took.Seconds(), mb(d.resident))
		}
		row("process start → public part read", r.public)
		row("last share → private part read and open", r.private)
		s.figure("open → index of public records built", 0, map[string]float64{"took_ms": inMillis(index.took)})
		s.printf("  open → index of public records built: %s, %.0f MB/s\n", index.took.Round(time.Millisecond), mb(totals.bytes)/index.took.Seconds())
		return nil
	})
}

// step is what a part of a recovery costs the node.
type step struct {
	took, cpu time.Duration
	resident  int64
}

// recovered is how long the parts of a recovery take.
type recovered struct{ public, private step }

// recover stops the node and recovers the service from its ledger.
func (s *Service) recover(ctx context.Context) (r recovered, err error) {
	old := s.Nodes[0]
	if err := s.Stop(); err != nil { // before the clock starts
		return r, err
	}
	s.Nodes = nil
	began, cpu := time.Now(), time.Duration(0)
	n, err := s.add(ctx, func(ctx context.Context, changes ...launcher.Change) (*launcher.Node, error) {
		return s.lab.Recover(ctx, old.Ledger(), changes...)
	})
	if err != nil {
		return r, err
	}
	measured := func() step { return step{time.Since(began), cpuTime(n.PID) - cpu, residentBytes(n.PID)} }
	r.public = measured()
	if err := s.pass(ctx, launcher.OpenAction(s.lab.Certificate, s.lab.Previous)); err != nil {
		return r, err
	}
	if err := s.lab.SubmitShares(ctx, func() { began, cpu = time.Now(), cpuTime(n.PID) }); err != nil {
		return r, err
	}
	if err := s.serving(ctx, n); err != nil {
		return r, err
	}
	r.private = measured()
	return r, nil
}
