package frontend

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus/apply"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

// scripted is an application whose one endpoint is looked up in the tables.
type scripted struct{ endpoint *app.Endpoint }

func (s scripted) Resolve(app.Tx, string, string) (*app.Match, error) {
	return &app.Match{Endpoint: s.endpoint}, nil
}
func (s scripted) List(app.Tx) ([]*app.Endpoint, error) { return nil, nil }

// crowded is a service of two nodes. Its primary n1 has busy CPUs, and one place in each queue.
type crowded struct {
	*fakeService
	t       *testing.T
	primary *fakeNode
	clients sync.WaitGroup
}

func inCrowd(t *testing.T, test func(t *testing.T, s *crowded)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &crowded{fakeService: newService(t, 2, nil), t: t}
		s.primary = s.nodes["n1"]
		for _, q := range []*queue{s.primary.queue, s.primary.lists} {
			q.places = 1
			q.busy = func() bool { return true }
		}
		test(t, s)
		s.clients.Wait()
		if waiting, _ := s.primary.Queue(); waiting+len(s.primary.queue.running) != 0 {
			t.Errorf("left over: %d requests wait, and %d have a place", waiting, len(s.primary.queue.running))
		}
	})
}

// occupy takes a queue's place until the ticket leaves.
func occupy(q *queue) *ticket {
	t := &ticket{caller: "somebody"}
	q.join(t, nil)
	return t
}

// begin sends a request, and returns once it waits or has ended.
func (s *crowded) begin(c *client, line string, fields ...string) <-chan *app.Response {
	response := make(chan *app.Response, 1)
	s.clients.Go(func() { response <- c.do(line, fields...) })
	synctest.Wait()
	return response
}

// serve makes all nodes respond to all paths with one handler.
func (s *crowded) serve(handler app.Handler, policies ...app.Policy) {
	e := app.New("one").Post("/one", handler, policies...)
	for _, n := range s.nodes {
		n.mounts["/app"].App.Resolve(scripted{e})
	}
}

// setUser adds or removes the user with a certificate.
func (s *crowded) setUser(cert []byte, known bool) {
	digest := sha256.Sum256(cert)
	id := []byte(hex.EncodeToString(digest[:]))
	tx := s.primary.store.Begin()
	defer tx.Release()
	if known {
		tx.Put(tables.UserCerts, id, cert)
	} else {
		tx.Delete(tables.UserCerts, id)
	}
	testkit.Must(s.primary.Submit(apply.Prepare(tx, [32]byte{})))
	s.commit()
}

func (s *crowded) dialWith(node synod.NodeID, cert []byte) *client {
	c := s.dial(s.t, node)
	c.hs.ClientCert = cert
	return c
}

func wantBusy(t *testing.T, resp *app.Response, reason string) {
	t.Helper()
	body := string(resp.Body)
	if resp.Status != 503 || resp.Header.Get("retry-after") != "1" || !strings.Contains(body, synod.CodeNodeBusy) || !strings.Contains(body, reason) {
		t.Errorf("got %d %q with %v, want a refusal with %q", resp.Status, body, resp.Header, reason)
	}
}

func TestEagerCallersDelayAUserByOneRequest(t *testing.T) {
	byName := app.Custom("by_name", func(c *app.Context) (any, error) {
		name := c.Request.Header.Get("x-name")
		if name == "" {
			return nil, errors.New("no name")
		}
		return name, nil
	})
	for _, node := range []synod.NodeID{"n1", "n2"} {
		for _, eager := range []string{"a user", "many certificates", "nobody", "a name"} {
			inCrowd(t, func(t *testing.T, s *crowded) {
				var runs atomic.Int64
				s.serve(func(*app.Context) error { runs.Add(1); pass(20 * time.Millisecond); return nil }, app.UserCert, app.AnyCert, app.NoAuth)
				if eager == "a name" {
					s.serve(func(*app.Context) error { runs.Add(1); pass(20 * time.Millisecond); return nil }, byName)
				}
				first, second := clientCert(t), clientCert(t)
				s.setUser(first, true)
				s.setUser(second, true)
				for range 40 {
					cert := map[string][]byte{"a user": first, "many certificates": clientCert(t)}[eager]
					s.begin(s.dialWith(node, cert), "POST /app/one", "x-name: first")
				}
				pass(110 * time.Millisecond)
				before := runs.Load()
				other := s.dialWith(node, second)
				other.want(other.do("POST /app/one", "x-name: second"), 204, "")
				// One is its own, and the next can begin before its response has arrived.
				if began := runs.Load() - before; began > 3 {
					t.Errorf("at %s, beside %s: %d requests began meanwhile", node, eager, began)
				}
			})
		}
	}
}

func TestExpensiveAuthenticationNeedsAPlace(t *testing.T) {
	inCrowd(t, func(t *testing.T, s *crowded) {
		var checks atomic.Int64
		s.serve(func(*app.Context) error { return nil }, app.Custom("never", func(*app.Context) (any, error) {
			checks.Add(1)
			return nil, errors.New("forged")
		}))
		place, c := occupy(s.primary.queue), s.dial(t, "n1")
		response := s.begin(c, "POST /app/one")
		if checks.Load() != 0 {
			t.Error("the policy has run without a place")
		}
		place.leave()
		c.want(<-response, 401, "forged")
	})
}

func TestRequestThatWaitedSeesTheNewState(t *testing.T) {
	inCrowd(t, func(t *testing.T, s *crowded) {
		cert := clientCert(t)
		s.setUser(cert, true)
		place, c := occupy(s.primary.queue), s.dial(t, "n1")
		read := s.begin(s.dial(t, "n1"), "GET /app/get?k=a")
		linearizable := s.begin(s.dial(t, "n1"), "GET /app/get?k=a", "x-synod-consistency: linearizable")
		ofUser := s.begin(s.dialWith("n1", cert), "POST /app/users")
		c.want(c.do("POST /gov/put?k=a&v=new"), 200, "n1 wrote new")
		s.setUser(cert, false)
		place.leave()
		c.want(<-read, 200, "n1 has new")
		c.want(<-linearizable, 200, "n1 has new")
		c.want(<-ofUser, 401, "Could not find matching user")
	})
}

func TestNewSessionSurvivesAnElectionWhileItWaits(t *testing.T) {
	inCrowd(t, func(t *testing.T, s *crowded) {
		place, c := occupy(s.primary.queue), s.dial(t, "n1")
		response := s.begin(c, "POST /app/put?k=a&v=new")
		s.elect("n2", 3)
		place.leave()
		c.want(<-response, 200, "n2 wrote new")
	})
}

func TestNoWorkStartsForAClientThatHasLeft(t *testing.T) {
	yes, no := func() bool { return true }, func() bool { return false }
	for _, tc := range []struct {
		node       synod.NodeID
		method     string
		gone, left func() bool
		waits      time.Duration
		runs       int64
	}{
		{"n1", "GET", yes, no, 0, 0},
		{"n1", "POST", yes, yes, 0, 0},
		{"n1", "POST", yes, no, time.Second, 1}, // it has only closed its sending side
		{"n1", "POST", yes, yes, time.Second, 0},
		{"n2", "POST", yes, yes, time.Second, 0},
	} {
		inCrowd(t, func(t *testing.T, s *crowded) {
			s.nodes["n2"].cfg.Cluster = cancellingLink{s.nodes["n2"]}
			var runs atomic.Int64
			s.serve(func(*app.Context) error { runs.Add(1); return nil })
			place, c := occupy(s.primary.queue), s.dial(t, tc.node)
			c.hs.Gone, c.hs.Left = tc.gone, tc.left
			response := s.begin(c, tc.method+" /app/one")
			pass(tc.waits)
			if waiting, _ := s.primary.Queue(); tc.waits > 0 && int64(waiting) != tc.runs {
				t.Errorf("%+v: %d requests wait", tc, waiting)
			}
			place.leave()
			<-response
			if runs.Load() != tc.runs {
				t.Errorf("%+v: %d runs", tc, runs.Load())
			}
		})
	}
	inCrowd(t, func(t *testing.T, s *crowded) {
		defer occupy(s.primary.queue).leave()
		stream, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		wantBusy(t, s.primary.Serve(stream, &s.dial(t, "n1").hs, &app.Request{Method: "POST", Path: "/app/put"}), "closed the connection")
	})
}

func TestSurplusIsRefusedAndWritesNothing(t *testing.T) {
	inCrowd(t, func(t *testing.T, s *crowded) {
		s.primary.queue.limit = 2
		cert := clientCert(t)
		s.setUser(cert, true)
		place, c := occupy(s.primary.queue), s.dial(t, "n1")
		direct := s.begin(s.dial(t, "n1"), "POST /app/put?k=a&v=late")
		// The follower must get the refusal before it gives up, and says that the outcome is unknown.
		wantBusy(t, s.dial(t, "n2").do("POST /app/put?k=a&v=forwarded"), "too long")
		newest := s.begin(s.dial(t, "n1"), "POST /app/put?k=a&v=surplus")
		ofUser := s.begin(s.dialWith("n1", cert), "POST /app/users?k=a")
		wantBusy(t, <-newest, "Too many requests")
		wantBusy(t, <-direct, "too long")
		place.leave()
		if resp := <-ofUser; resp.Status != 200 || string(resp.Body) != "n1 has " {
			t.Errorf("the user got %d %q", resp.Status, resp.Body)
		}
		c.want(c.do("GET /app/state"), 200, "n1")
		if _, refused := s.primary.Queue(); refused != 3 {
			t.Errorf("%d refusals are counted, want 3", refused)
		}
	})
}

func TestOnlyListsOfGovernanceWaitAndOnlyForLists(t *testing.T) {
	inCrowd(t, func(t *testing.T, s *crowded) {
		defer occupy(s.primary.queue).leave()
		place, member := occupy(s.primary.lists), s.dial(t, "n1")
		list := s.begin(s.dial(t, "n1"), "GET /gov/get?k=a")
		member.want(member.do("POST /gov/put?k=a&v=new"), 200, "n1 wrote new")
		member.want(member.do("GET /gov/get/local?k=a"), 200, "n1 has new")
		member.want(member.do("GET /app/state"), 200, "n1")
		place.leave()
		member.want(<-list, 200, "n1 has new")
	})
}

func TestWaitForTheCommitHoldsNoPlace(t *testing.T) {
	inCrowd(t, func(t *testing.T, s *crowded) {
		c := s.dial(t, "n1")
		write := s.begin(s.dial(t, "n1"), "POST /app/put?k=a&v=new", "x-synod-wait: committed")
		c.want(c.do("GET /app/get?k=a"), 200, "n1 has new")
		if len(write) > 0 {
			t.Error("the read has waited for the write's response")
		}
		s.commit()
		c.want(<-write, 200, "n1 wrote new")
	})
}

func TestOneCallerLeavesForwardingToOthers(t *testing.T) {
	inCrowd(t, func(t *testing.T, s *crowded) {
		s.nodes["n2"].cfg.ForwardingBytes = 16 << 10
		place := occupy(s.primary.queue)
		defer place.leave()
		padding := "x-padding: " + strings.Repeat("x", 1000)
		var last <-chan *app.Response
		for range 20 {
			last = s.begin(s.dial(t, "n2"), "POST /app/put?k=a&v=1", "authorization: eager", padding)
		}
		other := s.dial(t, "n2")
		other.want(<-last, 503, synod.CodeTooManyPendingTransactions)
		response := s.begin(other, "POST /app/put?k=a&v=2", "authorization: other", padding)
		place.leave()
		other.want(<-response, 200, "n1 wrote 2")
	})
}

// slowPast is a node whose ledger takes 100 ms for the first read, and never delivers transaction 2.2.
type slowPast struct {
	app.Node
	past *slowLedger
}

func (n slowPast) History() app.History { return n.past }

type slowLedger struct {
	app.History
	read bool
}

func (l *slowLedger) State(id synod.TxID) (*app.State, error) {
	if id.SeqNo == 2 || !l.read {
		pass(100 * time.Millisecond)
	}
	if id.SeqNo == 2 {
		return nil, app.ErrNotYet
	}
	l.read = true
	return &app.State{}, nil
}

func TestWaitForTheLedgerHoldsNoPlace(t *testing.T) {
	inCrowd(t, func(t *testing.T, s *crowded) {
		s.primary.cfg.Node = slowPast{s.primary.cfg.Node, &slowLedger{}}
		e := app.New("past").Get("/past", app.HistoricalQuery(func(c *app.Context, _ *app.State) error {
			c.Text("then")
			return nil
		})).Historical()
		e.Script = true
		s.primary.mounts["/app"].App.Resolve(scripted{e})
		c := s.dial(t, "n1")
		found := s.begin(c, "GET /app/past", app.TransactionHeader+": 2.1")
		late := s.begin(s.dial(t, "n1"), "GET /app/past", app.TransactionHeader+": 2.2")
		place := occupy(s.primary.queue)
		if place.decided != nil {
			t.Error("a request that waits for the ledger has the place")
		}
		pass(time.Second)
		if len(found) > 0 || len(late) == 0 {
			t.Errorf("without a place, %d scripts have run, and %d requests were told to retry", len(found), len(late))
		}
		place.leave()
		c.want(<-late, 202, "not fetched")
		c.want(<-found, 200, "then")
	})
}

func TestEventWaitsForTheMemoryOfScripts(t *testing.T) {
	for _, full := range []int{eventAttemptsMax - 1, eventAttemptsMax} {
		inCrowd(t, func(t *testing.T, s *crowded) {
			e := app.New("feed").Get("/feed", app.ChangeFeed(app.Feed{Maps: []string{"records"}, EveryRow: true}))
			e.Script = true
			s.primary.mounts["/app"].App.Resolve(scripted{e})
			g := guard{x: execution{server: s.primary.Server, sess: &session{}, req: &app.Request{Method: "GET"}}}
			g.x.mount = s.primary.mounts["/app"]
			g.caller = g.x.newContext(t.Context(), &app.Match{Endpoint: e}, nil)
			g.caller.AskOnly()
			testkit.Must(0, e.Handler(g.caller))
			runs := 0
			err := g.present(t.Context(), func(*app.Context) error {
				runs++
				if runs <= full {
					return synod.Errorf(503, synod.CodeNodeBusy, "No memory.")
				}
				return nil
			})
			if runs != eventAttemptsMax || (err != nil) != (full == eventAttemptsMax) {
				t.Errorf("with %d refusals: got %v after %d runs", full, err, runs)
			}
		})
	}
}
