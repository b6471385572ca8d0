package socket

import (
	"errors"
	"net"
	"syscall"
	"testing"

	"golang.org/x/net/nettest"
)

func pair(t *testing.T) (a, b net.Conn, err error) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, err
	}
	defer l.Close()
	if a, err = new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String()); err != nil {
		return nil, nil, err
	}
	b, err = l.Accept()
	return a, b, err
}

// Go's own suite for connections: large transfers, deadlines, Close, and calls at the same time.
func TestDirectMeetsTheNetConnContract(t *testing.T) {
	nettest.TestConn(t, func() (net.Conn, net.Conn, func(), error) {
		a, b, err := pair(t)
		return Direct(a), Direct(b), func() { _, _ = a.Close(), b.Close() }, err
	})
}

func TestDirectReportsResetAndClose(t *testing.T) {
	a, b, err := pair(t)
	if err == nil {
		err = errors.Join(b.(*net.TCPConn).SetLinger(0), b.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	c := Direct(a)
	if n, err := c.Read(make([]byte, 1)); n != 0 || !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("read after a reset: %d, %v", n, err)
	}
	if n, err := c.Write([]byte("x")); n != 0 || !errors.Is(err, syscall.EPIPE) {
		t.Errorf("write after a reset: %d, %v", n, err)
	}
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	_, err = c.Read(make([]byte, 1))
	if failed, ok := errors.AsType[*net.OpError](err); !ok || failed.Op != "read" || !errors.Is(err, net.ErrClosed) {
		t.Errorf("read after Close: %v", err)
	}
}
