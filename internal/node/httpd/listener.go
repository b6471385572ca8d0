package httpd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/base/shortage"
)

const (
	// idleGraceMax is how long an idle session may still send a request after the context of
	// Serve has ended. Only a response can tell an HTTP/1 client that its session ends.
	idleGraceMax = 500 * time.Millisecond
	// graceMax is how long requests may run after the context of Serve has ended, before their
	// own context ends. Most have their response by then. The others have the rest of drainMax for an
	// error response.
	graceMax = idleGraceMax + 200*time.Millisecond
	// drainMax is how long requests may continue, and clients may read their responses, after
	// the context of Serve has ended. After that, Serve waits the same time again for
	// remaining requests.
	drainMax = 2 * time.Second
	// sweepMax is the longest time between two searches for idle sessions.
	sweepMax = time.Second
	// acceptRetryMax is the longest pause after a failed accept, for example if the process
	// has no free file descriptors.
	acceptRetryMax = time.Second
)

// Listener is one bound client interface.
type Listener struct {
	cfg      Interface
	log      *slog.Logger
	tcp      *net.TCPListener // nil if udp is set
	udp      *net.UDPConn     // an echo service instead of sessions
	tls      *tls.Config      // nil if Unsecured
	freed    chan struct{}    // buffer of one: a session has stopped counting
	started  time.Time
	clock    atomic.Int64 // time since the start; the sweeper updates it
	draining atomic.Bool  // each response ends its session
	stopping atomic.Bool  // sessions have idleGraceMax to begin their last request

	idleGrace time.Duration // idleGraceMax, except in tests
	idleMin   time.Duration // the constant with this name, except in tests

	parsing, bodies, headers atomic.Int64 // counters for Errors

	mu       sync.Mutex
	sessions map[*conn]struct{}
	lastID   uint64
	active   int64 // counted sessions, at most len(sessions)
	busy     int   // counted sessions with a request in progress; 0 without Interface.Sessions
	peak     int64
}

// Listen binds an interface. Clients that connect before Serve is called wait in the
// kernel's queue.
func Listen(cfg Interface) (*Listener, error) {
	cfg = cfg.withDefaults()
	if cfg.AppProtocol == EchoProtocol {
		return listenEcho(cfg)
	}
	if cfg.AppProtocol != HTTP1Protocol && cfg.AppProtocol != HTTP2Protocol {
		return nil, fmt.Errorf("interface %s: unknown application protocol %q", cfg.Name, cfg.AppProtocol)
	}
	if !cfg.Unsecured && cfg.GetCertificate == nil {
		return nil, fmt.Errorf("interface %s: GetCertificate is missing, which TLS needs", cfg.Name)
	}
	var lc net.ListenConfig
	tcp, err := lc.Listen(context.Background(), "tcp", cfg.BindAddress)
	if err != nil {
		return nil, fmt.Errorf("listen on interface %s: %w", cfg.Name, err)
	}
	l := &Listener{
		cfg: cfg, log: cfg.Log, tcp: tcp.(*net.TCPListener), started: time.Now(),
		sessions: map[*conn]struct{}{}, idleGrace: idleGraceMax, idleMin: idleMin, freed: make(chan struct{}, 1),
	}
	if !cfg.Unsecured {
		l.tls = serverTLS(&l.cfg)
	}
	if cfg.AppProtocol == HTTP2Protocol {
		if _, _, err := l.http2Server(); err != nil {
			return nil, errors.Join(err, tcp.Close())
		}
	}
	return l, nil
}

// Addr returns the bound address with the actual port.
func (l *Listener) Addr() net.Addr {
	if l.udp != nil {
		return l.udp.LocalAddr()
	}
	return l.tcp.Addr()
}

// Close releases the address, whether or not Serve was called.
func (l *Listener) Close() error {
	var socket io.Closer = l.tcp
	if l.udp != nil {
		socket = l.udp
	}
	if err := socket.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("close interface %s: %w", l.cfg.Name, err)
	}
	return nil
}

// Metrics returns the current counters. It is safe for concurrent use.
func (l *Listener) Metrics() Metrics {
	l.mu.Lock()
	active, peak := l.active, l.peak
	l.mu.Unlock()
	return Metrics{
		Active: active, Peak: peak, SoftCap: int64(l.cfg.SoftCap), HardCap: int64(l.cfg.HardCap),
		Errors: Errors{
			Parsing: l.parsing.Load(), RequestPayloadTooLarge: l.bodies.Load(), RequestHeaderTooLarge: l.headers.Load(),
		},
	}
}

// Serve accepts sessions and serves them until ctx ends or Close is called. Then it drains
// them, and after idleGraceMax it closes those that have not begun a request. After graceMax
// it ends the context of requests in progress, and after drainMax it closes all remaining
// connections. It returns an error if requests are still running after that. Call it once.
// An interface with EchoProtocol never calls h.
func (l *Listener) Serve(ctx context.Context, h Handler) error {
	if l.udp != nil {
		l.echo(ctx)
		return nil
	}
	requests, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stopClosing := context.AfterFunc(ctx, func() { _ = l.tcp.Close() })
	defer stopClosing()
	sweepCtx, stopSweeping := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	// Goroutines: the sweeper, and one for each session, which owns its buffers. They end with the
	// context, sessions after a bounded grace period. Serve waits.
	wg.Go(func() { l.sweep(sweepCtx) })
	for {
		c, ok := l.accept(ctx)
		if !ok {
			break
		}
		wg.Go(func() { c.run(requests, h) })
	}
	l.stop()
	stopSweeping()
	done := make(chan struct{})
	go func() { wg.Wait(); close(done) }()
	if waitFor(done, l.idleGrace) {
		return nil
	}
	l.goAway() // again, for sessions that were in their handshake
	if waitFor(done, graceMax-idleGraceMax) {
		return nil
	}
	cancel()
	if waitFor(done, drainMax-graceMax) {
		return nil
	}
	l.abort()
	if waitFor(done, drainMax) {
		return nil
	}
	return fmt.Errorf("interface %s: requests are still being served", l.cfg.Name)
}

func waitFor(done <-chan struct{}, most time.Duration) bool {
	t := time.NewTimer(most)
	defer t.Stop()
	select {
	case <-done:
		return true
	case <-t.C:
		return false
	}
}

// accept returns the next accepted session. ok is false when the listener is closed.
func (l *Listener) accept(ctx context.Context) (c *conn, ok bool) {
	for {
		raw, ok := l.nextConnection(ctx)
		if !ok {
			return nil, false
		}
		if !l.awaitRoom(ctx) {
			_ = raw.Close()
			return nil, false
		}
		if c := l.admit(ctx, raw); c != nil {
			return c, true
		}
	}
}

// nextConnection outlasts all errors of the system. ok is false when the listener is closed.
func (l *Listener) nextConnection(ctx context.Context) (raw *net.TCPConn, ok bool) {
	pause := time.Millisecond
	for {
		raw, err := l.tcp.AcceptTCP()
		if errors.Is(err, net.ErrClosed) {
			return nil, false
		}
		if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			l.cfg.Pauses.Record(ctx, "interface "+l.cfg.Name, nil)
			_ = l.tcp.SetDeadline(time.Time{}) // fails only if the listener is closed
			if err == nil {
				return raw, true
			}
			continue
		}
		l.cfg.Pauses.Record(ctx, "interface "+l.cfg.Name, err)
		l.log.DebugContext(ctx, "accept failed", slog.String("interface", l.cfg.Name), slog.String("err", err.Error()))
		if l.cfg.Sessions > 0 && shortage.Cause(err) != nil {
			l.makeRoom()
		}
		if ctxtime.Sleep(ctx, pause) != nil {
			return nil, false
		}
		pause = backoff.Next(pause, time.Millisecond, acceptRetryMax)
		_ = l.tcp.SetDeadline(time.Now().Add(acceptRetryMax)) // the pause must end without a new client too
	}
}

// sweep updates the clock for activity, and ends idle sessions, until ctx ends.
func (l *Listener) sweep(ctx context.Context) {
	timeout := l.cfg.IdleTimeout
	if timeout <= 0 {
		return
	}
	period := min(sweepMax, max(timeout/4, time.Millisecond))
	for ctxtime.Sleep(ctx, ctxtime.UntilNext(period)) == nil {
		now := time.Since(l.started)
		l.clock.Store(int64(now))
		// The recorded time of an activity can be one period too old.
		deadline := int64(now - timeout - period)
		l.mu.Lock()
		for c := range l.sessions {
			c.endIfIdle(deadline)
		}
		l.mu.Unlock()
	}
}

// Drain moves clients to other nodes, and cuts off no request. From now on, each HTTP/1 response
// has "connection: close" and ends its session. Open HTTP/2 sessions get GOAWAY. New sessions
// are still accepted: those over HTTP/2 get GOAWAY only when the listener stops. Drain does not
// block.
//
// An HTTP/1 session that is idle now ends idleGraceMax after its last response. If it stayed, the
// client's next request would come here, and a retired node must refuse most requests.
func (l *Listener) Drain() {
	if l.draining.Swap(true) {
		return
	}
	l.goAway()
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.sessions {
		if responded := time.Duration(c.responded.Load()); responded > 0 && c.busy.Load() == 0 {
			_ = c.raw.SetReadDeadline(l.started.Add(responded + l.idleGrace)) // fails only if the connection is closed
		}
	}
}

// goAway tells all HTTP/2 sessions to finish.
func (l *Listener) goAway() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.sessions {
		c.goAway()
	}
}

// stop drains all sessions, and limits how long they wait for a request.
func (l *Listener) stop() {
	l.draining.Store(true)
	l.goAway()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopping.Store(true)
	due := time.Now().Add(l.idleGrace)
	for c := range l.sessions {
		if c.h2 == nil {
			_ = c.raw.SetReadDeadline(due) // fails only if the connection is closed
		}
	}
}

// abort closes all connections without regard to their sessions.
func (l *Listener) abort() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.sessions {
		_ = c.raw.Close()
	}
}
