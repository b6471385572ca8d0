package join

// A joining node proves its user by listening on a Unix socket that is named after its key. The primary
// takes the key from the TLS handshake, connects to that socket, and asks the kernel who listens.
//
// The user of the request's own connection proves nothing, because it can be a proxy's. A proxy relays
// bytes, but no bytes cross this socket, so there is nothing to relay or to replay.
//
// The socket is abstract (unix(7)). So it needs no directory that both nodes know and others could write,
// it ends with its process, and it reaches exactly as far as loopback does: one network namespace.

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"

	"synod"
)

// unmappedUser is what Linux reports for every user that has no ID in this process's user namespace.
const unmappedUser = 65534

func userSocket(id synod.NodeID) string { return "@synod-join-" + string(id) }

// ProveUser shows to nodes on this machine that this process's user runs the node id, until the result is
// closed. The kernel completes their connections, so nothing needs to accept them.
func ProveUser(id synod.NodeID) (io.Closer, error) {
	return net.ListenUnix("unix", &net.UnixAddr{Name: userSocket(id)})
}

// checkSameUser returns nil if a process of this node's user has called ProveUser for the node id.
// Root is another user too: root in a container can share loopback, but cannot read this node's memory.
func checkSameUser(id synod.NodeID) error {
	// Without SOCK_NONBLOCK, a listener with a full queue would hold up the request.
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("cannot open a Unix socket: %w", err)
	}
	defer syscall.Close(fd) //nolint:errcheck // nothing was written
	if err := syscall.Connect(fd, &syscall.SockaddrUnix{Name: userSocket(id)}); err != nil {
		return fmt.Errorf("it shows no proof, as with a node on another machine: %w", err)
	}
	listener, err := syscall.GetsockoptUcred(fd, syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	if err != nil {
		return fmt.Errorf("cannot read its user: %w", err)
	}
	if int(listener.Uid) != os.Geteuid() {
		return fmt.Errorf("it runs as user %d, and this node as user %d", listener.Uid, os.Geteuid())
	}
	if listener.Uid == unmappedUser && !mapsAllUsers() {
		return errors.New("this node runs as user 65534, which in its user namespace also stands for all users outside")
	}
	return nil
}

// mapsAllUsers reports whether every user has an ID in this process's user namespace (user_namespaces(7)).
func mapsAllUsers() bool {
	text, err := os.ReadFile("/proc/self/uid_map")
	return err == nil && slices.Equal(strings.Fields(string(text)), []string{"0", "0", "4294967295"})
}
