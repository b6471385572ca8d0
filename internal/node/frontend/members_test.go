package frontend

import (
	"testing"
	"testing/synctest"
	"time"

	"synod"
)

// TestMembersPassApplications: each bound on requests leaves room for governance that
// the application cannot take.
func TestMembersPassApplications(t *testing.T) {
	for name, tc := range map[string]struct {
		node synod.NodeID // which is asked
		load func(s *fakeService, times int64)
	}{
		"uncommitted transactions": {"n1", func(s *fakeService, times int64) {
			s.nodes["n1"].cfg.UncommittedMax = 100
			s.nodes["n1"].uncommitted = int(100 * times)
		}},
		"requests on their way": {"n2", func(s *fakeService, times int64) {
			s.nodes["n2"].routing.onTheWay.Store(forwardingMax * times)
		}},
		"bytes on their way": {"n2", func(s *fakeService, times int64) {
			s.nodes["n2"].routing.onTheWayBytes.Store(sizes.Forwarding * times)
		}},
		"forwarded requests": {"n2", func(s *fakeService, times int64) {
			s.nodes["n1"].routing.serving.Store(forwardedInFlightMax * times)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t, 2, nil)
			tc.load(s, 1)
			c := s.dial(t, tc.node)
			resp := c.do("POST /app/put?k=a&v=1")
			if c.want(resp, 503, synod.CodeTooManyPendingTransactions); resp.Header.Get("retry-after") != "3" {
				t.Errorf("it does not say when to try again: %v", resp.Header)
			}
			c.want(c.do("POST /gov/put?k=a&v=1"), 200, "n1 wrote 1")
			tc.load(s, 2)
			c.want(c.do("POST /gov/put?k=a&v=1"), 503, synod.CodeTooManyPendingTransactions)
		})
	}
}

// TestForwardedGovernanceHasTime: members' scripts run before a primary responds.
func TestForwardedGovernanceHasTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 2, nil)
		s.nodes["n2"].link = linkLosesAsk
		start := time.Now()
		c := s.dial(t, "n2")
		c.want(c.do("POST /gov/put?k=a&v=1"), 504, "no response was received after 60000ms")
		if took := time.Since(start); took != governanceTimeoutMin {
			t.Errorf("it took %s", took)
		}
	})
}
