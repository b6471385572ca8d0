package frontend

import (
	"sync/atomic"
	"time"

	"synod/app"
	"synod/internal/node/nodewire"
	"synod/internal/node/series"
)

// counters are the atomic form of nodewire.RequestCounts.
type counters struct {
	succeeded, rejected, refused, failed atomic.Int64
	latency                              [len(series.LatencyBounds) + 1]atomic.Int64
}

// Counts returns the number of responses to clients of the application.
func (s *Server) Counts() nodewire.RequestCounts {
	c := nodewire.RequestCounts{
		Succeeded: s.counters.succeeded.Load(), Rejected: s.counters.rejected.Load(),
		Refused: s.counters.refused.Load(), Failed: s.counters.failed.Load(),
	}
	for i := range c.Latency {
		c.Latency[i] = s.counters.latency[i].Load()
	}
	return c
}

func (c *counters) add(resp *app.Response, took time.Duration) {
	switch status := resp.Status; {
	case status < 400:
		c.succeeded.Add(1)
	case status == 429 || status == 503 || status == 504:
		c.refused.Add(1)
	case status < 500:
		c.rejected.Add(1)
	default:
		c.failed.Add(1)
	}
	i := 0
	for i < len(series.LatencyBounds) && took > series.LatencyBounds[i] {
		i++
	}
	c.latency[i].Add(1)
}
