package vm

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"
)

// Port is a reserved port of 127.0.0.1. A guest has to know its forwarded ports before it starts, and QEMU
// cannot take over an open socket.
type Port struct {
	Number   int
	listener *net.TCPListener
}

// ReservePort reserves a free port until Release.
func ReservePort() (*Port, error) {
	l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, fmt.Errorf("reserve a port: %w", err)
	}
	return &Port{l.Addr().(*net.TCPAddr).Port, l}, nil
}

// Release frees the port for QEMU. It leaves a connection in the state TIME_WAIT. So for a minute Linux gives
// the port only to a process that asks for its number, and to none that asks for any free port.
func (p *Port) Release(ctx context.Context) error {
	const wait = 10 * time.Second
	defer p.listener.Close() //nolint:errcheck // nothing was written
	client, err := (&net.Dialer{Timeout: wait}).DialContext(ctx, "tcp4", p.listener.Addr().String())
	if err != nil {
		return fmt.Errorf("release port %d: %w", p.Number, err)
	}
	defer client.Close() //nolint:errcheck // nothing was written
	err = p.listener.SetDeadline(time.Now().Add(wait))
	server, acceptErr := p.listener.Accept()
	if err := errors.Join(err, acceptErr); err != nil {
		return fmt.Errorf("release port %d: %w", p.Number, err)
	}
	return server.Close() // the side that closes first keeps the state
}
