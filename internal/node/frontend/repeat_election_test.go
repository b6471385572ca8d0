package frontend

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/app"
	"synod/internal/node/httpd"
	"synod/internal/node/idempotency"
)

const (
	withKey  = "idempotency-key: 0123456789abcdef"
	withWait = "x-synod-wait: committed"
)

func wantFields(t *testing.T, resp *app.Response, fields ...string) {
	t.Helper()
	for field := range slices.Chunk(fields, 2) {
		if got := resp.Header.Get(field[0]); got != field[1] {
			t.Errorf("%s is %q, want %q", field[0], got, field[1])
		}
	}
}

// inBackground sends a request in its own session, and returns when it waits.
func inBackground(c *client, line string, fields ...string) <-chan *app.Response {
	done := make(chan *app.Response, 1)
	// Goroutine: it ends with the request, at its time limit at the latest.
	go func() { done <- c.do(line, fields...) }()
	synctest.Wait()
	return done
}

func TestRepeatSharesTheFateOfTheFirstWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const put = "POST /app/put?k=a&v=1"
		s := newService(t, 3, nil)
		s.nodes["n3"].set(func(n *fakeNode) { n.link = linkLosesResponse })
		c := s.dial(t, "n3")
		c.want(c.do(put, withKey), 504, "no response")
		s.nodes["n3"].set(func(n *fakeNode) { n.link = linkUp })
		wantFields(t, c.do(put, withKey, withWait), txHeader, "2.2", statusHeader, "Pending")

		// The first write is undone, so the next attempt runs.
		waiting := inBackground(s.dial(t, "n1"), put, withKey, withWait)
		s.elect("n2", 3)
		c = s.dial(t, "n3")
		resp := c.do(put, withKey, "x-synod-retry: 1")
		c.want(resp, 200, "n2 wrote 1")
		wantFields(t, resp, txHeader, "3.2", replayedHeader, "")
		s.commit()
		c.want(<-waiting, 503, synod.CodeTransactionReplicationFailed)

		s.elect("n1", 4)
		c = s.dial(t, "n3")
		resp = c.do(put, withKey, withWait)
		c.want(resp, 200, "n2 wrote 1")
		wantFields(t, resp, txHeader, "3.2", statusHeader, "Committed", replayedHeader, "true")
	})
}

func TestRequestThatWritesNothingWaitsForWhatItRead(t *testing.T) {
	for line, status := range map[string]int{"GET /app/get?k=a": 200, "GET /app/get/absent": 404, "POST /app/put/fails": 418} {
		synctest.Test(t, func(t *testing.T) {
			s := newService(t, 2, nil)
			c := s.dial(t, "n1")
			c.do("POST /app/put?k=a&v=1")
			wantFields(t, c.do(line), wroteHeader, "", statusHeader, "")
			wantFields(t, c.do(line, withWait, localRead), wroteHeader, "nothing", statusHeader, "Pending", txHeader, "2.2")
			wantFields(t, c.do("GET /app/state", withWait), wroteHeader, "nothing", statusHeader, "Committed", txHeader, "")
			waiting := inBackground(c, line, withWait, localRead)
			s.commit()
			resp := <-waiting
			c.want(resp, status, "")
			wantFields(t, resp, wroteHeader, "nothing", statusHeader, "Committed")

			c.do("POST /app/put?k=a&v=2")
			waiting = inBackground(c, line, withWait, localRead)
			s.elect("n2", 3)
			s.dial(t, "n2").do("POST /app/put?k=a&v=3")
			s.commit()
			resp = <-waiting
			c.want(resp, 503, synod.CodeTransactionReplicationFailed)
			wantFields(t, resp, wroteHeader, "nothing", statusHeader, "Invalid")
		})
	}
}

// The host sets the clock, so it can make a key expire at any time.
func TestExpiredKeyDoesNotRunARetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const put = "POST /app/put?k=a&v=1"
		s := newService(t, 2, nil)
		for _, n := range s.nodes {
			// Goroutine: it ends with the test's context.
			go n.ForgetKeys(t.Context())
		}
		c, primary := s.dial(t, "n2"), s.nodes["n1"]
		c.do(put, withKey)
		s.commit()
		time.Sleep(idempotency.AgeMax - time.Second)
		wantFields(t, c.do(put, withKey, "x-synod-retry: 2"), replayedHeader, "true")
		time.Sleep(10 * idempotency.AgeMax)
		if tip := primary.store.Tip(); tip.SeqNo != 3 {
			t.Errorf("the last transaction is %s, want one after the write", tip)
		}
		for _, since := range []string{"0", "2"} {
			resp := c.do(put, withKey, withWait, "x-synod-retry: "+since)
			c.want(resp, 410, synod.CodeIdempotencyKeyExpired)
			wantFields(t, resp, wroteHeader, "")
		}
		wantFields(t, c.do(put, withKey, "x-synod-retry: 3"), txHeader, "2.4", replayedHeader, "")
	})
}

func TestKeysAreRefusedWhileNoneAreRemoved(t *testing.T) {
	s := newService(t, 1, nil)
	s.nodes["n1"].records.add(int(sizes.Records))
	c := s.dial(t, "n1")
	c.want(c.do("POST /app/put?k=a&v=1", withKey), 503, synod.CodeTooManyPendingTransactions)
	c.want(c.do("POST /app/put?k=a&v=1"), 200, "n1 wrote 1")
}

func TestPrimaryTakesWritesThatAFollowerHasMarked(t *testing.T) {
	const put, retry = "POST /app/put?k=a&v=1", "x-synod-retry: 1"
	s := newService(t, 2, nil)
	s.nodes["n2"].set(func(n *fakeNode) { n.link = linkMarks })
	c := s.dial(t, "n2")
	wantFields(t, c.do(put, withKey, retry), txHeader, "2.2")
	s.commit()
	wantFields(t, c.do(put, withKey, retry, withWait), txHeader, "2.2", statusHeader, "Committed")
}

// 503 with retry-after would say that nothing was written.
func TestWriteWithoutMemoryToWaitReportsItsStatus(t *testing.T) {
	const put = "POST /app/put?k=a&v=1"
	s := newService(t, 2, nil)
	c := s.dial(t, "n1")
	c.do(put, withKey)
	full := httpd.NewBudget(1)
	full.Account(0).Add(1)
	c.hs.Account = full.Account(0)
	wantFields(t, c.do(put, withKey, withWait), txHeader, "2.2", statusHeader, "Pending", "retry-after", "")
}

// Without x-synod-wrote, a client takes the transaction that was read for its own write.
func TestDroppedResponseStillSaysWhatWasWritten(t *testing.T) {
	s := newService(t, 1, nil)
	c := s.dial(t, "n1")
	c.do("POST /app/put?k=a&v=1", withKey)
	s.commit()
	wantFields(t, httpd.DroppedResponse("POST", c.do("POST /app/put/fails", withWait)), statusHeader, "Committed", wroteHeader, "nothing")
	wantFields(t, httpd.DroppedResponse("POST", c.do("POST /app/put?k=a&v=1", withKey, withWait)), replayedHeader, "true")
}
