package frontend

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/app"
	"synod/internal/node/httpd"
)

const (
	early     = "x-synod-wait: ordered"
	localRead = "x-synod-consistency: local"
)

// withDefaults runs a test on three nodes with the default timing, in which "a" has the committed value 1.
func withDefaults(t *testing.T, test func(t *testing.T, s *fakeService)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 3, func(n *fakeNode) { n.hasDefaultTiming = true })
		s.dial(t, "n1").do("POST /app/put?k=a&v=1", early)
		s.commit()
		test(t, s)
	})
}

func wantHeld(t *testing.T, what string, response <-chan *app.Response) {
	t.Helper()
	synctest.Wait()
	select {
	case resp := <-response:
		t.Fatalf("%s: got %d %s before the commit", what, resp.Status, resp.Body)
	default:
	}
}

func TestResponseToAWriteWaitsForTheCommit(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		for _, node := range []synod.NodeID{"n1", "n2"} {
			for _, line := range []string{"POST /app/put?k=a&v=2", "POST /gov/put?k=a&v=2"} {
				c := s.dial(t, node)
				response := inBackground(c, line)
				wantHeld(t, line, response)
				s.commit()
				c.want(<-response, 200, "n1 wrote 2")
			}
		}
	})
}

func TestUncommittedWriteGetsAnErrorWithItsID(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		for i, node := range []synod.NodeID{"n1", "n2"} {
			c := s.dial(t, node)
			resp := c.do("POST /app/put?k=a&v=secret")
			c.want(resp, 424, synod.CodeTransactionOutcomeUnknown)
			id := synod.TxID{View: 2, SeqNo: synod.SeqNo(3 + i)}
			if resp.Header.Get(txHeader) != id.String() || resp.Header.Get(statusHeader) != "Pending" || strings.Contains(string(resp.Body), "secret") {
				t.Errorf("%s: got %v and %s, want %s as Pending, without the handler's body", node, resp.Header, resp.Body, id)
			}
		}
	})
}

func TestNoResponseShowsStateThatCanBeUndone(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		const key = "idempotency-key: 0123456789abcdef0123"
		s.dial(t, "n1").do("POST /app/put?k=a&v=2", early, key)
		for node := range s.nodes {
			c := s.dial(t, node)
			c.want(c.do("GET /app/get?k=a"), 200, "has 1")
			c.want(c.do("POST /app/look?k=a"), 503, localRead)
			c = s.dial(t, node)
			c.want(c.do("POST /app/put?k=a&v=2", key), 424, synod.CodeTransactionOutcomeUnknown)
		}
	})
}

// Whether a handler panics or writes too much depends on what it has read.
func TestNoRefusalOfTheNodeShowsStateThatCanBeUndone(t *testing.T) {
	for path, status := range map[string]int{"panics": 500, "outgrows": 413} {
		withDefaults(t, func(t *testing.T, s *fakeService) {
			s.nodes["n1"].Server.cfg.TransactionSizeMax = 1000
			c := s.dial(t, "n1")
			c.do("POST /app/put?k=a&v=2", early)
			response := inBackground(c, "POST /app/look/"+path)
			wantHeld(t, path, response)
			s.commit()
			c.want(<-response, status, "")
		})
	}
}

// A member who has got 424 sends its ballot again. Governance finds that ballot, and writes nothing.
func TestRepeatedMessageOfAMemberWaitsForTheFirst(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		for node := range s.nodes {
			c := s.dial(t, node)
			c.want(c.do("POST /gov/put?k=a&v="+string(node)), 424, synod.CodeTransactionOutcomeUnknown)
			c.want(c.do("POST /gov/look?k=a", early), 200, "has "+string(node))
			response := inBackground(c, "POST /gov/look?k=a")
			wantHeld(t, "the repeat", response)
			s.commit()
			c.want(<-response, 200, "has "+string(node))
		}
	})
}

func TestCommandJudgesItsCallerByTheCommit(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		for node, n := range s.nodes {
			c := s.dial(t, node)
			c.hs.ClientCert = clientCert(t)
			c.want(c.do("GET /app/state/users"), 401, "")
			n.set(func(n *fakeNode) { n.isolated = true })
			c.want(c.do("GET /app/state/users"), 503, localRead)
			c.want(c.do("GET /app/state/open"), 200, string(node))
		}
	})
}

// A handler can read an index or the history without its transaction.
func TestPrimaryThatIsCutOffShowsNothingFromOutsideTheTables(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		c := s.dial(t, "n1")
		c.want(c.do("POST /app/look/outside"), 200, "n1 has an index")
		s.nodes["n1"].set(func(n *fakeNode) { n.isolated = true })
		c.want(c.do("POST /app/look/outside"), 503, localRead)
	})
}

func TestNodeThatIsCutOffShowsNoOldValue(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		for _, node := range []synod.NodeID{"n1", "n2"} {
			s.nodes[node].set(func(n *fakeNode) { n.isolated = true })
			for _, line := range []string{"GET /app/get?k=a", "GET /app/get/past?k=a", "POST /app/look/local?k=a"} {
				c := s.dial(t, node)
				c.want(c.do(line), 503, localRead)
				c.want(c.do(line, localRead), 200, "has 1")
			}
			for _, line := range []string{"GET /app/commit", "GET /app/tx?transaction_id=2.2", "GET /app/state", "GET /gov/get?k=a", "GET /node/get?k=a"} {
				c := s.dial(t, node)
				c.want(c.do(line), 200, "")
			}
		}
	})
}

func TestNodeThatIsCutOffRefusesNoUserEarly(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		req := &app.Request{Method: "POST", URL: "/app/users", Path: "/app/users", ClientCert: clientCert(t)}
		session := &httpd.Session{Interface: "main", ClientCert: req.ClientCert}
		if resp := s.nodes["n2"].Refuses(t.Context(), session, req); resp == nil || resp.Status != 401 {
			t.Errorf("with a quorum, an unknown user gets %+v", resp)
		}
		s.nodes["n2"].set(func(n *fakeNode) { n.isolated = true })
		if resp := s.nodes["n2"].Refuses(t.Context(), session, req); resp != nil {
			t.Errorf("members may have added the user, who gets %d", resp.Status)
		}
	})
}

func TestEarlyTimingIsAChoiceAtEveryNode(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		for node := range s.nodes {
			c := s.dial(t, node)
			c.want(c.do("POST /app/put?k=a&v=2", early), 200, "n1 wrote 2")
			c.want(c.do("POST /app/look?k=a", localRead), 200, "n1 has 2")
			c.want(c.do("POST /app/put?k=a&v=2", "x-synod-wait: never"), 400, "ordered")
			c.want(c.do("GET /app/get?k=a", "x-synod-consistency: any"), 400, "local")
		}
	})
}

func TestHostsSettingDoesNotCountForAClientThatAsks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t, 3, nil)
		s.nodes["n2"].set(func(n *fakeNode) { n.isolated = true })
		c := s.dial(t, "n2")
		c.want(c.do("GET /app/get?k=a"), 200, "n2 has")
		c.want(c.do("GET /app/get?k=a", "x-synod-wait: committed"), 503, localRead)
		c.want(c.do("POST /app/put?k=a&v=1", "x-synod-wait: committed"), 424, "")
	})
}

func TestWaitEndsWhenItsCallerLeaves(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		s.nodes["n1"].set(func(n *fakeNode) { n.isolated = true })
		for _, line := range []string{"GET /app/get?k=a", "POST /app/look?k=a", "POST /app/put?k=a&v=2"} {
			c := s.dial(t, "n1")
			c.hs.Left = func() bool { return true }
			began := time.Now()
			c.do(line)
			if took := time.Since(began); took != watchInterval {
				t.Errorf("%s ended after %s, want %s", line, took, watchInterval)
			}
		}
	})
}

// A primary of 0.6.0 knows only the values committed, receipt and linearizable, and the last only for read-only endpoints.
func TestPrimaryOfTheLastReleaseGetsHeadersThatItKnows(t *testing.T) {
	for _, c := range []struct {
		mode                           app.Mode
		wait, read, wantWait, wantRead string
	}{
		{app.ReadWrite, "", "", "committed", ""},
		{app.ReadWrite, "receipt", "linearizable", "receipt", ""},
		{app.ReadWrite, "ordered", "local", "", ""},
		{app.ReadOnly, "", "", "committed", "linearizable"},
		{app.Historical, "ordered", "", "", ""},
	} {
		x := execution{server: &Server{}, mount: &mount{}, req: &app.Request{}}
		setOrDelete(x.req, waitHeader, c.wait)
		setOrDelete(x.req, readHeader, c.read)
		err := x.readTiming()
		sent := x.requestForPrimary(&app.Endpoint{Mode: c.mode})
		if err != nil || sent.Header.Get(waitHeader) != c.wantWait || sent.Header.Get(readHeader) != c.wantRead {
			t.Errorf("%+v: got %v, %v", c, sent.Header, err)
		}
	}
	late := &app.Response{Status: 200, Body: []byte("secret"), Header: app.Header{{Name: txHeader, Value: "2.9"}, {Name: statusHeader, Value: "Pending"}}}
	if resp := withheldIfPending(late); resp.Status != 424 || !strings.Contains(string(resp.Body), "2.9") {
		t.Errorf("its success without a commit became %d %s", resp.Status, resp.Body)
	}
}

// Such a follower would wait for one commit for each line of a batch, and make a shipper drop the batch after a 424.
func TestFollowerOfTheLastReleaseGetsItsOwnTiming(t *testing.T) {
	forwarded := func(header app.Header) *execution {
		x := &execution{server: &Server{}, mount: &mount{}, req: &app.Request{Header: header}, forwarded: true}
		err := x.readTiming()
		if err != nil {
			t.Fatal(err)
		}
		return x
	}
	for _, c := range []struct {
		header app.Header
		wait   wait
		late   int
	}{
		{nil, waitNone, 504},
		{app.Header{{Name: waitHeader, Value: "committed"}}, waitCommitted, 504},
		{app.Header{{Name: forwardedHeader, Value: ",,"}}, waitCommitted, 424},
	} {
		x := forwarded(c.header)
		late := x.respondCommitted(t.Context(), nil, synod.TxID{View: 2, SeqNo: 9}, outcome{status: synod.TxPending})
		if x.wait != c.wait || late.Status != c.late {
			t.Errorf("%+v: got the wait %d and the status %d", c, x.wait, late.Status)
		}
	}
}

// Microsoft's SDKs repeat a POST after 504.
func TestForwardedWriteWithoutAResponseIsNotRepeated(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *fakeService) {
		s.nodes["n2"].link = linkLosesResponse
		for header, status := range map[string]int{"accept: */*": 424, early: 504, "x-synod-wait: committed": 504} {
			c := s.dial(t, "n2")
			c.want(c.do("POST /app/put?k=a&v=2", header), status, "no response was received")
		}
	})
}
