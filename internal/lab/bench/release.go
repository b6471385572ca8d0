package bench

import (
	"context"
	"fmt"
)

// measureRelease sends the same loads to our nodes and to those of an earlier release, in turn. An
// application must not pay for later features that it does not use.
func (s *Suite) measureRelease(ctx context.Context) error {
	if s.ReleaseBin == "" {
		s.printf("\nno earlier release to compare with: name the directory of its binaries with --release-bin\n")
		return nil
	}
	s.printf("\nWith an earlier release as the baseline, median of %d runs in turn:\n", rounds)
	defer s.table()()
	for _, c := range []struct {
		name string
		plan Plan
	}{
		{"native", Plan{Binary: "logging", Nodes: 1}},
		{"JavaScript", Plan{Binary: "synod-node", Nodes: 1, Bundle: scriptBundle("", "")}},
	} {
		s.subject = c.name
		earlier, err := c.plan.forPeer(s.ReleaseBin, c.plan.Binary)
		if err != nil {
			return err
		}
		err = s.with(ctx, c.plan, func(ours *Service) error {
			return s.with(ctx, earlier, func(released *Service) error { return s.compareReleases(ctx, ours, released) })
		})
		if err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
	}
	return nil
}

func (s *Suite) compareReleases(ctx context.Context, ours, released *Service) error {
	for _, service := range []*Service{ours, released} {
		err := s.writeKeys(ctx, service)
		if err != nil {
			return err
		}
	}
	for _, c := range []struct {
		name    string
		request func(c, i int) []byte
	}{{"write", post}, {"read", get}} {
		load := Load{Connections: 64, Request: c.request}
		results, err := inTurn(s.turns(ctx, load, ours, released))
		if err != nil {
			return err
		}
		s.figure(c.name, load.Connections, besideBaseline(results[0], results[1]))
	}
	return nil
}

// besideBaseline returns the CPU times of two results, and their ratio.
func besideBaseline(result, baseline map[string]float64) map[string]float64 {
	const cpu = "cpu_us_per_request"
	return map[string]float64{cpu: result[cpu], "baseline_" + cpu: baseline[cpu], "cpu_ratio": result[cpu] / baseline[cpu]}
}
