package headroom

import (
	"math"
	"strings"
	"testing"
	"time"

	"synod/internal/base/shortage"
	"synod/internal/node/nodewire"
)

func TestCheck(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	type metrics = nodewire.SynodMetrics
	now := time.Now()
	state := func(used, refused int64) metrics {
		return metrics{StateBytes: used * mib, StateLimit: 100 * mib, StateLimitNode: "b", RefusedForState: refused}
	}
	disk := func(free, size int64) metrics {
		return metrics{Process: nodewire.Process{DiskFree: free * gib, DiskSize: size * gib}}
	}
	ago := func(hours time.Duration, state, free float64) []Sample {
		return []Sample{{now.Add(-hours * time.Hour), state * mib, free * gib}}
	}
	const limit = " % of its limit of 100 MiB, which the memory of node 1 sets"
	for name, tt := range map[string]struct {
		metrics metrics
		past    []Sample
		want    string // the start of the report
	}{
		"no known limit":        {metrics{}, ago(12, 1, 1), ""},
		"room":                  {state(80, 0), nil, ""},
		"nearly full":           {state(81, 0), nil, "memory NearlyFull the state takes 81" + limit + ". Delete data"},
		"full":                  {state(99, 0), nil, "full the state takes 99" + limit + ", and writes that do not fit into the rest are refused. Delete data"},
		"above the limit":       {state(250, 0), nil, "full the state takes 250"},
		"large writes refused":  {state(96, 1), nil, "full the state takes 96"},
		"nothing refused":       {state(96, 0), nil, "memory NearlyFull"},
		"room after a refusal":  {state(50, 1), nil, ""},
		"fast growth":           {state(50, 0), ago(12, 45, 0), "memory FillsSoon the state takes 50" + limit + "; at the recent growth, about 5 days are left"},
		"slow growth":           {state(50, 0), ago(24, 47, 0), ""},
		"slow and nearly full":  {state(90, 0), ago(24, 89.75, 0), "memory NearlyFull the state takes 90" + limit + "; at the recent growth, about 40 days are left"},
		"it shrinks":            {state(50, 0), ago(12, 70, 0), ""},
		"one import":            {state(50, 0), ago(1, 1, 0), ""},
		"growth long ago":       {state(50, 0), ago(30, 1, 0), ""},
		"a clock that was fast": {state(50, 0), ago(-12, 70, 0), ""},
		"a gap in the history":  {state(50, 0), append(ago(20, math.NaN(), 0), ago(12, 45, 0)...), "memory FillsSoon"},
		"nearly full disk":      {disk(4, 100), nil, "disk NearlyFull the disk of node 1 is 96 % full"},
		"large disk":            {disk(50, 1000), nil, ""},
		"disk that fills":       {disk(50, 100), ago(6, 0, 70), "disk FillsSoon the disk of node 1 is 50 % full; at the recent growth, less than a day is left"},
		"disk that was grown":   {disk(50, 100), ago(12, 0, 1), ""},
		"paused": {
			metrics{Paused: []shortage.Pause{{Part: "index", Reason: "the disk is full"}}},
			nil,
			"paused node 1 has paused a part (index), because the disk is full",
		},
	} {
		// The primary knows no limit, and has the larger disk.
		r := Check([]Node{{"a", "node 0", disk(900, 1000)}, {"b", "node 1", tt.metrics}}, tt.past, now)
		for _, w := range []Warning{r.Memory, r.Disk} {
			if w.Forecast != strings.Contains(w.Message, " left") {
				t.Errorf("%s: got %+v, want Forecast exactly if it has the days", name, w)
			}
		}
		got := ""
		for _, part := range [][2]string{
			{"full", r.Full}, {"memory " + r.Memory.Reason, r.Memory.Message}, {"disk " + r.Disk.Reason, r.Disk.Message}, {"paused", r.Paused},
		} {
			if part[1] != "" {
				got += part[0] + " " + part[1]
			}
		}
		if !strings.HasPrefix(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
