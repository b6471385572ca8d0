// The race detector learns from package net that a write comes before its read.
//go:build !race

package socket

import (
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Direct returns a connection that reads and writes like c, with less work. Both are the same
// connection: deadlines and Close of one apply to the other. What is not a TCP connection is
// returned as it is.
func Direct(c net.Conn) net.Conn {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return c
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return c
	}
	d := &direct{Conn: c, raw: raw}
	d.in.try, d.out.try = d.in.read, d.out.write
	return d
}

type direct struct {
	net.Conn
	raw     syscall.RawConn
	in, out transfer
}

// transfer is the read or the write in progress.
type transfer struct {
	mu    sync.Mutex
	b     []byte
	n     int
	errno syscall.Errno
	try   func(fd uintptr) (done bool) // made once, because making it allocates
}

// call makes one system call for the bytes that are left. It returns false if the socket is not ready.
func (t *transfer) call(trap, fd, flags uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall6(trap, fd, uintptr(unsafe.Pointer(&t.b[t.n])), uintptr(min(len(t.b)-t.n, callMax)), flags, 0, 0) //nolint:gosec // the kernel's interface
		switch errno {
		case syscall.EINTR:
			continue
		case syscall.EAGAIN:
			return false
		case 0:
			t.n += int(n)
		default:
			t.errno = errno
		}
		return true
	}
}

// callMax is the most bytes of one system call. The garbage collector has to wait for its end.
const callMax = 256 << 10

func (t *transfer) read(fd uintptr) bool { return t.call(unix.SYS_RECVFROM, fd, 0) }

func (t *transfer) write(fd uintptr) bool {
	for t.n < len(t.b) && t.errno == 0 {
		if !t.call(unix.SYS_SENDTO, fd, unix.MSG_NOSIGNAL) {
			return false
		}
	}
	return true
}

func (d *direct) Read(b []byte) (int, error) {
	n, err := d.run("read", &d.in, d.raw.Read, b)
	if n == 0 && err == nil && len(b) > 0 {
		return 0, io.EOF
	}
	return n, err
}

func (d *direct) Write(b []byte) (int, error) { return d.run("write", &d.out, d.raw.Write, b) }

// run makes a transfer, and waits while the socket is not ready. Its errors are those of package net.
func (d *direct) run(op string, t *transfer, wait func(func(uintptr) bool) error, b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.b, t.n, t.errno = b, 0, 0
	err := wait(t.try)
	t.b = nil
	if failed, ok := err.(*net.OpError); ok { //nolint:errorlint // RawConn returns this type itself
		failed.Op = op
	} else if t.errno != 0 {
		err = &net.OpError{Op: op, Net: "tcp", Source: d.LocalAddr(), Addr: d.RemoteAddr(), Err: os.NewSyscallError(op, t.errno)}
	}
	return t.n, err
}
