//go:build e2e

package leaks

import (
	"context"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

const otherAccount = 65534

// checkFiles looks at all files as another account would, if the people work in a directory that all may enter.
func (s *service) checkFiles() {
	const groupAndOthers = 0o011
	var closed []string
	var hidden []*mark
	testkit.NoError(s.t, filepath.Walk(s.run.Dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return nil //nolint:nilerr // a running program has renamed the file
		}
		mode := info.Mode().Perm()
		isReached := !slices.ContainsFunc(closed, func(dir string) bool { return strings.HasPrefix(path, dir+"/") })
		if info.IsDir() && mode&groupAndOthers == 0 && path != s.run.Dir {
			closed = append(closed, path)
		}
		if isReached && mode&(2*groupAndOthers) != 0 && info.Mode()&fs.ModeSymlink == 0 {
			s.t.Errorf("another account can write %s, with the mode %v", path, mode)
		}
		isReadable := isReached && mode&(4*groupAndOthers) != 0
		if !info.Mode().IsRegular() || (!isReadable && slices.Contains(hidden, s.public)) {
			return nil
		}
		content, _ := os.ReadFile(path) //nolint:gosec // the test's own directory; the error is as above
		if !isReadable {
			hidden = append(hidden, marksIn(content, []*mark{s.public})...)
			return nil
		}
		for _, m := range marksIn(content, s.allMarks()) {
			s.t.Errorf("another account reads %s in %s, with the mode %v", m.name, path, mode)
		}
		return nil
	}))
	if len(hidden) == 0 {
		s.t.Error("no protected file has the value of the public table, so the ledger's files were not checked")
	}
}

// tryOtherAccount tries what only an account of the same machine can reach.
func (s *service) tryOtherAccount(routes []route, nodes []string) {
	if os.Geteuid() != 0 {
		s.t.Log("not tried: the proxy and the sockets. Only root can act as another account, and see the nodes' sockets")
		return
	}
	address := ports.Address(s.t)
	s.awaitText(s.start("proxy.log", "exec synod proxy --as owner --listen "+address), "proxy.log", "trusted")
	s.wantEntitled(s.newCaller("the proxy's own account"), "http://"+address, routes, "user")
	other := s.newCaller("another account")
	other.transport.DialContext = dialAsOtherAccount
	s.wantNothing(other, "http://"+address, routes)

	// The nodes' ports for each other speak no HTTP, and demand a node's certificate.
	known := strings.Join(nodes, " ") + " " + address + " " + string(other.must(http.MethodGet, s.url+"/node/config", "").body)
	if s.server != nil {
		known += " " + s.server.url
	}
	s.checkProcesses(known)
}

func dialAsOtherAccount(ctx context.Context, network, address string) (conn net.Conn, err error) {
	done := make(chan struct{})
	// Goroutine: the caller waits for it. Its thread stays locked, and so ends with it.
	go func() {
		defer close(done)
		runtime.LockOSThread()
		err = syscall.Setfsuid(otherAccount) // of this thread only. A new socket belongs to that account
		if err == nil {
			conn, err = new(net.Dialer).DialContext(ctx, network, address)
		}
	}()
	<-done
	return conn, err
}

// checkProcesses fails if a program in the service's directory has a mark in its command line, which all accounts can
// read, or listens at an address that is not among the known ones.
func (s *service) checkProcesses(known string) {
	listeners := s.listeners()
	count := 0
	for _, link := range testkit.Must(filepath.Glob("/proc/[0-9]*/cwd")) {
		dir, _ := os.Readlink(link) // the process may have ended
		if !strings.HasPrefix(dir+"/", s.run.Dir+"/") {
			continue
		}
		process := filepath.Dir(link)
		line, _ := os.ReadFile(process + "/cmdline")
		for _, m := range marksIn(line, s.allMarks()) {
			s.t.Errorf("another account reads %s in the command line %q", m.name, line)
		}
		for _, descriptor := range testkit.Must(filepath.Glob(process + "/fd/*")) {
			socket, _ := os.Readlink(descriptor)
			address, listens := listeners[socket]
			if !listens {
				continue
			}
			count++
			// No bytes cross the socket by which a joining node proves its account.
			if !strings.Contains(known, address) && !strings.HasPrefix(address, "@synod-join-") {
				s.t.Errorf("%q listens at %s, which the test has not tried", line, address)
			}
		}
	}
	if count < 3 {
		s.t.Errorf("found %d listening sockets, want at least two of a node, and the proxy's", count)
	}
}

// listeners returns the paths of listening Unix sockets and the ":PORT" of those for TCP, by their links in /proc.
func (s *service) listeners() map[string]string {
	const tcpListens, unixListens = "0A", "00010000" // see proc_net(5)
	found := map[string]string{}
	for _, file := range testkit.Must(filepath.Glob("/proc/net/tcp*")) {
		for line := range strings.Lines(harness.ReadText(s.t, file)) {
			fields := strings.Fields(line)
			if fields[3] == tcpListens {
				_, port, _ := strings.Cut(fields[1], ":")
				found["socket:["+fields[9]+"]"] = fmt.Sprint(":", testkit.Must(strconv.ParseUint(port, 16, 16)))
			}
		}
	}
	for line := range strings.Lines(harness.ReadText(s.t, "/proc/net/unix")) {
		fields := strings.Fields(line)
		if len(fields) > 7 && fields[3] == unixListens {
			found["socket:["+fields[6]+"]"] = fields[7]
		}
	}
	return found
}
