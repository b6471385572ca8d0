package endpoint

import (
	"context"
	"net"
	"sync"
)

// queue is a listener for connections that a SharedPort has accepted. It stores none.
type queue struct {
	conns   chan net.Conn
	closed  chan struct{}
	closing sync.Once
}

func newQueue() *queue { return &queue{conns: make(chan net.Conn), closed: make(chan struct{})} }

// give waits until Accept takes a connection. It closes the connection if ctx or the queue ends first.
func (q *queue) give(ctx context.Context, conn net.Conn) {
	select {
	case q.conns <- conn:
		return
	case <-q.closed:
	case <-ctx.Done():
	}
	_ = conn.Close()
}

// Accept implements net.Listener.
func (q *queue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (q *queue) Close() error {
	q.closing.Do(func() { close(q.closed) })
	return nil
}

// Addr implements net.Listener. A queue has no socket.
func (*queue) Addr() net.Addr { return &net.TCPAddr{} }
