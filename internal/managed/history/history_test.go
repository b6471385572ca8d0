package history

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

var made = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

func network(nodes ...int) model.Network {
	n := model.Network{ID: model.NetworkID{Subscription: "s", Group: "g", Name: "Bank"}, CreatedAt: made}
	n.Status.ServiceCertificate = "PEM"
	n.Status.Conditions = []model.Condition{{Type: model.ConditionAvailable, Status: "True"}}
	for _, o := range nodes {
		n.Status.Nodes = append(n.Status.Nodes, model.NodeStatus{Ordinal: o, Address: "node", Role: model.RolePrimary, View: 2})
	}
	return n
}

func open(t *testing.T, dir string) (*Store, *bytes.Buffer) {
	t.Helper()
	var said bytes.Buffer
	s, err := Open(dir, slog.New(slog.NewTextHandler(&said, nil)))
	if err != nil {
		t.Fatal(err)
	}
	return s, &said
}

func sampleOf(node int, cpu float64) Sample {
	s := newSample(node)
	s.Values[CPU] = cpu
	return s
}

func near(a, b float64) bool {
	return math.IsNaN(a) && math.IsNaN(b) || math.Abs(a-b) <= 0.001*math.Abs(b)
}

func read(t *testing.T, s *Store, n model.Network, now, from, to time.Time, points int) *model.MetricRange {
	t.Helper()
	r, err := s.Read(n, now, from, to, points, true)
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Times) != len(r.Network.CPU) || len(r.Times) > max(points, 2)+1 {
		t.Errorf("%d times, %d values, %d points wanted", len(r.Times), len(r.Network.CPU), points)
	}
	return r
}

func TestPackingKeepsValues(t *testing.T) {
	for _, v := range []float64{0, 1e-4, 0.5, 1, 3.25, 1e3, 7.7e9, 1e15, math.NaN()} {
		if got := unpack(pack(v)); !near(got, v) {
			t.Errorf("%g became %g", v, got)
		}
	}
}

// TestOlderSamplesHaveCoarserSteps appends 40 days, in which the value of a step is its day.
func TestOlderSamplesHaveCoarserSteps(t *testing.T) {
	s, _ := open(t, t.TempDir())
	n := network(0)
	end := made.Add(40 * 24 * time.Hour)
	for at := made; at.Before(end); {
		day := float64(1 + int(at.Sub(made)/(24*time.Hour)))
		if err := s.Append(n, at, []Sample{newSample(Network), sampleOf(0, day)}); err != nil {
			t.Fatal(err)
		}
		step := 10 * time.Minute
		if end.Sub(at) < 3*time.Hour {
			step = Step
		}
		at = at.Add(step)
	}
	for _, c := range []struct {
		span time.Duration
		step int
	}{{time.Hour, 10}, {6 * time.Hour, 60}, {24 * time.Hour, 300}, {7 * 24 * time.Hour, 1200}, {model.MetricsKept, 7200}} {
		r := read(t, s, n, end, end.Add(-c.span), end, PointsMax)
		if r.Step != c.step {
			t.Errorf("%v has steps of %d s", c.span, r.Step)
		}
		if got := r.Network.CPU[len(r.Times)-2]; !near(got, 40) {
			t.Errorf("%v: the last value is %g", c.span, got)
		}
		if got, want := r.Network.CPU[1], float64(41-int((c.span+23*time.Hour)/(24*time.Hour))); !near(got, want) && c.span > 24*time.Hour {
			t.Errorf("%v: the first value is %g, not %g", c.span, got, want)
		}
	}
	// What is older than the file is a gap, and the file does not grow.
	if r := read(t, s, n, end, made, made.Add(24*time.Hour), 10); !math.IsNaN(r.Network.CPU[2]) {
		t.Errorf("the first day is still there: %v", r.Network.CPU)
	}
	info, err := os.Stat(s.fileOf(n))
	if err != nil || info.Size() > headerSize+2*columnSize {
		t.Errorf("the file has %d bytes, %v", info.Size(), err)
	}
}

// TestDamageDoesNotStopRecording restarts with a damaged record, another format, and a network created again.
func TestDamageDoesNotStopRecording(t *testing.T) {
	dir := t.TempDir()
	s, _ := open(t, dir)
	n := network(0)
	for i := range 6 {
		if err := s.Append(n, made.Add(time.Duration(i)*Step), []Sample{newSample(Network), sampleOf(0, 1), sampleOf(7, 2)}); err != nil {
			t.Fatal(err)
		}
	}
	f, err := os.OpenFile(s.fileOf(n), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt([]byte("torn"), offset(1, 0, uint32(made.Unix())+20)+30); err != nil { //nolint:gosec // a test's numbers are small
		t.Fatal(err)
	}
	s, said := open(t, dir) // a restart
	now := made.Add(time.Minute)
	// Node 0 has left: node 8 gets its column, and node 7 keeps its own.
	if err := s.Append(n, now, []Sample{newSample(Network), sampleOf(8, 4), sampleOf(7, 2)}); err != nil {
		t.Fatal(err)
	}
	r := read(t, s, n, now, made, now, 60)
	if len(r.Nodes) != 3 || !math.IsNaN(r.Nodes[0].CPU[2]) || !near(r.Nodes[0].CPU[3], 1) || !near(r.Nodes[1].CPU[6], 2) || !near(r.Nodes[2].CPU[6], 4) {
		t.Errorf("got %+v, want three nodes that use 1, 2 and 4 cores, and a gap at the damaged record", r.Nodes)
	}
	if info, err := f.Stat(); err != nil || info.Size() > headerSize+3*columnSize {
		t.Errorf("%d bytes", info.Size())
	}

	if err := os.WriteFile(s.fileOf(n), []byte("not a history"), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := read(t, s, n, now, made, now, 60); len(r.Nodes) != 0 {
		t.Errorf("a broken file has %+v", r.Nodes)
	}
	if err := s.Append(n, now, []Sample{newSample(Network), sampleOf(0, 1)}); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(s.fileOf(n) + ".broken"); err != nil || !strings.Contains(said.String(), "put aside") {
		t.Errorf("%v, log: %s", err, said)
	}
	n.CreatedAt = now
	if err := s.Append(n, now.Add(Step), []Sample{newSample(Network), sampleOf(3, 1)}); err != nil {
		t.Fatal(err)
	}
	if r := read(t, s, n, now, made, now.Add(Step), 60); len(r.Nodes) != 1 || r.Nodes[0].Node != 3 {
		t.Errorf("the new network has %+v", r.Nodes)
	}
	s.Retain(nil, time.Now())
	if _, err := os.Stat(s.fileOf(n)); err != nil {
		t.Errorf("the network was missing in one list: %v", err)
	}
	odd, _ := open(t, t.TempDir()+"/no[pattern")
	odd.Retain(nil, now)
	s.Retain(nil, time.Now().Add(2*removeAfter))
	if left, _ := os.ReadDir(dir); len(left) != 0 {
		t.Errorf("a deleted network left %v", left)
	}
}

func TestRecorderTurnsCountsIntoRates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := open(t, t.TempDir())
		time.Sleep(time.Until(made.Add(time.Hour))) // the test's clock begins before the network's creation
		n := network(0, 1)
		began := time.Now()
		r := &Recorder{Store: s, Log: slog.New(slog.DiscardHandler), Networks: func(context.Context) ([]model.Network, error) {
			n := network(0, 1)
			if time.Since(began) > 5*time.Minute {
				n.Status.Nodes[0].View, n.Status.Nodes[1].View = 3, 3
			}
			return []model.Network{n}, nil
		}}
		r.count = func(context.Context, string, string) (c telemetry.Counts, err error) {
			passed := time.Since(began).Seconds()
			if passed > 125 && passed < 135 {
				return c, errors.New("no response")
			}
			text := `{"committed_seqno": 1000, "signatures": 10, "state_bytes": 700, "requests": {}, "process": {"memory_bytes": 1e6, "disk_size_bytes": 100, "disk_free_bytes": 25}}`
			if err := json.Unmarshal([]byte(text), &c); err != nil {
				t.Error(err)
			}
			c.CommittedSeqno += uint64(50 * passed)
			c.Signatures += uint64(passed)
			c.Requests.Succeeded, c.Requests.Failed = 90*passed, 10*passed
			c.Requests.Latency[2], c.Requests.Latency[7] = 95*passed, 5*passed
			c.Process.CPUSeconds = passed / 2
			if c.AppChecksum = 5; passed > 200 {
				c.AppChecksum = 3
			}
			return c, nil
		}
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- r.Run(ctx) }()
		time.Sleep(6*time.Minute + time.Second)
		stop()
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		sizes, err := s.Sizes(n, time.Now())
		if err != nil || len(sizes) == 0 || math.Round(sizes[0].State) != 700 || math.Round(sizes[0].DiskFree) != 25 {
			t.Errorf("got the sizes %v, %v, want a state of 700 bytes, and 25 free ones", sizes, err)
		}
		got := read(t, s, n, time.Now(), began, time.Now(), PointsMax)
		at := func(second int) int { return (second + int(began.Unix()%10)) / 10 }
		m, i := got.Network, at(60)
		for name, pair := range map[string][2]float64{
			"requests": {m.Requests[i], 200}, "failed": {m.Failed[i], 20}, "writes": {m.Writes[i], 48}, "cpu": {m.CPU[i], 1}, "disk": {m.DiskUsed[i], 0.75},
			"memory": {m.Memory[i], 2e6}, "p50": {m.Latency50[i], 0.5 + 0.5*50/95}, "p99": {m.Latency99[i], 25 + 75*0.8}, "available": {m.Available[i], 1}, "gap": {m.Requests[at(130)], math.NaN()},
		} {
			if math.Abs(pair[0]-pair[1]) > 0.03*pair[1] || math.IsNaN(pair[0]) != math.IsNaN(pair[1]) {
				t.Errorf("%s: %g, not %g", name, pair[0], pair[1])
			}
		}
		if len(got.Nodes) != 2 || got.Nodes[0].Available[at(130)] != 0 {
			t.Errorf("got %+v, want two nodes, the first unavailable at 130 s", got.Nodes)
		}
		if len(got.Events) != 2 || got.Events[0].Kind != model.EventApplication || got.Events[1].Kind != model.EventElection {
			t.Errorf("got %+v, want a deployment and an election", got.Events)
		}
		text, err := json.Marshal(got)
		if err != nil || !bytes.Contains(text, []byte("null")) {
			t.Errorf("got %s, %v, want JSON with null for unknown values", text, err)
		}
		var back model.MetricRange
		if err := json.Unmarshal(text, &back); err != nil || !near(back.Network.Requests[i], 200) && math.Abs(back.Network.Requests[i]-200) > 2 {
			t.Errorf("got %g requests, %v, want 200", back.Network.Requests[i], err)
		}
	})
}

// TestSingleRequestHasLatency finds one request in each range, also if it came before the first
// measurement, or before one that failed.
func TestSingleRequestHasLatency(t *testing.T) {
	for _, sent := range []time.Duration{time.Second, 45 * time.Second, 125 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			s, _ := open(t, t.TempDir())
			n := network(0)
			n.CreatedAt = time.Now()
			r := &Recorder{Store: s, Log: slog.New(slog.DiscardHandler), Networks: func(context.Context) ([]model.Network, error) {
				return []model.Network{n}, nil
			}}
			r.count = func(context.Context, string, string) (telemetry.Counts, error) {
				c, passed := telemetry.Counts{Requests: &telemetry.RequestCounts{}}, time.Since(n.CreatedAt)
				if passed == 130*time.Second {
					return c, errors.New("no response")
				}
				if passed > sent {
					c.Requests.Succeeded, c.Requests.Latency[4] = 1, 1 // 2.5 to 5 ms
				}
				return c, nil
			}
			ctx, stop := context.WithTimeout(t.Context(), 4*time.Minute)
			defer stop()
			if err := r.Run(ctx); err != nil {
				t.Fatal(err)
			}
			for span, step := range map[time.Duration]int{5 * time.Minute: 10, 15 * time.Minute: 10, 24 * time.Hour: 300, model.MetricsKept: 7200} {
				got := read(t, s, n, time.Now(), time.Now().Add(-span), time.Now(), PointsMax)
				values := slices.DeleteFunc(got.Network.Latency50, math.IsNaN)
				if got.Step != step || len(values) != 1 || !near(values[0], 3.75) {
					t.Errorf("request at %v, range %v: got %v at steps of %d s, want 3.75 ms once", sent, span, values, got.Step)
				}
			}
		})
	}
}

func TestStateIsNoLedgerAndKeepsTheRecordOfEarlierReleases(t *testing.T) {
	earlierSize := 18 + 2*(12+telemetry.LatencyBuckets)
	if recordSize != earlierSize {
		t.Fatalf("got records of %d bytes, want %d", recordSize, earlierSize)
	}
	first, last, b := newSample(Network), newSample(Network), make([]byte, recordSize)
	first.Values[stateBytes], last.Values[stateBytes] = 100, 700
	both := merge([]Sample{first, last})
	both.encode(b, 1)
	got, _, ok := decode(b)
	if !ok || math.Round(got.Values[stateBytes]) != 700 || !math.IsNaN(got.Values[Ledger]) {
		t.Errorf("got %v, want a state of 700 bytes, and no ledger", got.Values)
	}
}
