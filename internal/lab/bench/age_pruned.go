package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/client"
	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
)

// pruningWriters is the number of connections that write beside a pruning.
const pruningWriters = 16

// agedPruning fills a service, and has its members let all of that go while clients write.
func (s *Suite) agedPruning(ctx context.Context, plan Plan, writes int) error {
	s.subject = fmt.Sprintf("%d writes in batches, pruned", writes)
	return s.with(ctx, plan, func(service *Service) error {
		if _, err := s.fillAged(ctx, service.primary(), writes, false); err != nil {
			return err
		}
		// The horizon is the end of a file, so that the same entries are counted before and afterwards.
		if err := service.pass(ctx, client.Action{Name: "trigger_ledger_chunk"}); err != nil {
			return err
		}
		if _, err := waitQuiet(ctx, service.primary()); err != nil {
			return err
		}
		s.printf("\nAge, one native node: %s\n", s.subject)
		return s.rows(ctx, func(ctx context.Context) error { return s.prune(ctx, service) })
	})
}

func (s *Suite) prune(ctx context.Context, service *Service) error {
	dir := service.Nodes[0].Ledger()
	horizon, whole, err := committedFiles(dir, ^synod.SeqNo(0))
	if err != nil {
		return err
	}
	load := Load{Connections: pruningWriters, Request: postCommitted, Committed: true}
	before, err := s.run(ctx, load, service)
	if err != nil {
		return err
	}
	s.figure("committed writes before", pruningWriters, writeValues(before))

	erased := make(chan struct{})
	var pruneErr error
	// Goroutine: ends when the node has pruned, or with the service's patience. This function waits for it.
	go func() {
		defer close(erased)
		pruneErr = service.cut(ctx, horizon)
	}()
	load.Targets, load.Duration, load.until = []Target{service.primary()}, service.patience(), erased
	during, err := load.Run(ctx)
	<-erased
	if err := errors.Join(err, pruneErr); err != nil {
		return err
	}
	values := writeValues(during)
	values["took_ms"] = inMillis(during.Elapsed)
	s.figure("committed writes from the vote until all is pruned", pruningWriters, values)

	_, pruned, err := committedFiles(dir, horizon)
	if err != nil {
		return err
	}
	s.figure("files up to the horizon", 0, map[string]float64{"whole_mb": mb(whole), "pruned_mb": mb(pruned), "left_percent": 100 * float64(pruned) / float64(whole)})
	return nil
}

func writeValues(r Result) map[string]float64 {
	return map[string]float64{"requests_per_s": r.PerSecond(), "p50_ms": inMillis(r.P50), "p99_ms": inMillis(r.P99), "slowest_ms": inMillis(r.Slowest)}
}

// committedFiles returns the end and the size of the committed ledger files that end at or before a seqno.
func committedFiles(dir string, upTo synod.SeqNo) (end synod.SeqNo, size int64, err error) {
	chunks, _, err := ledger.List(dir)
	for _, c := range ledger.OnlyCommitted(chunks) {
		if c.Last <= upTo {
			end = c.Last
			size += c.SizeBytes
		}
	}
	return end, size, err
}

// cut has members vote for one cut, and waits until the primary has erased all up to it.
func (s *Service) cut(ctx context.Context, upTo synod.SeqNo) error {
	if err := s.pass(ctx, client.Action{Name: "set_retention", Args: map[string]any{"up_to": upTo}}); err != nil {
		return err
	}
	conn, err := dial(ctx, s.primary())
	if err != nil {
		return err
	}
	defer conn.Close()
	return s.poll(ctx, func() error {
		a, err := conn.roundTrip(Get("/node/state"))
		if err != nil {
			return err
		}
		var state nodewire.NodeState
		if err := json.Unmarshal(a.body, &state); err != nil {
			return err
		}
		if state.Retention == nil || state.Retention.Erased < upTo {
			return fmt.Errorf("the node has not pruned up to %d: %+v", upTo, state.Retention)
		}
		return nil
	})
}
