package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/net/socket"
)

const (
	// handshakesMax is the maximum number of accepted connections that are not
	// authenticated yet. A further connection replaces the oldest. Correct handshakes take
	// milliseconds, so they are rarely affected.
	handshakesMax = 64
	// acceptRetryInterval is the waiting time after the system could not accept a
	// connection, for example because there are no free file descriptors.
	acceptRetryInterval = 100 * time.Millisecond
)

// Serve accepts connections of peers until ctx ends or Close is called. Then it closes ln
// and waits for the goroutines that it started. It fails after Close, or if another
// goroutine closes ln.
func (l *Links) Serve(ctx context.Context, ln net.Listener) error {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		_ = ln.Close()
		return errClosed
	}
	l.running.Add(1)
	l.mu.Unlock()
	defer l.running.Done()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	defer context.AfterFunc(ctx, func() { _ = ln.Close() })()
	var conns sync.WaitGroup
	defer conns.Wait()
	defer cancel()
	for {
		conn, err := ln.Accept()
		switch {
		case ctx.Err() != nil:
			if err == nil {
				_ = conn.Close()
			}
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("peer: accept: %w", err)
		case err != nil:
			l.refuse("", err)
			_ = ctxtime.Sleep(ctx, acceptRetryInterval)
		default:
			// Goroutines: one reads each connection, until the context ends or Close. Serve waits.
			conns.Go(func() { l.receive(ctx, conn) })
		}
	}
}

// receive authenticates a connection and serves the peer until the connection breaks.
func (l *Links) receive(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	l.admit(conn)
	raw := &paced{Conn: socket.Direct(conn)}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	in, err := l.welcome(ctx, raw)
	if err != nil && ctx.Err() == nil {
		l.refuse(conn.RemoteAddr().String(), err)
		drain(conn)
	}
	l.authenticated(conn)
	if err == nil {
		in.run()
	}
}

// welcome does the handshake of the accepting side, and then adds the peer to l.inbound.
func (l *Links) welcome(ctx context.Context, raw *paced) (*inbound, error) {
	if err := raw.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, err
	}
	w := newWire(raw, tls.Server(raw, l.serverTLS()))
	if err := w.tls.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	id, err := nodeID(w.tls.ConnectionState().PeerCertificates[0])
	if err != nil {
		return nil, err
	}
	in := newInbound(ctx, l, id, w)
	l.register(in)
	if err := l.introduce(w, id); err != nil {
		in.leave(err)
		return nil, err
	}
	return in, nil
}

// introduce exchanges hellos with a peer whose ID is proven. If the connection is not
// possible, it tells the peer the reason.
func (l *Links) introduce(w *wire, id synod.NodeID) error {
	h, err := l.hearHello(w)
	var mismatch mismatchError
	if err == nil && (id == l.config.Self || !l.knows(id, h)) {
		mismatch = mismatchError(fmt.Sprintf("unknown node: %s", id))
		err = mismatch
	}
	if errors.As(err, &mismatch) {
		_, _ = w.tls.Write(appendRefusal(nil, string(mismatch)))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", id, err)
	}
	if err := l.sayHello(w, id); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if k := l.links[id]; k != nil {
		k.heard()
	}
	return w.start()
}

// knows reports whether a node may connect to this one. An unknown node may connect if this
// node accepts it (Config.AdmitUnknown), because the service has signed its certificate.
func (l *Links) knows(id synod.NodeID, h hello) bool {
	if _, ok := l.config.Peer(id); ok {
		if l.config.Known != nil {
			l.config.Known(id, h.client)
		}
		return true
	}
	return l.config.AdmitUnknown != nil && h.node != "" && l.config.AdmitUnknown(id, h.node, h.client)
}

// register makes this the connection of its peer. It closes an earlier one: a peer has only
// one connection, so it has given up the other.
func (l *Links) register(in *inbound) {
	l.mu.Lock()
	before := l.inbound[in.id]
	l.inbound[in.id] = in
	l.mu.Unlock()
	if before != nil {
		before.cancel(errReplaced)
	}
}

var errReplaced = errors.New("replaced by a newer connection from this peer")

// admit adds a connection to those that are not authenticated yet.
func (l *Links) admit(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.greeting) == handshakesMax {
		_ = l.greeting[0].Close()
		l.greeting = slices.Delete(l.greeting, 0, 1)
	}
	l.greeting = append(l.greeting, conn)
}

// authenticated removes a connection from those that are not authenticated yet.
func (l *Links) authenticated(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := slices.Index(l.greeting, conn); i >= 0 {
		l.greeting = slices.Delete(l.greeting, i, i+1)
	}
}

// refuse counts a connection that was not accepted.
func (l *Links) refuse(from string, err error) {
	l.refused.Add(1)
	if silent, ok := l.strange.allow(time.Now()); ok {
		l.config.Logger.Info("refused a connection on the node-to-node interface", slog.String("from", from),
			slog.String("error", clip(err.Error())), slog.Uint64("not_logged", silent))
	}
}
