package frontend

import (
	"strings"
	"testing"
	"testing/synctest"

	"synod"
)

// withEarlyTiming runs a test once for a caller that asks for the earlier timing, and once for hosts that have set it.
// "a" has the committed value 1.
func withEarlyTiming(t *testing.T, test func(t *testing.T, s *fakeService, headers ...string)) {
	t.Helper()
	withDefaults(t, func(t *testing.T, s *fakeService) { test(t, s, early, localRead) })
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 3, nil)
		s.dial(t, "n1").do("POST /app/put?k=a&v=1")
		s.commit()
		test(t, s)
	})
}

func TestHeldResponseAndItsRepeatWaitForTheCommit(t *testing.T) {
	withEarlyTiming(t, func(t *testing.T, s *fakeService, headers ...string) {
		for _, node := range []synod.NodeID{"n1", "n2"} {
			keyed := append([]string{"idempotency-key: 0123456789abcdef-" + string(node)}, headers...)
			c := s.dial(t, node)
			c.want(c.do("POST /app/put?k=b&v=free", headers...), 200, "wrote free")
			for range 2 {
				resp := c.do("POST /app/put/held?k=a&v=secret", keyed...)
				c.want(resp, 424, synod.CodeTransactionOutcomeUnknown)
				if strings.Contains(string(resp.Body), "secret") {
					t.Errorf("%s: got %s before the commit", node, resp.Body)
				}
			}
			s.commit()
			resp := c.do("POST /app/put/held?k=a&v=secret", keyed...)
			c.want(resp, 200, "n1 wrote secret")
			if !resp.Header.Has(replayedHeader) {
				t.Errorf("%s: the handler has run again", node)
			}
		}
	})
}

func TestHeldReadIsCommittedAndCurrent(t *testing.T) {
	withEarlyTiming(t, func(t *testing.T, s *fakeService, headers ...string) {
		s.dial(t, "n1").do("POST /app/put?k=a&v=2", headers...)
		for node := range s.nodes {
			c := s.dial(t, node)
			c.want(c.do("GET /app/get/held?k=a", headers...), 200, "has 1")
			c.want(c.do("POST /app/look/held?k=a", headers...), 503, "was not committed")
		}
		s.commit()
		for node, n := range s.nodes {
			n.set(func(n *fakeNode) { n.isolated = true })
			c := s.dial(t, node)
			c.want(c.do("GET /app/get?k=a", headers...), 200, "has 2")
			c.want(c.do("GET /app/get/held?k=a", headers...), 503, "could not confirm")
			n.set(func(n *fakeNode) { n.isolated = false })
		}
	})
}
