package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"synod"
	"synod/internal/base/backoff"
	"synod/internal/net/socket"
)

// The waiting time after a failed or broken connection. It starts with backoffMin and
// doubles up to backoffMax, less a random part.
const (
	backoffMin = 50 * time.Millisecond
	backoffMax = 2 * time.Second
)

// linkState is the state of the connection to a peer.
type linkState int

const (
	linkNew   linkState = iota // the first attempt, or one that is likely to succeed
	linkUp                     // connected
	linkDown                   // the last attempt or connection failed
	linkEnded                  // the goroutine ended
)

// link is the outgoing connection to one peer: its queue, and the goroutine that dials and
// writes.
type link struct {
	links  *Links
	id     synod.NodeID
	cancel context.CancelFunc
	wake   chan struct{} // buffer of one: there is data to write
	nudge  chan struct{} // buffer of one: the peer has just connected to this node
	made   throttle      // limits log lines about new connections
	broken throttle      // limits log lines about broken connections

	mu           sync.Mutex
	state        linkState
	err          error              // reason of the last failure
	stopDial     context.CancelFunc // gives up the last dial, or nil
	messages     queue
	dropped      uint64
	lost         bool    // messages were dropped from the queue, but Unreachable was not called yet
	requests     []*call // calls not sent yet
	requestBytes int
	calls        map[uint64]*call // calls sent, without a response yet
	number       uint64           // number of the last sent call
	cancels      []uint64         // sent calls that were given up; the peer must be told
}

func newLink(l *Links, id synod.NodeID, cancel context.CancelFunc) *link {
	return &link{
		links: l, id: id, cancel: cancel, wake: make(chan struct{}, 1), nudge: make(chan struct{}, 1),
		calls: map[uint64]*call{}, messages: queue{most: l.config.QueueBytes},
	}
}

// notify sends a signal on a channel with a buffer of one. If a signal is already waiting,
// it does nothing.
func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// send queues a message. If the queue is full while the peer is connected, the new message
// is refused: raft's messages are a sequence, and a missing one makes the later ones
// useless. While the peer is not connected, the oldest messages are dropped, because only
// raft's latest state matters after an outage.
func (k *link) send(m []byte) bool {
	k.mu.Lock()
	if k.state == linkEnded {
		k.mu.Unlock()
		return false
	}
	dropped, ok := k.messages.push(m, time.Now(), k.state != linkUp)
	k.dropped += uint64(dropped) //nolint:gosec // a count
	k.lost = k.lost || ok && dropped > 0
	k.mu.Unlock()
	if ok {
		notify(k.wake)
	}
	return ok
}

// run keeps the peer connected until ctx ends.
func (k *link) run(ctx context.Context) {
	wait := backoffMin
	for ctx.Err() == nil {
		err := k.connect(ctx, func(w *wire) error {
			up := time.Now()
			k.connected(w, up)
			err := k.converse(ctx, w)
			if time.Since(up) > backoffMax { // a shorter connection does not count as a success
				wait = backoffMin
			}
			return err
		})
		k.disconnected(ctx, err)
		if errors.Is(err, errWorn) {
			continue
		}
		if errors.Is(err, errUnknown) { // the node has left, maybe while the link was created
			k.links.drop(k)
			break
		}
		select {
		case <-time.After(wait - rand.N(wait/4)): //nolint:gosec // spreads attempts, hides nothing
		case <-k.nudge: // the network works again, and the peer knows this node
		case <-ctx.Done():
		}
		wait = backoff.Next(wait, backoffMin, backoffMax)
	}
	k.end()
}

// connect dials the peer, authenticates it and runs fn on the connection. The connection is
// closed when fn returns or ctx ends.
func (k *link) connect(ctx context.Context, fn func(*wire) error) error {
	address, ok := k.links.config.Peer(k.id)
	if !ok {
		return errUnknown
	}
	limited, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn, err := k.dial(limited, address)
	if err != nil {
		return err
	}
	raw := &paced{Conn: socket.Direct(conn)}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	if deadline, ok := limited.Deadline(); ok {
		if err := raw.SetDeadline(deadline); err != nil {
			return err
		}
	}
	w := newWire(raw, tls.Client(raw, k.links.clientTLS(k.id)))
	if err := k.links.greet(ctx, w, k.id); err != nil {
		return fmt.Errorf("handshake with %s: %w", address, err)
	}
	cancel()
	return fn(w)
}

// dial opens a connection. It starts again if heard stops it.
func (k *link) dial(ctx context.Context, address string) (net.Conn, error) {
	first, stop := context.WithCancel(ctx)
	defer stop()
	k.mu.Lock()
	k.stopDial = stop
	k.mu.Unlock()
	conn, err := k.links.dial(first, "tcp", address)
	if err != nil && first.Err() != nil && ctx.Err() == nil {
		return k.links.dial(ctx, "tcp", address)
	}
	return conn, err
}

// heard is called when the peer has connected to this node: the network works again. A dial from
// the time of the outage would wait a second or more for TCP to repeat it. Meanwhile this node
// would follow a primary to which it cannot forward. So it dials at once, and calls wait for that.
func (k *link) heard() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.state == linkDown {
		k.state = linkNew
		if k.stopDial != nil {
			k.stopDial()
		}
	}
	notify(k.nudge)
}

// greet does the handshake of the dialling side.
func (l *Links) greet(ctx context.Context, w *wire, to synod.NodeID) error {
	if err := w.tls.HandshakeContext(ctx); err != nil {
		return err
	}
	// The other side checks our certificate only now. So the next frame is a refusal or its
	// hello.
	if err := l.sayHello(w, to); err != nil {
		return err
	}
	if _, err := l.hearHello(w); err != nil {
		return err
	}
	return w.start()
}

// connected records that the peer is connected, and drops old messages.
func (k *link) connected(w *wire, now time.Time) {
	k.mu.Lock()
	expired := k.messages.expire(now.Add(-staleMax))
	k.dropped += uint64(expired) //nolint:gosec // a count
	select {
	case <-k.nudge: // from an earlier connection
	default:
	}
	lost := k.lost || expired > 0
	k.lost = false
	k.state = linkUp
	k.mu.Unlock()
	if lost {
		k.unreachable()
	}
	if silent, ok := k.made.allow(now); ok {
		k.links.config.Logger.Info("connected to a node", slog.String("node", string(k.id)),
			slog.String("address", w.raw.RemoteAddr().String()), slog.Uint64("not_logged", silent))
	}
}

// disconnected handles the end of a connection or of an attempt.
func (k *link) disconnected(ctx context.Context, err error) {
	k.mu.Lock()
	k.err = err
	k.lost = false
	worn := errors.Is(err, errWorn) // another connection follows at once
	k.state = linkDown
	if worn {
		k.state = linkNew
	}
	k.settle(err, !worn)
	k.mu.Unlock()
	if ctx.Err() != nil {
		return
	}
	k.unreachable()
	if silent, ok := k.broken.allow(time.Now()); ok {
		k.links.config.Logger.InfoContext(ctx, "no connection to a node", slog.String("node", string(k.id)),
			slog.String("error", err.Error()), slog.Uint64("not_logged", silent))
	}
}

func (k *link) unreachable() {
	if k.links.config.Unreachable != nil {
		k.links.config.Unreachable(k.id)
	}
}

// end refuses all later messages and calls, because the goroutine has ended.
func (k *link) end() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.state = linkEnded
	k.err = errClosed
	if k.links.ctx.Err() == nil {
		k.err = errForgotten
	}
	k.settle(k.err, true)
	k.messages = queue{most: k.messages.most}
}

func (k *link) stat() Stat {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := Stat{
		Peer: k.id, Connected: k.state == linkUp, Dropped: k.dropped,
		Queued: k.messages.len(), QueuedBytes: k.messages.bytes, Calls: len(k.calls) + len(k.requests),
	}
	if k.err != nil {
		s.LastError = k.err.Error()
	}
	return s
}
