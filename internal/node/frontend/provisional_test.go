package frontend

import (
	"testing"
	"testing/synctest"
	"time"

	"synod/app"
)

// provisionalIf makes the reads of all nodes provisional while a condition holds.
func provisionalIf(s *fakeService, holds func(*fakeNode, *app.Context) bool) {
	for _, n := range s.nodes {
		for _, e := range n.mounts["/app"].App.Endpoints() {
			handler := e.Handler
			e.Handler = func(c *app.Context) error {
				if e.Method != "GET" || !holds(n, c) {
					return handler(c)
				}
				c.Provisional()
				c.Text(string(n.id) + " is loading")
				return nil
			}
		}
	}
}

func TestProvisionalReadRunsAgainOnItsSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 3, nil)
		provisionalIf(s, func(n *fakeNode, c *app.Context) bool { return c.Tx().ReadVersion().SeqNo > n.Committed().SeqNo })
		c, start := s.dial(t, "n1"), time.Now()
		c.want(c.do("POST /app/put?k=a&v=1"), 200, "")
		if c.want(c.do("GET /app/get?k=a"), 200, "n1 is loading"); time.Since(start) != provisionalWaitMax+provisionalPause {
			t.Errorf("it waited for %s", time.Since(start))
		}
		waiting := inBackground(s.dial(t, "n1"), "GET /app/get?k=a")
		c.want(c.do("POST /app/put?k=a&v=2"), 200, "")
		s.commit()
		c.want(<-waiting, 200, "n1 has 1")

		c.want(c.do("POST /app/put?k=a&v=3"), 200, "")
		waiting = inBackground(s.dial(t, "n1"), "GET /app/get?k=a")
		s.elect("n2", 3)
		c.want(<-waiting, 500, "SessionConsistencyLost")
	})
}

func TestProvisionalReadGoesToThePrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 3, nil)
		provisionalIf(s, func(n *fakeNode, _ *app.Context) bool { return n.id != "n1" })
		c := s.dial(t, "n2")
		c.want(c.do("GET /app/get/local?k=a"), 200, "n2 is loading")
		c.want(c.do("GET /app/get?k=a"), 200, "n1 has")
		s.nodes["n3"].set(func(n *fakeNode) { n.link = linkLosesResponse })
		c.want(s.dial(t, "n3").do("GET /app/get?k=a"), 200, "n3 is loading")
	})
}

func TestInterceptorRunsOnceOnTheClientsNode(t *testing.T) {
	s := newService(t, 2, nil)
	for _, n := range s.nodes {
		n.mounts["/app"].App.Intercept(func(req *app.Request, next func(*app.Request) *app.Response) *app.Response {
			if req.Query == "" {
				panic("private")
			}
			changed := *req
			changed.Query += string(n.id)
			resp := next(&changed)
			resp.Body = append(resp.Body, " by "+n.id...)
			return resp
		})
	}
	c := s.dial(t, "n2")
	c.want(c.do("POST /app/put?k=a&v="), 200, "n1 wrote n2 by n2")
	c.want(c.do("POST /app/put"), 500, "The application failed")
}
