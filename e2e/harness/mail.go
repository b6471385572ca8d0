package harness

import (
	"net"
	"net/textproto"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// ReceiveMail runs a mail server without encryption at an IP address until the test ends, and returns its host and port.
// receive gets each message with its headers.
func ReceiveMail(t testing.TB, ip string, receive func(message string)) (address string) {
	t.Helper()
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", ip+":0")
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, l.Close()) })
	// Goroutine: ends with the listener.
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			// Goroutine: ends with the connection. A sender that has lost its power must not hold up the others.
			go serveMail(textproto.NewConn(conn), receive)
		}
	}()
	return l.Addr().String()
}

func serveMail(c *textproto.Conn, receive func(message string)) {
	defer c.Close()
	const awaitsText = "354 go on"
	for reply := "220 test"; c.PrintfLine("%s", reply) == nil; {
		if reply == awaitsText {
			lines, err := c.ReadDotLines()
			if err != nil {
				return
			}
			receive(strings.Join(lines, "\n"))
			reply = "250 ok"
			continue
		}
		line, err := c.ReadLine()
		switch {
		case err != nil:
			return
		case line == "DATA":
			reply = awaitsText
		case line == "QUIT":
			reply = "221 bye"
		default:
			reply = "250 ok"
		}
	}
}
