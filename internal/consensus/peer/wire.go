package peer

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/oldest"
)

// Timeouts of a connection.
const (
	// handshakeTimeout is the time limit for dialling, the TLS handshake and the hellos
	// together.
	handshakeTimeout = 5 * time.Second
	// keepAliveInterval is the longest time in which a side writes nothing.
	keepAliveInterval = time.Second
	// idleTimeout is how long a side waits for the next bytes, or for progress of a write,
	// before it closes the connection.
	idleTimeout = 4 * time.Second
)

// Buffers and large frames.
const (
	bufferSize = 64 << 10
	// largeFrameMin is the size of the content, in bytes, from which a frame counts as
	// large.
	largeFrameMin = 1 << 20
	// largeFramesMax is the maximum number of large frames that are received at once from
	// all peers. Others wait, and so do their senders.
	largeFramesMax = 4
)

// wearMax is the number of bytes in one direction after which a connection is replaced. It
// is half of what AES-GCM may encrypt with one key (RFC 8446 §5.5, 2^24.5 records of 16
// KiB), because crypto/tls does not change keys by itself.
const wearMax = 1 << 37

// paced is a connection that counts its bytes. After start, each read and write must make
// progress within idleTimeout.
type paced struct {
	net.Conn
	started     atomic.Bool
	read, wrote atomic.Int64
}

func (c *paced) Read(b []byte) (int, error) {
	if c.started.Load() {
		if err := c.SetReadDeadline(time.Now().Add(idleTimeout)); err != nil {
			return 0, err
		}
	}
	n, err := c.Conn.Read(b)
	c.read.Add(int64(n))
	return n, err
}

// Write tries again each second. Linux wakes a writer only when a third of its buffer is free, which
// takes longer than idleTimeout on a slow link.
func (c *paced) Write(b []byte) (int, error) {
	started := c.started.Load()
	written := 0
	for idle := keepAliveInterval; ; idle += keepAliveInterval {
		if started {
			err := c.SetWriteDeadline(time.Now().Add(keepAliveInterval))
			if err != nil {
				return written, err
			}
		}
		n, err := c.Conn.Write(b[written:])
		c.wrote.Add(int64(n))
		written += n
		if n > 0 {
			idle = keepAliveInterval
		}
		if !started || !errors.Is(err, os.ErrDeadlineExceeded) || idle >= idleTimeout {
			return written, err
		}
	}
}

// wire is an authenticated connection that carries frames.
type wire struct {
	raw *paced
	tls *tls.Conn
	r   *bufio.Reader
	w   *bufio.Writer
}

func newWire(raw *paced, conn *tls.Conn) *wire {
	return &wire{raw: raw, tls: conn, r: bufio.NewReaderSize(conn, bufferSize), w: bufio.NewWriterSize(conn, bufferSize)}
}

// start ends the time limit of the handshake.
func (w *wire) start() error {
	w.raw.started.Store(true)
	return w.raw.SetDeadline(time.Now().Add(idleTimeout))
}

// worn returns the number of bytes in the direction with more traffic.
func (w *wire) worn() int64 { return max(w.raw.read.Load(), w.raw.wrote.Load()) }

// frame writes a frame whose content has up to two parts. The next Flush sends it, if it
// was not sent before.
func (w *wire) frame(k kind, head, body []byte) error {
	b := appendHeader(w.w.AvailableBuffer(), k, len(head)+len(body))
	if _, err := w.w.Write(append(b, head...)); err != nil {
		return err
	}
	_, err := w.w.Write(body)
	return err
}

// content reads a frame's content. For a large frame it waits for a slot.
func (l *Links) content(ctx context.Context, r io.Reader, n int) ([]byte, error) {
	if n >= largeFrameMin {
		select {
		case l.large <- struct{}{}:
			defer func() { <-l.large }()
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	return readContent(r, n)
}

// text reads the text in a frame.
func (w *wire) text(n int) (string, error) {
	b, err := readContent(w.r, n)
	return clip(string(b)), err
}

// sayHello writes this node's hello.
func (l *Links) sayHello(w *wire, to synod.NodeID) error {
	h := hello{oldest: l.oldest, newest: l.newest, to: string(to)}
	if l.config.Addresses != nil {
		h.node, h.client = l.config.Addresses()
	}
	_, err := w.tls.Write(h.encode())
	return err
}

// refusedError is the reason that the other side gave for its refusal.
type refusedError string

func (e refusedError) Error() string { return "refused by the other node: " + string(e) }

// hearHello reads the other side's hello. It checks that the hello is for this node and has
// a common version.
func (l *Links) hearHello(w *wire) (h hello, err error) {
	k, n, err := readHeader(w.r)
	if err != nil {
		return h, err
	}
	switch k {
	case kindRefusal:
		words, err := w.text(n)
		if err != nil {
			return h, err
		}
		return h, refusedError(words)
	case kindHello:
	default:
		return h, fmt.Errorf("%w: type %d before the hello", errFrame, k)
	}
	b, err := readContent(w.r, n)
	if err != nil {
		return h, err
	}
	h, err = parseHello(b)
	if err != nil {
		return h, err
	}
	if h.to != string(l.config.Self) {
		return h, mismatchError(fmt.Sprintf("the link is for node %s, but this is node %s", synod.NodeID(clip(h.to)), l.config.Self))
	}
	if h.newest < l.oldest {
		return h, mismatchError(fmt.Sprintf("one node supports versions %d to %d of the protocol between nodes, and the other works only with Synod %s or newer: "+
			"replace the older node by a node of %[3]s", h.oldest, h.newest, oldest.Release))
	}
	if h.oldest > l.newest {
		return h, mismatchError(fmt.Sprintf("the peer supports versions %d to %d, this node %d to %d: upgrade one release at a time",
			h.oldest, h.newest, l.oldest, l.newest))
	}
	return h, nil
}

// mismatchError is the error for a hello that does not match; the other side gets the text.
type mismatchError string

func (e mismatchError) Error() string { return "incompatible hello: " + string(e) }

// drain stops sending, and reads the other side's data for a short time. Otherwise TCP
// would reset a connection with unread data, and the other side could lose the reason of
// the refusal.
func drain(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
	if c.SetDeadline(time.Now().Add(lingerMax)) == nil {
		_, _ = io.Copy(io.Discard, io.LimitReader(c, bufferSize))
	}
}

// lingerMax is how long a refused connection stays open, so that the reason can arrive.
const lingerMax = 500 * time.Millisecond
