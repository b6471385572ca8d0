//go:build e2e

package ledger

import (
	"net/url"
	"sync"
	"syscall"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

// The stall lasts until each SDK has given up, however often it would repeat its request.
func TestSDKsWriteOnceWhileTheCommitStalls(t *testing.T) {
	t.Parallel()
	l := newLedger(t)
	programs := map[string]program{
		"Python":         python("stable", "stalled.py"),
		"Python preview": python("preview", "stalled.py"),
		"JavaScript":     javaScript("stall"),
		"Java":           java("stall"),
	}
	l.write(t, "service_cert.pem", harness.ReadText(t, l.ServiceCert))
	resume := l.holdFollowers(t)
	var running sync.WaitGroup
	for name, p := range programs {
		running.Go(func() {
			t.Run(name, func(t *testing.T) { l.run(t, p, l.URL, name) })
		})
	}
	running.Wait()
	resume()

	c := l.dial(t)
	defer c.Close()
	const path = "/app/transactions?api-version=" + wire.APIVersion
	_, err := c.Post(t.Context(), path, object{"contents": "commits all earlier entries"}, nil)
	testkit.NoError(t, err)
	for name := range programs {
		var page struct {
			State   string
			Entries []object
		}
		testkit.Eventually(t, time.Minute, "the list of "+name, func() bool {
			_, err := c.Get(t.Context(), path+"&collectionId="+url.QueryEscape(name), &page)
			return err == nil && page.State == "Ready"
		})
		if len(page.Entries) != 1 {
			t.Errorf("%s has written %v, want one entry", name, page.Entries)
		}
	}
}

// holdFollowers pauses all nodes but the primary, until resume is called.
func (l *ledger) holdFollowers(t *testing.T) (resume func()) {
	t.Helper()
	signal := func(s syscall.Signal) {
		for _, n := range l.Others {
			testkit.NoError(t, syscall.Kill(n.PID, s))
		}
	}
	resume = sync.OnceFunc(func() { signal(syscall.SIGCONT) })
	t.Cleanup(resume)
	signal(syscall.SIGSTOP)
	return resume
}
