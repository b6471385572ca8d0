package endpoint

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/crypto/identity"
	"synod/internal/net/transport"
)

const (
	// endpointConnsMax bounds the connections of one endpoint, for each of its nodes. Further ones wait. It is
	// well above a node's own limit, because only the node can tell which connections are idle.
	endpointConnsMax = 4096
	// lingerMax is how long a client may still send after the node has closed its connection.
	lingerMax = 2 * time.Second
	// dialTimeout bounds one attempt to connect to a node.
	dialTimeout = time.Second
	// routeWait is how long a new connection waits for an available node, for example during an
	// election.
	routeWait = 10 * time.Second
	// checkTimeout bounds the check of the certificate that an endpoint serves, refusalTimeout the check
	// whether a node still listens.
	checkTimeout   = 2 * time.Second
	refusalTimeout = 200 * time.Millisecond
	// routePoll is the time between two attempts to find an available node.
	routePoll = 20 * time.Millisecond
)

// Proxies implements Provider with a TCP proxy in this process for each network.
type Proxies struct {
	Bind, Host string // of all endpoints; one that had another host keeps it until Routing moves it
	From, To   int    // range of ports: From ≤ port < To
	next       atomic.Int64

	// Shared gives each endpoint a name besides its port. It may be nil.
	Shared *SharedPort

	// Assigned returns the URIs of all networks. A network that is down may not listen, but keeps its
	// ports. It may be nil.
	Assigned func(context.Context) ([]string, error)
}

// Open implements Provider.
func (p *Proxies) Open(ctx context.Context, network, before string, lost func()) (Endpoint, error) {
	return p.open(ctx, network, before, false, lost)
}

// OpenReaders implements Provider.
func (p *Proxies) OpenReaders(ctx context.Context, network, before string, lost func()) (Router, error) {
	return p.open(ctx, readersPrefix+network, before, true, lost)
}

func (p *Proxies) open(ctx context.Context, name, before string, spreads bool, lost func()) (Endpoint, error) {
	host, port, err := net.SplitHostPort(before)
	if err != nil {
		host = p.Host
		var assigned []string
		if p.Assigned != nil {
			if assigned, err = p.Assigned(ctx); err != nil {
				return nil, fmt.Errorf("list the addresses of networks: %w", err)
			}
		}
		free, err := freePort(ctx, p.Bind, p.From, p.To, int(p.next.Add(1)), assigned...)
		if err != nil {
			return nil, err
		}
		port = strconv.Itoa(free)
	}
	e, err := openProxy(ctx, net.JoinHostPort(p.Bind, port), host, lost)
	if err != nil {
		return nil, fmt.Errorf("network address in use by another process: %s: %w", before, err)
	}
	e.spreads.Store(spreads)
	if p.Shared != nil {
		e.named = p.Shared.address(name)
		e.unshare = p.Shared.add(name, e.shared)
	}
	return e, nil
}

// routes are the addresses to which an endpoint forwards. It uses the first that accepts a
// connection.
type routes struct{ addresses []string }

// proxy is a TCP proxy. It cannot read the connections, because TLS ends in the node.
type proxy struct {
	listener net.Listener
	address  string // host:port for clients; only the goroutine of Routing uses it
	named    string // see Router.NamedAddress
	shared   *queue // the connections from a SharedPort
	unshare  func() // frees the name at the SharedPort; nil if there is none
	routes   atomic.Pointer[routes]
	lost     func() // called when the first node of the routes refuses a connection
	conns    atomic.Int64
	spreads  atomic.Bool // each connection begins with the next node of the routes
	turn     atomic.Uint32
	cancel   context.CancelFunc
	serving  sync.WaitGroup

	mu   sync.Mutex
	open map[*connection]struct{} // guarded by mu
}

// openProxy listens on bind and forwards connections until close. told is the host name for
// clients.
func openProxy(ctx context.Context, bind, host string, lost func()) (*proxy, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", bind)
	if err != nil {
		return nil, fmt.Errorf("listen for a network's clients: %w", err)
	}
	_, port, err := net.SplitHostPort(l.Addr().String())
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	ctx, cancel := context.WithCancel(ctx)
	e := &proxy{listener: l, address: net.JoinHostPort(host, port), lost: lost, cancel: cancel, shared: newQueue(), open: map[*connection]struct{}{}}
	e.routes.Store(&routes{})
	for _, from := range []net.Listener{l, e.shared} {
		// Goroutine: accepts connections until Close, which waits, or until the context ends.
		e.serving.Go(func() { e.serve(ctx, from) })
	}
	return e, nil
}

// Address implements Endpoint.
func (e *proxy) Address() string { return e.address }

// NamedAddress implements Endpoint.
func (e *proxy) NamedAddress() string { return e.named }

// moveTo changes the host in the address.
func (e *proxy) moveTo(host string) {
	_, port, _ := net.SplitHostPort(e.address)
	e.address = net.JoinHostPort(host, port)
}

// Close implements Endpoint. It returns when all connections have ended.
func (e *proxy) Close() {
	if e.unshare != nil {
		e.unshare()
	}
	e.cancel()
	e.serving.Wait()
}

// Route implements Endpoint. The first node that accepts a connection gets it.
func (e *proxy) Route(addresses ...string) {
	if !slices.Equal(e.routes.Load().addresses, addresses) {
		e.routes.Store(&routes{addresses})
	}
}

// serve accepts connections. It waits for their goroutines before it returns.
func (e *proxy) serve(ctx context.Context, l net.Listener) {
	var open sync.WaitGroup
	defer open.Wait()
	stop := context.AfterFunc(ctx, func() { _ = l.Close() })
	defer stop()
	defer l.Close() // the port must be free when Close returns
	for {
		conn, err := acceptNext(ctx, l)
		if err != nil {
			return
		}
		for e.isFull() && ctx.Err() == nil {
			_ = ctxtime.Sleep(ctx, routePoll)
		}
		e.conns.Add(1)
		// Goroutine: forwards one connection until it or the endpoint closes. serve waits.
		open.Go(func() {
			defer e.conns.Add(-1)
			e.forward(ctx, conn)
		})
	}
}

// isFull reports whether the endpoint can forward no more connections.
func (e *proxy) isFull() bool {
	return e.conns.Load() >= endpointConnsMax*int64(max(len(e.routes.Load().addresses), 1))
}

// connection is a connection that the endpoint forwards.
type connection struct {
	from, to net.Conn
	address  string // of the node
}

func (p *connection) close() {
	_ = p.from.Close()
	_ = p.to.Close()
}

// forward connects a client to a node, and copies data until both directions have ended.
func (e *proxy) forward(ctx context.Context, from net.Conn) {
	defer from.Close()
	var hello []byte
	if shared, ok := from.(*replayed); ok { // half-closing needs the socket itself
		from, hello = shared.Conn, shared.first
	}
	to, address, err := e.dial(ctx)
	if err != nil {
		return
	}
	p := &connection{from: from, to: to, address: address}
	defer p.close()
	stop := context.AfterFunc(ctx, p.close)
	defer stop()
	e.mu.Lock()
	e.open[p] = struct{}{}
	e.mu.Unlock()
	defer func() {
		e.mu.Lock()
		delete(e.open, p)
		e.mu.Unlock()
	}()
	if _, err := to.Write(hello); err != nil {
		return
	}
	var both sync.WaitGroup
	// Goroutine: copies the other direction until the connection ends. forward waits.
	both.Go(func() { p.copyHalf(to, from) })
	p.copyHalf(from, to)
	// A client that has leaked its connection never closes its side, and would keep its place here.
	_ = from.SetReadDeadline(time.Now().Add(lingerMax)) // fails only if the connection is closed
	both.Wait()
}

var buffers = sync.Pool{New: func() any { return new([32 << 10]byte) }}

// copyHalf copies one direction until its end, and then closes it for the receiver. An error ends
// both directions.
func (p *connection) copyHalf(to, from net.Conn) {
	buffer := buffers.Get().(*[32 << 10]byte) //nolint:forcetypeassert // the pool has no others
	defer buffers.Put(buffer)
	for {
		n, err := from.Read(buffer[:])
		if n > 0 {
			if _, err := to.Write(buffer[:n]); err != nil {
				p.close()
				return
			}
		}
		switch tcp, ok := to.(*net.TCPConn); {
		case err == nil:
			continue
		case errors.Is(err, io.EOF) && ok && tcp.CloseWrite() == nil:
		default:
			p.close()
		}
		return
	}
}

// Leave implements Endpoint. A proxy follows its routes at once, so nothing is left to wait for.
func (e *proxy) Leave(context.Context, string) {}

// Drop implements Endpoint. It spares a node that refuses new connections: this node does not hang, but
// stops, and still responds to its clients.
func (e *proxy) Drop(address string) {
	var open []*connection
	e.mu.Lock()
	for p := range e.open {
		if p.address == address {
			open = append(open, p)
		}
	}
	e.mu.Unlock()
	if len(open) == 0 || refuses(address) {
		return
	}
	for _, p := range open {
		p.close()
	}
}

// refuses reports whether nothing listens at an address.
func refuses(address string) bool {
	conn, err := (&net.Dialer{Timeout: refusalTimeout}).DialContext(context.Background(), "tcp", address)
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// dial connects to the first node of the routes that accepts a connection. It retries for
// routeWait.
func (e *proxy) dial(ctx context.Context) (conn net.Conn, address string, err error) {
	ctx, cancel := context.WithTimeout(ctx, routeWait)
	defer cancel()
	dialer := &net.Dialer{Timeout: dialTimeout}
	for {
		for i, address := range e.candidates() {
			conn, err = dialer.DialContext(ctx, "tcp", address)
			if err == nil {
				return conn, address, nil
			}
			if i == 0 {
				e.lost()
			}
		}
		if err := ctxtime.Sleep(ctx, routePoll); err != nil {
			return nil, "", fmt.Errorf("no node takes a connection: %w", err)
		}
	}
}

// candidates returns the addresses to try for a new connection, in order.
func (e *proxy) candidates() []string {
	all := e.routes.Load().addresses
	if !e.spreads.Load() || len(all) < 2 {
		return all
	}
	first := int(e.turn.Add(1) % uint32(len(all))) //nolint:gosec // few nodes
	return slices.Concat(all[first:], all[:first])
}

// Serves implements Endpoint.
func (e *proxy) Serves(ctx context.Context, certificate string, now time.Time) bool {
	service, err := identity.ParseCertPEM([]byte(certificate))
	if err != nil {
		return false
	}
	host, _, err := net.SplitHostPort(e.address)
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	config := transport.Pinned(service)
	config.ServerName, config.Time = host, func() time.Time { return now }
	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", e.listener.Addr().String())
	if err != nil {
		return false
	}
	return conn.Close() == nil
}

// freePort returns a free port from the range from ≤ port < to. It begins the search at from+first.
// It skips the ports of the assigned URIs.
func freePort(ctx context.Context, bind string, from, to, first int, assigned ...string) (int, error) {
	for i := range to - from {
		port := from + (first+i)%(to-from)
		suffix := ":" + strconv.Itoa(port)
		if slices.ContainsFunc(assigned, func(uri string) bool { return strings.HasSuffix(uri, suffix) }) {
			continue
		}
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(bind, strconv.Itoa(port)))
		if err == nil {
			return port, l.Close()
		}
	}
	return 0, fmt.Errorf("no port is free on %s from %d to %d: free one, or configure others with endpoint.portsFrom and endpoint.portsTo", bind, from, to-1)
}
