package endpoint

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
)

// helloMax bounds the bytes that a client may send until its ClientHello is complete. It is nginx's limit too.
// A hello with post-quantum keys has about 2,000.
const helloMax = 16 << 10

// errHelloRead ends a handshake before the server's first message.
var errHelloRead = errors.New("the ClientHello is read")

// replayed is a connection whose first bytes were read for the ClientHello. Read returns them again.
type replayed struct {
	net.Conn
	first []byte
}

func (c *replayed) Read(p []byte) (int, error) {
	if len(c.first) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.first)
	c.first = c.first[n:]
	return n, nil
}

// muted lets crypto/tls read from a connection, and drops the alert with which it ends the handshake.
type muted struct {
	net.Conn
	from io.Reader
}

func (c muted) Read(p []byte) (int, error) { return c.from.Read(p) }
func (muted) Write(p []byte) (int, error)  { return len(p), nil }

// readHello returns the name that a client asks for, and sends nothing. The name is "" if the client names none,
// or does not speak TLS: the portal tells whoever has typed http:// about that. When ctx ends, conn is closed.
func readHello(ctx context.Context, conn net.Conn) (string, *replayed, error) {
	var first bytes.Buffer
	var name string
	config := &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		name = hello.ServerName
		return nil, errHelloRead
	}}
	recorded := io.TeeReader(io.LimitReader(conn, helloMax), &first)
	err := tls.Server(muted{conn, recorded}, config).HandshakeContext(ctx)
	if !errors.Is(err, errHelloRead) && !errors.As(err, new(tls.RecordHeaderError)) {
		return "", nil, err
	}
	return name, &replayed{conn, first.Bytes()}, nil
}

// refuseName ends a handshake with the alert unrecognized_name, which crypto/tls sends if it has no certificate.
func refuseName(ctx context.Context, conn *replayed) {
	_ = tls.Server(conn, &tls.Config{MinVersion: tls.VersionTLS12}).HandshakeContext(ctx) // always fails
	_ = conn.Close()
}
