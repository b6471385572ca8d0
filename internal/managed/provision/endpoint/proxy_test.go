package endpoint

import (
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/managed/provision/provisiontest"
)

// echo is a node that says its name and then repeats what it hears.
func echo(t *testing.T, name string) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", ports.Address(t)) // nobody else may answer there after a test has closed it
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				if _, err := c.Write([]byte(name)); err == nil {
					_, _ = io.Copy(c, c)
				}
			}()
		}
	}()
	return l
}

func ask(t *testing.T, e *proxy, text string) string {
	t.Helper()
	c, err := net.Dial("tcp", e.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := c.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	if err := c.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	response, err := io.ReadAll(c)
	if err != nil {
		t.Fatal(err)
	}
	return string(response)
}

// TestProxyForwardsToTheFirstNodeThatAccepts has connections reach the first node that takes them, wait for one,
// and end with the endpoint.
func TestProxyForwardsToTheFirstNodeThatAccepts(t *testing.T) {
	t.Parallel()
	lost := make(chan struct{}, 100)
	e, err := openProxy(t.Context(), "127.0.0.1:0", "net.example", func() {
		select {
		case lost <- struct{}{}:
		default:
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	if host, port, _ := net.SplitHostPort(e.address); host != "net.example" || port == "0" {
		t.Errorf("clients are told %s", e.address)
	}
	primary, backup := echo(t, "primary "), echo(t, "backup ")
	waiting := make(chan string, 1)
	go func() { waiting <- ask(t, e, "early") }()
	e.Route(primary.Addr().String(), backup.Addr().String())
	if got := <-waiting; got != "primary early" {
		t.Errorf("got %q, want primary early", got)
	}
	big := string(make([]byte, 1<<20))
	if got := ask(t, e, big); got != "primary "+big {
		t.Errorf("%d bytes", len(got))
	}
	_ = primary.Close()
	if got := ask(t, e, "late"); got != "backup late" {
		t.Errorf("got %q, want backup late", got)
	}
	<-lost
	c, err := net.Dial("tcp", e.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := io.ReadFull(c, make([]byte, len("backup "))); err != nil {
		t.Fatal(err)
	}
	e.Close()
	if _, err := c.Read(make([]byte, 1)); err == nil {
		t.Error("a connection outlives the endpoint")
	}
	e.Close() // again is no error
}

func TestFreePortSkipsPortsInUse(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, text, _ := net.SplitHostPort(l.Addr().String())
	port, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := freePort(t.Context(), "127.0.0.1", port, port+1, 0); err == nil {
		t.Errorf("%d is taken, and given as free: %d", port, got)
	}
	first, last := ports.Range(t, 10)
	got, err := freePort(t.Context(), "127.0.0.1", first, last+1, 7)
	if err != nil || got < first || got > last {
		t.Errorf("got %d, %v, want a port from %d to %d", got, err, first, last)
	}
}

// greeted connects to an endpoint whose node is an echo with the name "node ".
func greeted(t *testing.T, e *proxy) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", e.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(c, make([]byte, len("node "))); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestEndpointClosesOnlyWhatTheNodeWillNot(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		refuses, drop bool
		open          bool
	}{
		"a node leaves":                     {open: true},
		"a node that stops is unresponsive": {drop: true, refuses: true, open: true},
		"a node that hangs is unresponsive": {drop: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, err := openProxy(t.Context(), "127.0.0.1:0", "net.example", func() {})
			if err != nil {
				t.Fatal(err)
			}
			defer e.Close()
			node, o := echo(t, "node "), provisiontest.Scene("0 Pvt", "1 vt")
			o.Nodes[0].Address = node.Addr().String()
			o.Nodes[1].Address = echo(t, "other").Addr().String()
			r := &Routing{voters: e}
			r.route(&o)
			c := greeted(t, e)
			if test.refuses {
				if err := node.Close(); err != nil {
					t.Fatal(err)
				}
			}
			if test.drop {
				e.Drop(node.Addr().String())
			} else {
				r.MoveClientsAway(t.Context(), &o, "id0")
			}
			if _, err = c.Write([]byte("x")); err == nil {
				_, err = c.Read(make([]byte, 1))
			}
			if open := err == nil; open != test.open {
				t.Errorf("the connection is open: got %t (%v), want %t", open, err, test.open)
			}
		})
	}
}

func TestOnlyTheReadReplicasEndpointBalances(t *testing.T) {
	t.Parallel()
	e := &proxy{}
	e.routes.Store(&routes{[]string{"a", "b", "c"}})
	orders := func() (all []string) {
		for range 3 {
			all = append(all, strings.Join(e.candidates(), ""))
		}
		return all
	}
	if got := orders(); !slices.Equal(got, []string{"abc", "abc", "abc"}) {
		t.Errorf("the network's endpoint tries %v", got)
	}
	e.spreads.Store(true)
	if got := orders(); !slices.Equal(got, []string{"bca", "cab", "abc"}) {
		t.Errorf("the read replicas' endpoint tries %v", got)
	}
}

// A node closes idle connections for new ones. A client that has leaked them never closes its side.
func TestConnectionThatTheNodeHasClosedFreesItsPlace(t *testing.T) {
	t.Parallel()
	e, err := openProxy(t.Context(), "127.0.0.1:0", "net.example", func() {})
	testkit.NoError(t, err)
	defer e.Close()
	node, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.NoError(t, err)
	defer node.Close()
	e.Route(node.Addr().String())
	leaked, err := net.Dial("tcp", e.listener.Addr().String())
	testkit.NoError(t, err)
	defer leaked.Close()
	idle, err := node.Accept()
	testkit.NoError(t, err)
	testkit.NoError(t, idle.Close())
	testkit.Eventually(t, time.Minute, "a free place", func() bool { return e.conns.Load() == 0 })
}
