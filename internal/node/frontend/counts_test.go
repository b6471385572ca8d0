package frontend

import (
	"testing"
	"time"

	"synod/app"
	"synod/internal/node/nodewire"
	"synod/internal/node/series"
)

func TestTheStatusOfARefusedBatchIsReportedForAWhile(t *testing.T) {
	now := time.Now()
	s := Server{cfg: Config{Now: func() time.Time { return now }}}
	s.batches.add(413, now)
	for _, want := range []int{413, 413, 0} {
		if count, status := s.RefusedBatches(); count != 1 || status != want {
			t.Errorf("got %d batches and the status %d, want %d", count, status, want)
		}
		now = now.Add(nodewire.RefusedBatchWindow)
	}
}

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
