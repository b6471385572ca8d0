package peer

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"synod"
)

// MessageMax is the maximum size of one message, request or response, in bytes. It is enough
// for the largest ledger entry, 64 MiB, with raft's additional data.
const MessageMax = 65 << 20

// Config has the settings of Links, and functions of the node. They must be safe for
// concurrent use.
type Config struct {
	// Self is the ID of this node.
	Self synod.NodeID
	// Certificate returns the node's current certificate, endorsed by the
	// service, and its key. New connections use the current one.
	Certificate func() *tls.Certificate
	// Service returns the service's certificates that may have endorsed peers: the current one,
	// and during a renewal also the previous one.
	Service func() []*x509.Certificate
	// Peer returns the address of a node, and whether it may be connected to this one.
	Peer func(synod.NodeID) (address string, ok bool)
	// Addresses, if not nil, returns the addresses of this node for nodes and for clients.
	// They are sent to nodes that may not know them.
	Addresses func() (node, client string)
	// AdmitUnknown, if not nil, is called for a node that the service has endorsed but that Peer
	// does not know, with the address that it reports. If AdmitUnknown accepts the node, Peer knows
	// it from then on.
	AdmitUnknown func(id synod.NodeID, node, client string) bool
	// Known, if not nil, is called for a node that Peer knows, with the address for clients that it
	// reports when it connects.
	Known func(id synod.NodeID, client string)
	// Message receives one message of a peer, and owns m from then on. It must not block.
	Message func(from synod.NodeID, m []byte)
	// Arriving, if not nil, is called again and again while a message or request of a peer arrives
	// slowly. Its later messages wait meanwhile. It must not block.
	Arriving func(from synod.NodeID)
	// Call responds to a peer's request, on a separate goroutine. ctx ends when the caller
	// gives up or its connection breaks. The caller gets the text of an error.
	Call func(ctx context.Context, from synod.NodeID, request []byte) ([]byte, error)
	// Sent, if not nil, is called once for each response of Call, when the response's memory is
	// free again.
	Sent func(response []byte)
	// Unreachable, if not nil, is called when messages to a peer were or may have been lost
	// after Send accepted them. It must not block.
	Unreachable func(to synod.NodeID)
	// QueueBytes and CallBytes replace queueBytesMax and callBytesMax, unless they are 0.
	QueueBytes, CallBytes int
	// Logger gets a line when a connection starts or breaks, at a limited rate.
	Logger *slog.Logger
	// Dial opens a connection. nil means the function of net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Links manages all connections of this node with its peers. It is safe for concurrent use.
type Links struct {
	config  Config
	dial    func(ctx context.Context, network, address string) (net.Conn, error)
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup
	large   chan struct{} // one slot for each large frame that is being received
	refused atomic.Uint64
	strange throttle // limits log lines about refused connections

	oldest, newest uint16 // supported versions
	wearMax        int64  // bytes in one direction after which a connection is replaced

	mu       sync.Mutex
	closed   bool
	links    map[synod.NodeID]*link
	inbound  map[synod.NodeID]*inbound
	greeting []net.Conn // accepted, but not authenticated yet; oldest first
}

// New returns the links of a node. No goroutine starts before the first Serve, Send,
// Connect or Call. The caller must call Close.
func New(config Config) *Links {
	config.CallBytes = cmp.Or(config.CallBytes, callBytesMax)
	l := &Links{
		config: config, dial: config.Dial,
		large:  make(chan struct{}, largeFramesMax),
		oldest: versionOldest, newest: versionNewest, wearMax: wearMax,
		links: map[synod.NodeID]*link{}, inbound: map[synod.NodeID]*inbound{},
	}
	if l.dial == nil {
		l.dial = new(net.Dialer).DialContext
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// Send queues a message for a peer. It owns m from then on: the caller must not change m.
// Send never blocks. It returns false if it drops m, because the peer is unknown, m is
// larger than MessageMax, or the peer is too slow. true only means that m is in the queue.
func (l *Links) Send(to synod.NodeID, m []byte) bool {
	if len(m) > MessageMax {
		return false
	}
	k, err := l.link(to)
	if err != nil {
		return false
	}
	return k.send(m)
}

// Connect opens a connection to a peer and keeps it open, before there is data to send. So
// an election does not wait for handshakes. Connect does not wait for the connection. It
// ignores an unknown peer.
func (l *Links) Connect(to synod.NodeID) {
	_, _ = l.link(to)
}

// The errors of Call. Every error of Call wraps one of these.
var (
	// ErrUnreachable means that the request was not sent.
	ErrUnreachable = errors.New("peer: unreachable")
	// ErrNoResponse means that the request was sent, at least in part, but no response came.
	// The peer may have executed it.
	ErrNoResponse = errors.New("peer: no response")
	// ErrBusy means that there are too many calls. The peer did not execute this one.
	ErrBusy = errors.New("peer: too many calls in flight")
	// ErrFailed means that the peer's Config.Call returned an error.
	ErrFailed = errors.New("peer: the call failed")
	// ErrTooLarge means that the request is larger than MessageMax. It was not sent.
	ErrTooLarge = errors.New("peer: request too large")
)

// Call sends a request to a peer and returns its response. The caller must not change the
// request afterwards. Several calls can run at the same time. Call waits for the first
// connection to a peer. If the last attempt to connect has failed, it does not wait. If ctx
// ends first, the error also wraps ctx's.
func (l *Links) Call(ctx context.Context, to synod.NodeID, request []byte) ([]byte, error) {
	if len(request) > MessageMax {
		return nil, fmt.Errorf("%w: %d bytes, at most %d", ErrTooLarge, len(request), MessageMax)
	}
	k, err := l.link(to)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return k.call(ctx, request)
}

// Forget closes all connections to a peer that left, and drops its queue and its calls. It
// does not wait for their goroutines. If Config.Peer still knows the peer, the next Send or
// connection opens a new link.
func (l *Links) Forget(id synod.NodeID) {
	l.mu.Lock()
	k, in := l.links[id], l.inbound[id]
	delete(l.links, id)
	delete(l.inbound, id)
	l.mu.Unlock()
	if k != nil {
		k.cancel()
	}
	if in != nil {
		in.cancel(errForgotten)
	}
}

// drop removes a link that has ended by itself.
func (l *Links) drop(k *link) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.links[k.id] == k {
		delete(l.links, k.id)
	}
	k.cancel()
}

// Close closes all connections, ends Serve and waits for all goroutines.
func (l *Links) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.cancel()
	l.running.Wait()
}

var (
	errClosed    = errors.New("the links of this node are closed")
	errForgotten = errors.New("the peer left")
	errUnknown   = errors.New("no node of the service has this ID, or this node may not connect to it")
	errSelf      = errors.New("a node cannot connect to itself")
)

// link returns the outgoing link to a peer, and starts it if it is new.
func (l *Links) link(id synod.NodeID) (*link, error) {
	l.mu.Lock()
	k := l.links[id]
	l.mu.Unlock()
	if k != nil {
		return k, nil
	}
	if id == l.config.Self {
		return nil, errSelf
	}
	if _, ok := l.config.Peer(id); !ok {
		return nil, errUnknown
	}
	return l.open(id)
}

// open starts the outgoing link to a peer, unless another goroutine has done so in the
// meantime.
func (l *Links) open(id synod.NodeID) (*link, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, errClosed
	}
	if k := l.links[id]; k != nil {
		return k, nil
	}
	ctx, cancel := context.WithCancel(l.ctx)
	k := newLink(l, id, cancel)
	l.links[id] = k
	l.running.Add(1)
	// Goroutine: owns the connection to this peer, until Forget or Close. Close waits.
	go func() {
		defer l.running.Done()
		k.run(ctx)
	}()
	return k, nil
}

// Stat is the state of the connections with one peer.
type Stat struct {
	Peer        synod.NodeID
	Connected   bool   // this node's connection to the peer is open
	Accepted    bool   // the peer's connection to this node is open
	Queued      int    // messages that wait to be sent
	QueuedBytes int    // their size
	Dropped     uint64 // messages that Send refused or that were dropped from the queue
	Calls       int    // calls to the peer that wait for a response
	Serving     int    // calls from the peer that are being served
	LastError   string // reason of the last failure of the connection to the peer, or ""
}

// Stats returns the state of each peer with a link, sorted by ID.
func (l *Links) Stats() []Stat {
	l.mu.Lock()
	defer l.mu.Unlock()
	stats := map[synod.NodeID]*Stat{}
	for id, k := range l.links {
		s := k.stat()
		stats[id] = &s
	}
	for id, in := range l.inbound {
		if stats[id] == nil {
			stats[id] = &Stat{Peer: id}
		}
		stats[id].Accepted, stats[id].Serving = true, in.calls()
	}
	all := make([]Stat, 0, len(stats))
	for _, s := range stats {
		all = append(all, *s)
	}
	slices.SortFunc(all, func(a, b Stat) int { return strings.Compare(string(a.Peer), string(b.Peer)) })
	return all
}

// Refused returns the number of connections to this node that were closed before they were
// authenticated.
func (l *Links) Refused() uint64 { return l.refused.Load() }
