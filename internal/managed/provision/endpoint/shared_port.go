package endpoint

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/base/ctxtime"
)

const (
	// helloWait bounds the time from a new connection until the portal or an endpoint has taken it.
	helloWait = 10 * time.Second
	// waitingMax bounds the connections that nobody has taken yet. A further one closes the oldest, because
	// otherwise clients that send no hello could keep all others waiting.
	waitingMax = 2048
	// readersPrefix is before a network's name in the name of its read replicas. No network's name has a dot.
	readersPrefix = "readers."
)

// SharedPort lets the endpoints of all networks share the portal's port. It passes each connection on by the name
// in its ClientHello, NETWORK.DOMAIN. The name only selects the route: clients verify the node, as at any address.
// A nil SharedPort has no names.
type SharedPort struct {
	// Domain is the domain in the addresses that networks advertise, or "". Earlier are those that still lead to
	// networks. All are in lower case.
	Domain  string
	Earlier []string
	// Port is the port that clients call, which may be that of a proxy. "" stands for 443.
	Port string

	helloWait  time.Duration // replaces the constant in tests
	waitingMax int           // likewise

	mu     sync.Mutex
	queues map[string]*queue // guarded by mu: of the open endpoints, by their name without the domain
}

func (s *SharedPort) domains() []string {
	if s == nil {
		return nil
	}
	return without(slices.Concat([]string{s.Domain}, s.Earlier), "")
}

// DomainOf returns the domain of networks that a host is below, or "". The host may be a wildcard.
func (s *SharedPort) DomainOf(host string) string {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	for _, domain := range s.domains() {
		if strings.HasSuffix(host, "."+domain) {
			return domain
		}
	}
	return ""
}

// Hosts returns the names that a network and its read replicas advertise, the network's first.
func (s *SharedPort) Hosts(network string) []string {
	if s == nil || s.Domain == "" {
		return nil
	}
	return hostsBelow(s.Domain, network)
}

// CertificateHosts returns Hosts, and the names in earlier domains.
func (s *SharedPort) CertificateHosts(network string) []string {
	var hosts []string
	for _, domain := range s.domains() {
		hosts = append(hosts, hostsBelow(domain, network)...)
	}
	return hosts
}

func hostsBelow(domain, network string) []string {
	return []string{network + "." + domain, readersPrefix + network + "." + domain}
}

// address returns the address that the endpoint with a name advertises, or "". It lacks the port 443, as browsers' origins do.
func (s *SharedPort) address(name string) string {
	if s == nil || s.Domain == "" {
		return ""
	}
	return strings.TrimSuffix(net.JoinHostPort(name+"."+s.Domain, cmp.Or(s.Port, "443")), ":443")
}

// add leads the connections for a name to a queue, until remove.
func (s *SharedPort) add(name string, q *queue) (remove func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queues == nil {
		s.queues = map[string]*queue{}
	}
	s.queues[name] = q
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.queues[name] == q { // else a new network has the name
			delete(s.queues, name)
		}
	}
}

// find returns the queue for a host below one of the domains, or nil.
func (s *SharedPort) find(host string) *queue {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, domain := range s.domains() {
		name, isBelow := strings.CutSuffix(strings.ToLower(host), "."+domain)
		if isBelow && s.queues[name] != nil {
			return s.queues[name]
		}
	}
	return nil
}

// Split takes the connections of a listener, and returns a listener with those that name no host below the domains.
// Closing the result closes the first listener too.
func (s *SharedPort) Split(ctx context.Context, all net.Listener) net.Listener {
	if s == nil {
		return all
	}
	ctx, cancel := context.WithCancel(ctx)
	l := &rest{queue: newQueue(), all: all, cancel: cancel}
	// Goroutine: accepts connections until the result is closed, which waits for it.
	l.accepting.Go(func() { s.accept(ctx, all, l.queue) })
	return l
}

// rest is the result of Split.
type rest struct {
	*queue

	all       net.Listener
	cancel    context.CancelFunc
	accepting sync.WaitGroup
}

func (l *rest) Addr() net.Addr { return l.all.Addr() }

func (l *rest) Close() error {
	l.cancel()
	err := errors.Join(l.queue.Close(), l.all.Close())
	l.accepting.Wait()
	return err
}

func (s *SharedPort) accept(ctx context.Context, all net.Listener, portal *queue) {
	var passing sync.WaitGroup
	defer passing.Wait()
	// A ring with the newest connections. Cancelling one that was taken has no effect.
	newest := make([]context.CancelFunc, cmp.Or(s.waitingMax, waitingMax))
	for i := 0; ; i = (i + 1) % len(newest) {
		conn, err := acceptNext(ctx, all)
		if err != nil {
			return
		}
		if newest[i] != nil {
			newest[i]()
		}
		waiting, cancel := context.WithTimeout(ctx, cmp.Or(s.helloWait, helloWait))
		newest[i] = cancel
		// Goroutine: passes one connection on, or closes it. accept waits.
		passing.Go(func() {
			defer cancel()
			s.pass(waiting, conn, portal)
		})
	}
}

// acceptNext returns the next connection. It fails only when ctx has ended.
func acceptNext(ctx context.Context, l net.Listener) (net.Conn, error) {
	for {
		conn, err := l.Accept()
		if err == nil {
			return conn, nil
		}
		err = ctxtime.Sleep(ctx, routePoll) // for example, no file descriptor is free
		if err != nil {
			return nil, err
		}
	}
}

// pass gives a connection to whom its client asks for. The portal gets no name below the domains, also if no
// network has it: a client that does not verify would send the portal what is meant for a node.
func (s *SharedPort) pass(ctx context.Context, plain net.Conn, portal *queue) {
	host, conn, err := readHello(ctx, plain)
	if err != nil {
		_ = plain.Close()
		return
	}
	to := portal
	if s.DomainOf(host) != "" {
		to = s.find(host)
	}
	if to == nil {
		refuseName(ctx, conn)
		return
	}
	to.give(ctx, conn)
}
