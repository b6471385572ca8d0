package bench

import (
	"context"
	"fmt"
)

// measureOpen sends writes at fixed rates, up to more than a closed loop reaches. A closed loop hides
// queues: its clients send less whenever the node is slow.
func (s *Suite) measureOpen(ctx context.Context) error {
	return s.with(ctx, Plan{Binary: "logging", Nodes: 1}, func(service *Service) error {
		load := Load{Connections: 64, Request: post}
		rates := s.Rates
		if len(rates) == 0 {
			most, err := s.run(ctx, load, service)
			if err != nil {
				return err
			}
			for _, percent := range []int{10, 25, 50, 75, 110} {
				rates = append(rates, max(int(most.PerSecond())*percent/100, 1))
			}
		}
		s.printf("\nWrites at a fixed rate, native, one node. A request's time counts from when it was due:\n")
		defer s.table()()
		for _, load.Rate = range rates {
			res, err := s.run(ctx, load, service)
			if err != nil {
				return fmt.Errorf("%d a second: %w", load.Rate, err)
			}
			values := loadValues(res)
			values["offered_per_s"] = float64(load.Rate)
			s.figure("write", load.Connections, values)
		}
		return nil
	})
}
