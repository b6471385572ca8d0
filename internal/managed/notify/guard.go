package notify

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// connectTimeout bounds the time to connect to a receiver.
const connectTimeout = 10 * time.Second

// Guard decides which addresses channels may reach. The zero value allows all addresses of other
// machines. It does not allow those that a user of a page should not reach through this server: the
// machine itself, and addresses that count only on its link, where clouds answer with credentials.
type Guard struct {
	// Allowed has exceptions, host:port.
	Allowed []string
	// Anything allows every address.
	Anything bool
}

// public reports whether an address is one of another machine.
func public(ip netip.Addr) bool {
	ip = ip.Unmap().WithZone("")
	return ip.IsValid() && !ip.IsLoopback() && !ip.IsUnspecified() && !ip.IsMulticast() && !ip.IsLinkLocalUnicast() && !own(ip)
}

// own reports whether an interface of this machine has an address.
func own(ip netip.Addr) bool {
	all, err := net.InterfaceAddrs()
	if err != nil { // our systemd unit hides the interfaces, but only their addresses can be bound
		conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: ip.AsSlice()})
		if err == nil {
			conn.Close()
		}
		return err == nil
	}
	return slices.ContainsFunc(all, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip.AsSlice())
	})
}

// checkHost refuses a host that is an address which the guard does not allow. Names are checked when
// they are resolved.
func (g Guard) checkHost(host, port string) error {
	if ip, err := netip.ParseAddr(host); err == nil && !g.allows(host, port, ip) {
		return errGuarded(net.JoinHostPort(host, port))
	}
	return nil
}

func (g Guard) allows(host, port string, ip netip.Addr) bool {
	return g.Anything || slices.Contains(g.Allowed, net.JoinHostPort(host, port)) || public(ip)
}

func errGuarded(address string) error {
	return fmt.Errorf("notifications may not go to %s: it is this machine, or an address of its link. To allow it, add it to notifications.allow in the server's configuration", address)
}

// dial connects to an address that the guard allows. It checks the address after its name was
// resolved, so that a name cannot lead elsewhere.
func (g Guard) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	d := net.Dialer{Timeout: connectTimeout, ControlContext: func(_ context.Context, _, resolved string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(resolved)
		if err != nil {
			return err
		}
		if !g.allows(host, port, to.Addr()) {
			return errGuarded(address)
		}
		return nil
	}}
	return d.DialContext(ctx, network, address)
}
