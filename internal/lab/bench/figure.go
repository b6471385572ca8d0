package bench

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// Figure is one measurement, for scripts. Run prints the same values for people.
type Figure struct {
	Section string `json:"section"`
	// Of names the measured service and its load.
	Of          string `json:"of"`
	Connections int    `json:"connections,omitempty"` // number of connections
	// Values has the results by name. Each name ends with its unit.
	Values map[string]float64 `json:"values"`
}

// figure notes a measurement of the section and subject of now. It leaves out the results of a
// division by zero, which JSON cannot write: on some systems, time and memory of a node read as 0.
func (s *Suite) figure(of string, connections int, values map[string]float64) {
	maps.DeleteFunc(values, func(_ string, v float64) bool { return math.IsNaN(v) || math.IsInf(v, 0) })
	if s.subject != "" {
		of = strings.TrimSuffix(s.subject+", "+of, ", ")
	}
	s.Figures = append(s.Figures, Figure{Section: s.section, Of: of, Connections: connections, Values: values})
	if s.live {
		var parts []string
		for _, name := range slices.SortedFunc(maps.Keys(values), columnOrder) {
			parts = append(parts, title(name)+" "+number(values[name]))
		}
		s.printf("  %s %s: %s\n", time.Now().Format(time.TimeOnly), of, strings.Join(parts, "; "))
	}
}

// loadValues are those of every load; the first watched process is the primary.
func loadValues(r Result) map[string]float64 {
	v := map[string]float64{"requests_per_s": r.PerSecond(), "p50_ms": inMillis(r.P50), "p99_ms": inMillis(r.P99)}
	for i, d := range r.CPU {
		name := "cpu_us_per_request"
		if i > 0 {
			name = "backup_cpu_us_per_request"
		}
		v[name] = max(v[name], micros(d))
	}
	if len(r.Resident) > 0 {
		v["resident_mb"] = mb(r.Resident[0])
	}
	return v
}

func inMillis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
