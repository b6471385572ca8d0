package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// rounds is how often a load runs on each of the services that are compared. The median counts.
const rounds = 3

// The binaries of a build of CCF, below its build directory.
const (
	ccfNative = "samples/apps/logging/logging"
	ccfScript = "js_generic"
)

// ccfConfig has the tick of CCF's own benchmarks. Its default of 10 ms would slow its responses down.
var ccfConfig = map[string]any{"tick_interval": "1ms"}

// CheckCCF returns an error if dir is neither "" nor a build directory of CCF with what the sections need.
func CheckCCF(dir string, only []string) error {
	names := []string{ccfScript, ccfNative}
	if len(only) > 0 && !slices.Contains(only, "ccf") {
		names = []string{ccfNative}
	}
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(dir, name)); dir != "" && err != nil {
			return fmt.Errorf("it lacks %s: build CCF's targets js_generic and logging there", name)
		}
	}
	return nil
}

// measureCCF sends the same loads to our nodes and to those of a build of CCF. Both services run
// at the same time, and take turns.
func (s *Suite) measureCCF(ctx context.Context) error {
	if s.CCFBin == "" {
		s.printf("\nno CCF to compare with: name a build directory of CCF with --ccf-bin\n")
		return nil
	}
	s.printf("\nBeside CCF, median of %d runs in turn. The ratios are CCF's figure ÷ ours:\n", rounds)
	defer s.table()()
	for _, c := range []struct {
		name         string
		ours, theirs string
		nodes        int
		bundle       json.RawMessage
	}{
		{"native, one node", "logging", ccfNative, 1, nil},
		{"native, three nodes", "logging", ccfNative, 3, nil},
		{"JavaScript, fresh", "synod-node", ccfScript, 1, scriptBundle("", "")},
		{"JavaScript, reused", "synod-node", ccfScript, 1, scriptBundle("k", "")},
	} {
		s.subject = c.name
		plan := Plan{Binary: c.ours, Nodes: c.nodes, Bundle: c.bundle}
		theirs, err := plan.forPeer(s.CCFBin, c.theirs)
		if err != nil {
			return err
		}
		theirs.Config = ccfConfig
		err = s.with(ctx, plan, func(ours *Service) error {
			return s.with(ctx, theirs, func(ccf *Service) error { return s.compare(ctx, ours, ccf) })
		})
		if err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
	}
	return nil
}

func (s *Suite) compare(ctx context.Context, ours, ccf *Service) error {
	for _, service := range []*Service{ours, ccf} {
		if err := s.writeKeys(ctx, service); err != nil {
			return err
		}
	}
	for _, c := range []struct {
		name        string
		request     func(c, i int) []byte
		connections int
	}{{"write", post, 64}, {"read", get, 64}, {"write", post, 1}, {"read", get, 1}} {
		if len(ours.Nodes) > 1 && c.name == "read" || c.connections == 1 && (len(ours.Nodes) > 1 || ours.plan.Bundle != nil) {
			continue
		}
		load := Load{Connections: c.connections, Request: c.request}
		results, err := inTurn(s.turns(ctx, load, ours, ccf))
		if err != nil {
			return err
		}
		s.figure(c.name, c.connections, besideCCF(results, "cpu_us_per_request", "p50_ms", "p99_ms", "resident_mb"))
		if c.connections == 1 {
			continue
		}
		// The faster service gets more requests from a closed loop, and so a busier machine.
		load.Rate = max(int(results[1]["requests_per_s"]/2), 1)
		if results, err = inTurn(s.turns(ctx, load, ours, ccf)); err != nil {
			return err
		}
		values := besideCCF(results, "p50_ms", "p99_ms")
		values["offered_per_s"] = float64(load.Rate)
		s.figure(c.name+", same rate", c.connections, values)
	}
	return nil
}

// besideCCF returns the named values of our result and of CCF's, and their ratios.
func besideCCF(results []map[string]float64, names ...string) map[string]float64 {
	us, them, values := results[0], results[1], map[string]float64{}
	for _, name := range names {
		values[name], values["ccf_"+name] = us[name], them[name]
		values[unitless(name)+"_ratio"] = them[name] / us[name]
	}
	return values
}

// served is what can take a load.
type served interface {
	primary() Target
	PIDs() []int
}

func (s *Service) primary() Target { return s.Nodes[0].Target }

// run sends a load to the primary of a service, for the suite's duration.
func (s *Suite) run(ctx context.Context, load Load, to served) (Result, error) {
	load.Targets, load.Watch, load.Duration = []Target{to.primary()}, to.PIDs(), s.Duration
	return load.Run(ctx)
}

// A turn is one run of a load.
type turn func() (Result, error)

// turns returns a turn of a load for each service.
func (s *Suite) turns(ctx context.Context, load Load, services ...served) []turn {
	var all []turn
	for _, service := range services {
		all = append(all, func() (Result, error) { return s.run(ctx, load, service) })
	}
	return all
}

// inTurn runs each load in several rounds, so that a disturbance of the machine meets them alike. It
// returns the median of each value, for each load.
func inTurn(turns []turn) ([]map[string]float64, error) {
	all := make([]map[string][]float64, len(turns))
	for i := range all {
		all[i] = map[string][]float64{}
	}
	for range rounds {
		for i, run := range turns {
			res, err := run()
			if err != nil {
				return nil, err
			}
			for name, value := range loadValues(res) {
				all[i][name] = append(all[i][name], value)
			}
		}
	}
	medians := make([]map[string]float64, len(turns))
	for i, values := range all {
		medians[i] = map[string]float64{}
		for name, list := range values {
			slices.Sort(list)
			medians[i][name] = list[len(list)/2]
		}
	}
	return medians, nil
}
