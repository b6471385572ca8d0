package frontend

import (
	"bytes"
	"context"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
)

// contended is a service of two nodes whose primary, n1, checks transactions for conflicts. Its tests
// run with synctest, so time is simulated, and all handlers run in parallel.
//
// POST /add?in=MAP&keys=a,b&takes=5ms adds a byte to each key. With &loses, the node itself changes them too.
type contended struct {
	*fakeNode
	t     *testing.T
	log   bytes.Buffer
	runs  atomic.Int64
	txs   sync.Map // by the number of the run
	order sync.Mutex
}

// runsMap sorts first, and tells Submit which run has made a write set.
const runsMap = "!runs"

func newContended(t *testing.T) *contended {
	service := newService(t, 2, nil)
	s := &contended{fakeNode: service.nodes["n1"], t: t}
	a := app.New("test")
	a.Post("/add", s.add)
	open := func() bool { return true }
	for _, n := range service.nodes {
		cfg := n.cfg
		cfg.Mounts = []Mount{{Prefix: "/app", App: a, Open: open}, {Prefix: "/gov", App: a, Open: open}}
		if n == s.fakeNode {
			cfg.Replica = s
			cfg.Logger = slog.New(slog.NewTextHandler(&s.log, nil))
		} else {
			cfg.Cluster = cancellingLink{n}
		}
		n.Server = testkit.Must(New(cfg))
		n.queue.busy = func() bool { return false }
	}
	t.Cleanup(func() {
		if s.turns.inUse.Load() || len(s.turns.queues)+len(s.turns.writes) > 0 {
			t.Error("turns are left over")
		}
	})
	return s
}

// cancellingLink tells the primary when a call is given up, as real links do.
type cancellingLink struct{ *fakeNode }

func (l cancellingLink) Forward(ctx context.Context, to synod.NodeID, request []byte) ([]byte, error) {
	return l.service.nodes[to].HandleForwarded(ctx, l.id, request), ctx.Err()
}

func (s *contended) add(c *app.Context) error {
	tx, _ := c.Tx().(*kv.Tx)
	if view, ok := c.Tx().(applicationTx); ok {
		tx = view.Tx
	}
	run := strconv.FormatInt(s.runs.Add(1), 10)
	s.txs.Store(run, tx)
	tx.Put(runsMap, []byte(run), nil)
	in, _ := c.Query("in")
	keys, _ := c.Query("keys")
	takes, _ := c.Query("takes")
	_, loses := c.Query("loses")
	for key := range strings.SplitSeq(keys, ",") {
		value, _ := tx.Get(in, []byte(key))
		tx.Put(in, []byte(key), append(bytes.Clone(value), 1))
		if loses {
			s.write(in, []byte(key), "")
		}
	}
	pass(testkit.Must(time.ParseDuration(takes)))
	return nil
}

func (s *contended) Submit(p *apply.Prepared) (synod.TxID, error) {
	s.order.Lock()
	defer s.order.Unlock()
	stored, _ := s.txs.Load(string(p.WriteSet().Maps[0].Writes[0].Key))
	tx, _ := stored.(*kv.Tx)
	if err := s.store.Check(tx); err != nil {
		return synod.TxID{}, err
	}
	return s.fakeNode.Submit(p)
}

func (s *contended) SubmitAndWait(ctx context.Context, p *apply.Prepared, wantProof bool) (synod.TxID, synod.TxStatus, *consensus.Proof, error) {
	id, err := s.Submit(p)
	if err != nil {
		return id, "", nil, err
	}
	_, proof, _ := s.WaitCommitted(ctx, id, wantProof) // as in a real replica, the end of ctx is no error
	return id, s.Status(id), proof, nil
}

// write is a transaction of the node itself.
func (s *contended) write(mapName string, key []byte, value string) {
	s.order.Lock()
	defer s.order.Unlock()
	tx := s.store.Begin()
	defer tx.Release()
	tx.Put(mapName, key, []byte(value))
	testkit.Must(s.fakeNode.Submit(apply.Prepare(tx, [32]byte{})))
}

// post sends a request in a new session, and checks the status.
func (s *contended) post(to synod.NodeID, url string, status int, fields ...string) *app.Response {
	s.t.Helper()
	c := s.service.dial(s.t, to)
	resp := c.do("POST "+url, fields...)
	c.want(resp, status, "")
	return resp
}

func (s *contended) wantCount(key string, want int) {
	s.t.Helper()
	tx := s.store.Begin()
	defer tx.Release()
	value, _ := tx.Get("m", []byte(key))
	if len(value) != want {
		s.t.Errorf("%s has %d additions, want %d", key, len(value), want)
	}
}

func (s *contended) wantAttemptsAtMost(most int) {
	s.t.Helper()
	for _, r := range s.Recent(false) {
		if r.Attempts > most {
			s.t.Fatalf("a request ran %d times, want at most %d", r.Attempts, most)
		}
	}
}

// contend runs a test on a new service, and waits for the clients that it starts.
func contend(t *testing.T, test func(t *testing.T, s *contended, clients *sync.WaitGroup)) {
	synctest.Test(t, func(t *testing.T) {
		var clients sync.WaitGroup
		defer clients.Wait()
		test(t, newContended(t), &clients)
	})
}

// pass lets simulated time pass.
func pass(d time.Duration) {
	time.Sleep(d) // of the bubble's clock
}
