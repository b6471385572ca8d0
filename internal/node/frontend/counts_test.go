package frontend

import (
	"testing"
	"time"

	"synod/app"
	"synod/internal/node/nodewire"
	"synod/internal/node/series"
)

func TestResponsesAreCountedByStatusAndLatency(t *testing.T) {
	var s Server
	for _, a := range []struct {
		status int
		took   time.Duration
	}{{200, time.Microsecond}, {307, time.Millisecond}, {404, 2 * time.Millisecond}, {429, time.Minute}, {503, 0}, {504, 0}, {500, 0}} {
		s.counters.add(&app.Response{Status: a.status}, a.took)
	}
	want := nodewire.RequestCounts{Succeeded: 2, Rejected: 1, Refused: 3, Failed: 1, Latency: [len(series.LatencyBounds) + 1]int64{0: 4, 2: 1, 3: 1, len(series.LatencyBounds): 1}}
	if got := s.Counts(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
