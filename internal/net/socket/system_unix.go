//go:build unix

package socket

import (
	"math"
	"net"
	"syscall"
)

// Unread reports whether a connection has received bytes that nobody has read yet.
func Unread(conn net.Conn) (is bool) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return false
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return false
	}
	err = raw.Control(func(fd uintptr) {
		n, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK) // Go's sockets never block
		is = err == nil && n > 0
	})
	return is && err == nil
}

// FilesMax returns the number of files and sockets that this process may have open.
func FilesMax() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return math.MaxInt32
	}
	return int(min(limit.Cur, math.MaxInt32)) //nolint:gosec // it fits
}
