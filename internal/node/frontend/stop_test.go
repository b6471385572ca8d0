package frontend

import (
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/app"
)

// begun runs f until it ends or waits. ended reports whether it has ended since.
func begun(f func()) (ended func() bool) {
	done := make(chan struct{})
	go func() { defer close(done); f() }()
	synctest.Wait()
	return func() bool {
		select {
		case <-done:
			return true
		case <-time.After(time.Second):
			return false
		}
	}
}

func TestStoppingPrimaryRespondsToEarlierWritesAndRefusesLaterOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 2, nil)
		primary := s.nodes["n1"]
		var earlier *app.Response
		written := begun(func() { earlier = s.dial(t, "n2").do("POST /app/put?k=a&v=1", "x-synod-wait: committed") })
		stopped := begun(func() { primary.StopWrites(t.Context()) })
		drained := begun(func() { primary.DrainForwarded(t.Context()) })
		for _, id := range []synod.NodeID{"n1", "n2"} {
			c := s.dial(t, id)
			c.want(c.do("POST /app/put?k=a&v=2"), 503, synod.CodeTransactionReplicationFailed)
		}
		if a, b := stopped(), drained(); a || b {
			t.Errorf("while a forwarded write waits: got stopped %t and drained %t, want neither", a, b)
		}
		s.commit()
		if !written() || !stopped() || !drained() {
			t.Fatal("after the commit: got a call that still waits, want none")
		}
		if got := earlier.Header.Get("x-synod-status"); got != string(synod.TxCommitted) {
			t.Errorf("the earlier write: got %q, want Committed", got)
		}
		c := s.dial(t, "n1")
		c.want(c.do("GET /app/get?k=a"), 200, "n1 has 1")
	})
}
