package bench

import (
	"context"
	"fmt"
	"time"
)

// measureNodes measures committed writes on services of 1 to 9 nodes.
func (s *Suite) measureNodes(ctx context.Context) error {
	s.printf("\nWrites that wait for their commit, by the number of nodes. All nodes share this machine:\n")
	defer s.table()()
	for nodes := 1; nodes <= 9; nodes += 2 {
		if err := s.committed(ctx, Plan{Binary: "logging", Nodes: nodes}, "nodes", float64(nodes)); err != nil {
			return fmt.Errorf("%d nodes: %w", nodes, err)
		}
	}
	return nil
}

// measureLinks measures committed writes on three nodes whose links have a delay, as between zones
// and regions.
func (s *Suite) measureLinks(ctx context.Context) error {
	s.printf("\nWrites that wait for their commit, three nodes, by the delay of their links in each direction:\n")
	defer s.table()()
	for _, delay := range []time.Duration{time.Millisecond, 10 * time.Millisecond, 50 * time.Millisecond} {
		if err := s.committed(ctx, Plan{Binary: "logging", Nodes: 3, Delay: delay}, "delay_ms", inMillis(delay)); err != nil {
			return fmt.Errorf("a delay of %s: %w", delay, err)
		}
	}
	return nil
}

// committed measures committed writes on a new service. name and value say what is special about it.
func (s *Suite) committed(ctx context.Context, plan Plan, name string, value float64) error {
	return s.with(ctx, plan, func(service *Service) error {
		for _, connections := range []int{1, 64} {
			res, err := s.run(ctx, Load{Connections: connections, Request: postCommitted, Committed: true}, service)
			if err != nil {
				return err
			}
			values := loadValues(res)
			values[name] = value
			delete(values, "resident_mb")
			s.figure("committed write", connections, values)
		}
		return nil
	})
}

// measureReaders spreads reads over three voters and more and more read replicas.
func (s *Suite) measureReaders(ctx context.Context) error {
	s.printf("\nReads on three voters and their readers. All share this machine, so the last column is computed:\n" +
		"it is the sum of what each node can serve with one core of its own.\n")
	defer s.table()()
	const voters = 3
	for readers := 0; readers <= 4; readers += 2 {
		err := s.with(ctx, Plan{Binary: "logging", Nodes: voters, Readers: readers}, func(service *Service) error {
			fill := Load{Targets: []Target{service.primary()}, Connections: 64, Each: 100, Request: postCommitted}
			if _, err := fill.Run(ctx); err != nil {
				return err
			}
			for _, consistency := range []string{"linearizable", "stale"} {
				if err := s.spreadReads(ctx, service, consistency); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("%d readers: %w", readers, err)
		}
	}
	return nil
}

func (s *Suite) spreadReads(ctx context.Context, service *Service, consistency string) error {
	const each = 9 // connections of a node
	load := Load{Watch: service.PIDs(), Connections: each * len(service.Nodes), Duration: s.Duration, Request: get}
	if consistency == "linearizable" {
		load.Request = func(c, i int) []byte { return withHeader(get(c, i), "x-synod-consistency: linearizable") }
	}
	for _, n := range service.Nodes {
		load.Targets = append(load.Targets, n.Target)
	}
	res, err := load.Run(ctx)
	if err != nil {
		return err
	}
	values := map[string]float64{"readers": float64(service.plan.Readers), "requests_per_s": res.PerSecond()}
	for i, cpu := range res.CPU {
		name := "reader_cpu_us_per_request"
		if i == 0 {
			name = "cpu_us_per_request"
		} else if i < service.plan.Nodes {
			name = "backup_cpu_us_per_request"
		}
		own := micros(cpu) * float64(res.Requests) / float64(max(res.Completed[i], 1))
		values[name] = max(values[name], own)
		values["with_own_cores_per_s"] += 1e6 / own
	}
	s.figure(consistency+" read", load.Connections, values)
	return nil
}
