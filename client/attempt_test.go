package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/receipt"
)

const reportTime = 50 * time.Second

// pipeNode serves TLS in memory, so that a test's own clock applies.
type pipeNode struct {
	conns          chan net.Conn
	probe          http.HandlerFunc // nil to pass
	reportTime     time.Duration
	reports, asked atomic.Int32
}

func (n *pipeNode) Accept() (net.Conn, error) {
	conn, ok := <-n.conns
	if !ok {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (n *pipeNode) Close() error {
	close(n.conns)
	return nil
}

func (n *pipeNode) Addr() net.Addr { return &net.TCPAddr{} }

// workFor delays a handler. A handler that returned when the client hangs up would send status 200,
// and net/http accepts a response that arrives while it closes the connection. So workFor aborts the handler.
func workFor(r *http.Request, d time.Duration) {
	err := ctxtime.Sleep(r.Context(), d)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
}

func newPipeNode(s *service, protocol string) *pipeNode {
	n := &pipeNode{conns: make(chan net.Conn), reportTime: reportTime}
	server := &http.Server{ErrorLog: log.New(io.Discard, "", 0), ReadHeaderTimeout: time.Hour}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/node/root" {
			n.reports.Add(1)
			workFor(r, n.reportTime)
			return
		}
		n.asked.Add(1)
		if len(r.TLS.PeerCertificates) > 0 || r.Header.Get("Authorization") != "" || r.Header.Get("x-synod-consistency") != "linearizable" {
			s.t.Errorf("the probe has %d certificates and %v, want a linearizable read without credentials", len(r.TLS.PeerCertificates), r.Header)
		}
		if n.probe != nil {
			n.probe(w, r)
		}
	})
	config := &tls.Config{Certificates: []tls.Certificate{s.node()}, ClientAuth: tls.RequestClientCert, NextProtos: []string{protocol}, MinVersion: tls.VersionTLS13}
	go func() { _ = server.Serve(tls.NewListener(n, config)) }()
	s.t.Cleanup(func() {
		synctest.Wait() // a probe may have begun at the moment of the response
		_ = server.Close()
		_ = ctxtime.Sleep(context.Background(), time.Minute) // on the test's clock: the last probe ends
	})
	return n
}

// dialPipes returns a client with credentials. route gets the number of a connection, from 0.
func dialPipes(s *service, route func(int) *pipeNode, opts ...Option) *Client {
	var count atomic.Int32
	dial := func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		route(int(count.Add(1)) - 1).conns <- far
		return near, nil
	}
	user := func(o *options) error {
		o.own = []tls.Certificate{s.node()}
		return nil
	}
	return testkit.Must(Dial("https://127.0.0.1", append(opts, WithServiceCertificate([]byte(s.cert)), WithDialer(dial), WithToken("private"), user)...))
}

func TestAnAttemptLastsWhileItsNodePassesProbes(t *testing.T) {
	tier.Check(t)
	slow := func(d time.Duration) http.HandlerFunc {
		return func(_ http.ResponseWriter, r *http.Request) { workFor(r, d) }
	}
	for name, x := range map[string]struct {
		probe    http.HandlerFunc
		freezes  time.Duration  // when the node stops responding
		isOther  func(int) bool // the connections that lead to another node
		path     string
		report   time.Duration
		deadline time.Duration
		options  []Option
		failsAt  time.Duration
	}{
		"a long request":             {},
		"slow probes":                {probe: slow(9 * time.Second)},
		"the path is not accepted":   {probe: func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }},
		"a balancer takes turns":     {isOther: func(i int) bool { return i%5 != 0 }},
		"only another node responds": {isOther: func(i int) bool { return i != 0 }, failsAt: DefaultTimeout},
		"frozen":                     {probe: slow(time.Hour), failsAt: DefaultTimeout},
		"frozen later":               {freezes: 22 * time.Second, failsAt: 20*time.Second + DefaultTimeout},
		"cut off":                    {probe: func(w http.ResponseWriter, _ *http.Request) { refuseWith(w, 503, "NoQuorum") }, failsAt: DefaultTimeout},
		"the caller's deadline":      {deadline: 40 * time.Second, failsAt: 40 * time.Second},
		"the caller's own limit":     {options: []Option{WithTimeout(DefaultTimeout)}, failsAt: DefaultTimeout},
		"no application":             {path: "/node/state", failsAt: DefaultTimeout},
		"no deadline":                {report: time.Hour, failsAt: attemptMax},
		"a later deadline":           {report: attemptMax + time.Second, deadline: time.Hour},
	} {
		for _, protocol := range []string{"http/1.1", "h2"} {
			if x.report != 0 && protocol == "h2" {
				continue // each has 120 handshakes
			}
			t.Run(name+"/"+protocol, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s, began := newService(t), time.Now()
					n, other := newPipeNode(s, protocol), newPipeNode(s, protocol)
					n.probe = x.probe
					n.reportTime = max(reportTime, x.report)
					if x.freezes != 0 {
						n.probe = func(w http.ResponseWriter, r *http.Request) {
							if time.Since(began) > x.freezes {
								workFor(r, time.Hour)
							}
						}
					}
					c := dialPipes(s, func(i int) *pipeNode {
						if x.isOther != nil && x.isOther(i) {
							return other
						}
						return n
					}, x.options...)
					ctx := t.Context()
					if x.deadline != 0 {
						limited, cancel := context.WithTimeout(ctx, x.deadline)
						defer cancel()
						ctx = limited
					}
					_, err := c.Do(ctx, Request{Path: cmp.Or(x.path, "/app/report")})
					took := time.Since(began)
					if x.failsAt == 0 && (err != nil || took != n.reportTime || n.reports.Load() != 1) {
						t.Errorf("got %v after %v and %d runs, want the response of one run", err, took, n.reports.Load())
					}
					if x.failsAt != 0 && (!is[*UnansweredError](err) || !errors.Is(err, context.DeadlineExceeded) || took != x.failsAt) {
						t.Errorf("got %v after %v, want no response in time after %v", err, took, x.failsAt)
					}
				})
			})
		}
	}
}

func TestWaitingRequestsShareProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t)
		n := newPipeNode(s, "http/1.1")
		c := dialPipes(s, func(int) *pipeNode { return n })
		var all sync.WaitGroup
		for range 8 {
			all.Go(func() {
				_, err := c.Do(t.Context(), Request{Path: "/app/report"})
				if err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if got, most := n.asked.Load(), int32(reportTime/probeAfter); got > most {
			t.Errorf("got %d probes, want at most %d", got, most)
		}
	})
}

func TestAServiceWaitsForALongCallAndStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(t)
		n := newPipeNode(s, "http/1.1")
		dial := func(context.Context, string, string) (net.Conn, error) {
			near, far := net.Pipe()
			n.conns <- far
			return near, nil
		}
		// It skips the checks of Connect, which this node cannot serve.
		o := testkit.Must(newOptions([]Option{WithDialer(dial), WithLogger(slog.New(slog.DiscardHandler))}))
		service := &Service{o: o, nodes: []*url.URL{{Scheme: "https", Host: "127.0.0.1"}}}
		service.known.Store(&knowledge{id: testkit.Must(service.newIdentity([]byte(s.cert), nil, false)), root: &receipt.SignedRoot{}})
		service.checked.Store(&checks{trusted: time.Now(), synced: time.Now()})
		_, err := service.Read(t.Context(), "/app/report", nil)
		if err != nil {
			t.Fatal(err)
		}
		service.checked.Store(&checks{trusted: time.Now(), synced: time.Now(), doubts: service.doubts.Load() + 1}) // Stream adds one
		resp, err := service.Stream(t.Context(), "/app/report", nil)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if n.reports.Load() != 2 {
			t.Errorf("got %d runs, want 2", n.reports.Load())
		}
	})
}
