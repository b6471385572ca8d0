package cluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// network is the network of the control plane, used from outside.
type network struct{ file *os.File }

func openNetwork(pid int) (network, error) {
	file, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pid))
	return network{file}, err
}

// enter runs f in the network. A socket stays in the network that it was made in, so f makes
// sockets, and others use them.
func (n network) enter(f func() error) error {
	done := make(chan error)
	go func() { // another goroutine, because its thread may be lost
		runtime.LockOSThread()
		done <- func() error {
			own, err := os.Open("/proc/thread-self/ns/net")
			if err != nil {
				return err
			}
			defer own.Close()
			if err := unix.Setns(int(n.file.Fd()), unix.CLONE_NEWNET); err != nil {
				return fmt.Errorf("network of the cluster: %w", err)
			}
			err = f()
			if unix.Setns(int(own.Fd()), unix.CLONE_NEWNET) == nil {
				runtime.UnlockOSThread() // else the thread ends with this goroutine
			}
			return err
		}()
	}()
	return <-done
}

// Dial connects to an address in the cluster: of a pod, a service or a machine. It has the form
// of http.Transport.DialContext. The host is an IP address or a name such as bank.default.svc.
func (c *Cluster) Dial(ctx context.Context, protocol, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if net.ParseIP(host) == nil {
		found, err := c.lookup(ctx, host)
		if err != nil {
			return nil, fmt.Errorf("dial %s: %w", address, err)
		}
		host = found[0].String()
	}
	var conn net.Conn
	err = c.network.enter(func() error {
		dialer := net.Dialer{Timeout: 10 * time.Second, FallbackDelay: -1} // without a fallback, this goroutine makes the socket
		conn, err = dialer.DialContext(ctx, protocol, net.JoinHostPort(host, port))
		return err
	})
	return conn, err
}

// Command returns a command that will run in the network of the cluster, and knows names such as
// bank.default.svc. Its KUBECONFIG is an administrator's. It ends with this process at the latest.
func (c *Cluster) Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	names := filepath.Join(c.dir, "resolv.conf")
	script := `mount --bind "$0" /etc/resolv.conf && exec "$@"`
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{fmt.Sprintf("--net=/proc/%d/ns/net", c.control.first.Process.Pid), "unshare", "--mount", "sh", "-c", script, names, name}, args...)...) //nolint:gosec // a program of the test
	cmd.Env = append(os.Environ(), "KUBECONFIG="+c.keys.file("inside.json"), "PATH="+filepath.Join(c.cache, "bin")+":"+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// Listen listens in the cluster on a free port. Pods reach the test there: a mock of an S3
// store or a token issuer, or a webhook.
func (c *Cluster) Listen() (listener net.Listener, err error) {
	err = c.network.enter(func() error {
		listener, err = net.Listen("tcp", controlAddress+":0") //nolint:noctx // it has nothing to wait for
		return err
	})
	return listener, err
}

// ListenOnMachines listens at one address in each running machine, such as 127.0.0.1:5000. There, containerd
// pulls from a registry of the test without TLS. The listeners end with the cluster.
func (c *Cluster) ListenOnMachines(address string) ([]net.Listener, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var all []net.Listener
	for _, h := range c.machines {
		if h == nil {
			continue
		}
		own, err := openNetwork(h.first.Process.Pid)
		if err != nil {
			return nil, err
		}
		var listener net.Listener
		err = own.enter(func() (err error) {
			listener, err = net.Listen("tcp", address) //nolint:noctx // it has nothing to wait for
			return err
		})
		_ = own.file.Close()
		if err != nil {
			return nil, err
		}
		context.AfterFunc(c.ended, func() { _ = listener.Close() })
		all = append(all, listener)
	}
	return all, nil
}

// Forward returns an address on 127.0.0.1 that leads to an address in the cluster, for processes
// that cannot use Dial. It ends with the cluster.
func (c *Cluster) Forward(address string) (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // it has nothing to wait for
	if err != nil {
		return "", err
	}
	context.AfterFunc(c.ended, func() { _ = listener.Close() })
	c.tasks.Go(func() {
		for {
			from, err := listener.Accept()
			if err != nil {
				return
			}
			c.tasks.Go(func() { c.forward(from, address) })
		}
	})
	return listener.Addr().String(), nil
}

func (c *Cluster) forward(from net.Conn, address string) {
	defer from.Close()
	ctx, cancel := context.WithTimeout(c.ended, 10*time.Second)
	defer cancel()
	to, err := c.Dial(ctx, "tcp", address)
	if err != nil {
		return // the client sees a closed connection
	}
	defer to.Close()
	defer context.AfterFunc(c.ended, func() { _, _ = from.Close(), to.Close() })()
	var both sync.WaitGroup
	for _, way := range [][2]net.Conn{{from, to}, {to, from}} {
		both.Go(func() {
			_, _ = io.Copy(way[0], way[1])
			_ = way[0].(*net.TCPConn).CloseWrite() //nolint:forcetypeassert // both are TCP
		})
	}
	both.Wait()
}
