package node_test

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"synod/app"
	"synod/internal/lab/testkit/tier"
)

// counterApp counts its calls. Each waits for meet between its read and its write.
func counterApp(meet func()) *app.App {
	a := app.New("counter")
	a.Post("/add", func(c *app.Context) error {
		count := strconv.Itoa(c.Tx().Len("counter") + 1)
		meet()
		c.Tx().Put("counter", []byte(count), nil)
		c.Text(count)
		return nil
	}, app.UserCert)
	return a
}

// Forwarded requests have a time limit, so this test does not run in parallel.
func TestConflictingWritersGetReceiptsFromEveryNode(t *testing.T) {
	tier.Check(t)
	var runs atomic.Int32
	overlap := make(chan struct{})
	meet := func() {
		if runs.Add(1) == 4 { // so many handlers always run at once
			close(overlap)
		}
		<-overlap
	}
	s := newService(t)
	s.Node = s.run(counterApp(meet), s.path("node0"), s.configuration("node0", s.startCommand())).Node
	dir, cfg := s.joining(nil)
	follower := s.run(counterApp(meet), dir, cfg)
	s.voting(2)
	s.open()
	s.ready(s.primary())
	s.ready(follower)
	var clients sync.WaitGroup
	for i := range 32 {
		clients.Go(func() {
			a, err := s.tryRequest(s.nodes[i%2], "main", "POST", "/app/add", "", "x-synod-wait", "receipt")
			if err != nil || a.status != 200 || a.header.Get("x-synod-receipt") == "" {
				t.Errorf("got %+v and %v, want 200 with a receipt", a, err)
			}
		})
	}
	clients.Wait()
	if last := s.keyedWrite(s.primary(), "/app/add", "last", ""); last.body != "33" {
		t.Errorf("the counter is %s, want 33", last.body)
	}
}
