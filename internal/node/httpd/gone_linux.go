package httpd

import (
	"net"

	"golang.org/x/sys/unix"
)

// States of a connection (Linux: include/net/tcp_states.h).
const (
	tcpEstablished = 1 // neither side has closed it
	tcpClose       = 7 // nothing can be sent any more
)

// gone reports whether the other side has closed the connection. It does not read from the
// connection, because the next request may be waiting there.
func gone(c *net.TCPConn) bool { return stateOf(c) != tcpEstablished }

// wasReset reports whether the other side accepts no more data.
func wasReset(c *net.TCPConn) bool { return stateOf(c) == tcpClose }

func stateOf(c *net.TCPConn) uint8 {
	raw, err := c.SyscallConn()
	if err != nil {
		return tcpClose
	}
	var info *unix.TCPInfo
	var unknown error
	err = raw.Control(func(fd uintptr) {
		info, unknown = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	})
	switch {
	case err != nil:
		return tcpClose
	case unknown != nil:
		return tcpEstablished
	}
	return info.State
}
