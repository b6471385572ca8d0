//go:build e2e

package ledger

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/launcher"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

// longBatch is a number of lines that takes a ledger seconds. It is also the limit of 0.4.0.
const longBatch = 50_000

// attempt is a batch that is sent once, to a collection of its own.
type attempt struct {
	collection string
	lines      []string
	status     string // "000" without a response
	response   string
}

// attempts sends batches, and keeps what became of them.
type attempts struct {
	*ledger

	all     []*attempt
	running sync.WaitGroup
}

// begin sends a batch to a node. Its status is known when done is closed.
func (s *attempts) begin(t *testing.T, node string, size int) (a *attempt, done <-chan struct{}) {
	t.Helper()
	a = &attempt{collection: fmt.Sprint("batch", len(s.all))}
	for i := range size {
		a.lines = append(a.lines, strconv.Itoa(i))
	}
	s.all = append(s.all, a)
	s.write(t, a.collection, strings.Join(a.lines, "\n"))
	ended := make(chan struct{})
	s.running.Go(func() {
		defer close(ended)
		args := s.curlArgs(node+"/app/batches?collectionId="+a.collection, "--data-binary", "@"+a.collection, "-w", "%{http_code}")
		a.response, _, _ = harness.In(s.home).Try(t, "curl", args...)
		a.status = a.response[max(len(a.response)-3, 0):]
	})
	return a, ended
}

// beginLong sends a long batch to a node, and waits until the first node has a line of it.
func (s *attempts) beginLong(t *testing.T, node string) *attempt {
	t.Helper()
	a, _ := s.begin(t, node, longBatch)
	s.Await(t, func() error {
		current := s.curl(t, s.URL+"/app/transactions/current?api-version="+wire.APIVersion+"&collectionId="+a.collection)
		if !strings.Contains(current, `"transactionId"`) {
			return errors.New(current)
		}
		return nil
	})
	return a
}

// succeed sends new batches to a node until one gets the status 200.
func (s *attempts) succeed(t *testing.T, node string) (last *attempt) {
	t.Helper()
	s.Await(t, func() error {
		a, done := s.begin(t, node, 20)
		<-done
		last = a
		if a.status != "200" {
			return errors.New(a.response)
		}
		return nil
	})
	return last
}

// killFirstNode pauses the sandbox's own process, which would otherwise stop the other nodes.
func (l *ledger) killFirstNode(t *testing.T) {
	t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(harness.ReadText(t, filepath.Join(l.Dir, launcher.PIDFile))))
	testkit.NoError(t, err)
	testkit.NoError(t, syscall.Kill(l.PID(), syscall.SIGSTOP))
	t.Cleanup(func() { testkit.NoError(t, syscall.Kill(l.PID(), syscall.SIGCONT)) })
	testkit.NoError(t, syscall.Kill(pid, syscall.SIGKILL))
}

// The test has nodes of its own, because those of TestShippers wait half a minute before an election.
func TestBatchesWhileThePrimaryIsKilled(t *testing.T) {
	t.Parallel()
	l := &ledger{home: t.TempDir()}
	l.start(t, 3, "--members", "1", "--users", "1", "--election-timeout-ms", "4000")
	s := &attempts{ledger: l}
	defer s.running.Wait()
	primary, follower := l.URL, l.Others[0].URL

	s.succeed(t, follower)
	forwarded := s.beginLong(t, follower)
	s.beginLong(t, primary)
	s.succeed(t, primary)
	l.killFirstNode(t)
	last := s.succeed(t, follower)
	s.running.Wait()

	l.URL = follower
	l.Await(t, func() error {
		return atLeast(int64(len(l.contents(t, last.collection))), int64(len(last.lines)), "lines")
	})
	if !strings.Contains(forwarded.response, "TransactionOutcomeUnknown") {
		t.Errorf("the kill did not interrupt the forwarded batch: %s", forwarded.response)
	}
	for _, a := range s.all {
		got := l.contents(t, a.collection)
		switch {
		case len(got) > len(a.lines) || !slices.Equal(got, a.lines[:len(got)]):
			t.Errorf("%s: the entries are not its first lines: %q", a.collection, got)
		case a.status == "200" && len(got) < len(a.lines):
			t.Errorf("%s has %d of %d lines after %s", a.collection, len(got), len(a.lines), a.response)
		case a.status > "200" && a.status < "500":
			t.Errorf("a shipper would drop %s after %s", a.collection, a.response)
		}
	}
}
