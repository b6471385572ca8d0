package bench

import (
	"context"
	"fmt"
	"time"
)

const (
	// restAfter is the time that a new service gets to finish its start.
	restAfter = 3 * time.Second
	// restTime is how long it is then watched. Each periodic task of a second or less runs many times.
	restTime = 10 * time.Second
)

// measureRest counts how often nodes without requests wake up, beside those of an earlier release.
func (s *Suite) measureRest(ctx context.Context) error {
	s.printf("\nNodes at rest for %s: context switches of all threads\n", restTime)
	defer s.table()()
	for _, nodes := range []int{1, 3} {
		plan := Plan{Binary: "synod-node", Nodes: nodes, DefaultTiming: true}
		ours, err := s.atRest(ctx, plan)
		if err != nil {
			return err
		}
		if s.ReleaseBin != "" {
			plan, err = plan.forPeer(s.ReleaseBin, plan.Binary)
			if err != nil {
				return err
			}
			released, err := s.atRest(ctx, plan)
			if err != nil {
				return err
			}
			for i, values := range released {
				for name, value := range values {
					ours[i]["baseline_"+name] = value
				}
			}
		}
		for i, values := range ours {
			s.figure(fmt.Sprintf("node %d of %d", i+1, nodes), 0, values)
		}
	}
	return nil
}

// atRest returns the figures of each node of a new service. The first node is the primary.
func (s *Suite) atRest(ctx context.Context, plan Plan) (nodes []map[string]float64, err error) {
	err = s.with(ctx, plan, func(service *Service) error {
		pids := service.PIDs()
		idle(ctx, restAfter)
		before := make([]int64, len(pids))
		for i, pid := range pids {
			before[i] = contextSwitches(pid)
		}
		for i, share := range idle(ctx, restTime, pids...) {
			switches := contextSwitches(pids[i]) - before[i]
			nodes = append(nodes, map[string]float64{"wakeups_per_s": float64(switches) / restTime.Seconds(), "core_percent": share})
		}
		return ctx.Err()
	})
	return nodes, err
}
