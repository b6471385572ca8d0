package client

import (
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"

	"synod"
	"synod/internal/base/oldest"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

func running(version string) lie {
	return func(w http.ResponseWriter, _ *http.Request, _ *fakeledger.Ledger) {
		reply(w, http.StatusOK, object{"ccf_version": version})
	}
}

func TestOldNodeGetsReadsButNoWrite(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	n.lie(pathVersion, running("synod-0.5.0"))
	s := n.connect(t)
	c := testkit.Must(Dial(n.URL, n.pin()))
	defer c.Close()
	_, signer := newMember(t)

	testkit.Must(c.Get(t.Context(), pathVersion, nil))
	_, posted := c.Post(t.Context(), "/app/write", 1, nil)
	_, deleted := c.Do(t.Context(), Request{Method: http.MethodDelete, Path: "/app/write"})
	_, pipelined := c.Pipeline(t.Context(), []Request{{Method: http.MethodPost, Path: "/app/write"}})
	reported := NewMember(c, signer).SubmitKeeperReport(t.Context(), []byte("{}"))
	written := tryWrite(t, s)
	wantStage(t, written, StageConnection)
	for i, err := range []error{written, posted, deleted, pipelined, reported} {
		if !is[*oldest.Error](err) || !strings.Contains(err.Error(), oldest.Advice) {
			t.Errorf("write %d: got %v, want the refusal with its advice", i, err)
		}
	}
	for _, r := range n.seen("/") {
		if !isReading(r.Method) {
			t.Errorf("the old node got %s %s", r.Method, r.URL)
		}
	}
	testkit.Must(s.Read(t.Context(), "/app/read", nil))
	testkit.Must(c.Get(t.Context(), "/app/read", nil))

	n.lie(pathVersion, running("synod-0.6.0"))
	mustWrite(t, s)
}

func TestConcurrentWritesAskOtherNodesOnceForTheVersion(t *testing.T) {
	t.Parallel()
	for name, version := range map[string]lie{
		"the last release": running("synod-0.6.0"),
		"CCF":              running("ccf-6.0.0"),
		"a gateway":        refusing(http.StatusForbidden, "Forbidden"),
		"a huge page":      endless,
		"a closed path": func(w http.ResponseWriter, _ *http.Request, _ *fakeledger.Ledger) {
			w.WriteHeader(http.StatusServiceUnavailable)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newMockNode(t, fakeledger.New())
			n.lie(pathVersion, version)
			s := n.connect(t)
			errs := make([]error, 4)
			var all sync.WaitGroup
			for i := range errs {
				// Goroutine: the test waits for it.
				all.Go(func() { errs[i] = tryWrite(t, s) })
			}
			all.Wait()
			testkit.NoError(t, errors.Join(errs...))
			if got := len(n.seen(pathVersion)); got != 1 {
				t.Errorf("got %d requests for the version, want 1", got)
			}
		})
	}
}

func TestVersionThatTheCallerHasReadIsNotAskedAgain(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	n.lie(pathVersion, running("synod-0.6.0"))
	s := n.connect(t)
	testkit.Must(s.Client().Application(t.Context()))
	mustWrite(t, s)
	if got := len(n.seen(pathVersion)); got != 1 {
		t.Errorf("got %d requests for the version, want 1", got)
	}
}

func TestBusyOrSilentNodeDoesNotPassForANewOne(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	c := testkit.Must(Dial(n.URL, n.pin()))
	defer c.Close()
	n.lieInTurn(pathVersion, hangUp, refusing(503, synod.CodeNodeBusy, "retry-after", "0"), running("synod-0.5.0"))
	_, err := c.Post(t.Context(), "/app/write", 1, nil)
	if !errors.Is(err, errNotSent) || is[*UnansweredError](err) {
		t.Errorf("got %v, want an error that says that the write was not sent", err)
	}
	_, err = c.Post(t.Context(), "/app/write", 1, nil)
	if !is[*oldest.Error](err) || len(n.seen("/app/")) != 0 {
		t.Errorf("got %v and %d writes, want the refusal and none", err, len(n.seen("/app/")))
	}
}
