//go:build e2e && linux

package bench

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"synod/client"
	"synod/internal/lab/testkit/tier"
)

var (
	flagRequests = flag.Int("requests", 10_000_000, "successful requests of the soak")
	flagRounds   = flag.Int("rounds", 80, "rounds of the soak, at least 40; each has one event")
	flagNode     = flag.String("node", "../../../bin/synod-node", "binary of the nodes")
)

// soak is a service of three nodes that keep running for the whole test.
type soak struct {
	*Service
	t       *testing.T
	clients []*client.Client // of each node
	issuer  *servedIssuer
	guest   string // ID of the member that the next change of members removes
	round   int

	mu      sync.Mutex
	refused map[string]int // temporary errors by status and code; guarded by mu
}

// TestSoak sends mixed requests in rounds. During each round something happens to the
// service. The data keep their size, so what the nodes hold must not grow.
func TestSoak(t *testing.T) {
	tier.Search(t, "make soak")
	if *flagRounds < 40 {
		t.Fatalf("-rounds %d: want at least 40, so that each node is a follower in each quarter", *flagRounds)
	}
	s := startSoak(t)
	events := []func(){s.redeploy, s.changeMembers, s.refreshTokens, s.elect, s.snapshot}
	each := (*flagRequests-1)/(*flagRounds*soakStep) + 1
	s.letEachLead(each)
	// A primary holds about 7 MB more than a follower, so a node's own samples would differ by who won the elections.
	samples := map[string][]sample{}
	start := time.Now()
	for s.round = range *flagRounds {
		s.under(each, events[s.round%len(events)])
		primary := s.findPrimary(-1)
		line := fmt.Sprintf("%9d requests %5.0f s", (s.round+1)*each*soakStep, time.Since(start).Seconds())
		for i := range s.Nodes {
			h := s.holdings(i)
			who := fmt.Sprintf("node %d as follower", i)
			if i == primary {
				who = "the primary"
			}
			samples[who] = append(samples[who], sample{s.round, h})
			line += fmt.Sprintf(" | %4.0f MB, %3.0f live, %3.0f files, %3.0f goroutines", h[0], h[1], h[2], h[3])
		}
		t.Log(line)
	}
	t.Logf("requests that were sent again: %v; CPU time: %v", s.refused, cpuTimes(s.PIDs()))
	for who, all := range samples {
		checkFlat(t, who, all)
	}
}

// letEachLead runs before the first sample. A node keeps about 10 MB from its first term as the primary, and no more
// from later ones, so a first term late in the test would look like a leak.
func (s *soak) letEachLead(each int) {
	hasLed := map[int]bool{s.findPrimary(-1): true}
	for elections := 0; len(hasLed) < len(s.Nodes); elections++ {
		if elections == 30 {
			s.t.Fatalf("only the nodes %v have won one of %d elections", hasLed, elections)
		}
		s.under(each, s.elect)
		hasLed[s.findPrimary(-1)] = true
	}
}

func startSoak(t *testing.T) *soak {
	s := &soak{t: t, refused: map[string]int{}}
	binary, err := filepath.Abs(*flagNode)
	s.must(err)
	s.Service, err = StartService(t.Context(), Plan{
		Binary: binary, Dir: t.TempDir(), Nodes: 3, Bundle: s.bundle(), ElectionTimeout: "6s",
		Config: map[string]any{
			"jwt":                         map[string]any{"key_refresh_interval": "2s"},
			"files_cleanup":               map[string]any{"max_snapshots": 5},
			"historical_cache_soft_limit": "4MB", // so that the cache is full early
		},
	})
	s.must(err)
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
		for _, n := range s.Nodes {
			if t.Failed() {
				t.Logf("end of the log of %s:\n%s", n.Dir, n.process.LogTail(2000))
			}
		}
	})
	for _, n := range s.Nodes {
		c, err := client.Dial("https://"+n.Address, client.WithServiceCertificate(s.lab.Certificate))
		s.must(err)
		t.Cleanup(c.Close)
		s.clients = append(s.clients, c)
	}
	_, err = Load{Targets: []Target{s.Nodes[0].Target}, Connections: 1, Each: keys, Request: func(_, id int) []byte {
		return Post("/app/reused", soakRecord(id))
	}}.Run(t.Context())
	s.must(err)
	// The time of a script runs on while its node is paused.
	s.decide("set_js_runtime_options", object{"max_heap_bytes": 100 << 20, "max_stack_bytes": 1 << 20, "max_execution_time_ms": waitTimeout.Milliseconds()})
	s.startIssuer()
	return s
}

func (s *soak) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatalf("round %d: %v", s.round, err)
	}
}

// holdings is what a node holds between two rounds, in the order of gauges.
type holdings [len(gauges)]float64

type sample struct {
	round int
	holdings
}

// gauges has the growth that still counts as flat: a factor, and an amount beyond it. It applies
// to the medians of the second and the last quarter of the rounds.
var gauges = [...]struct {
	name           string
	factor, amount float64
}{{"resident MB", 1.15, 0}, {"live heap MB", 1.1, 2}, {"descriptors", 1, 3}, {"goroutines", 1, 3}}

func (s *soak) holdings(node int) holdings {
	var m struct {
		Sessions struct{ Active int }
		Synod    struct {
			Process struct {
				Live       int64 `json:"live_heap_bytes"`
				Goroutines int
			}
		}
	}
	s.await(node, Get("/node/metrics"), "the end of the round's sessions", func(a reply) bool {
		return json.Unmarshal(a.body, &m) == nil && m.Sessions.Active <= 4 // ours and the members'
	})
	pid, p := s.Nodes[node].PID, m.Synod.Process
	files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	s.must(err)
	return holdings{mb(residentBytes(pid)), mb(p.Live), float64(len(files)), float64(p.Goroutines)}
}

// checkFlat compares the medians of the second and the last quarter of the rounds. In the
// first quarter, caches fill.
func checkFlat(t *testing.T, who string, all []sample) {
	quarter := *flagRounds / 4
	for i, g := range gauges {
		middle := func(from int) float64 {
			var values []float64
			for _, one := range all {
				if one.round >= from && one.round < from+quarter {
					values = append(values, one.holdings[i])
				}
			}
			slices.Sort(values)
			return values[len(values)/2]
		}
		early, late := middle(quarter), middle(*flagRounds-quarter)
		t.Logf("%s, %s: %.0f in the second quarter, %.0f in the last", who, g.name, early, late)
		if limit := early*g.factor + g.amount; late > limit || late == 0 {
			t.Errorf("%s, %s: got %.0f, want 1 to %.0f", who, g.name, late, limit)
		}
	}
}
