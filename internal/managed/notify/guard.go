package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"syscall"
	"time"

	"synod/internal/net/transport"
)

// connectTimeout bounds the time to connect to a receiver.
const connectTimeout = 10 * time.Second

// lookupTimeout bounds the time to resolve the name of a receiver behind a proxy.
const lookupTimeout = 2 * time.Second

// Guard decides which addresses channels may reach. The zero value allows all addresses of other
// machines. It does not allow those that a user of a page should not reach through this server: the
// machine itself, and link-local addresses, where clouds serve credentials.
type Guard struct {
	// Allowed has exceptions, host:port.
	Allowed []string
	// Anything allows every address.
	Anything bool

	ofMember bool // private networks are not allowed either

	dialer transport.Dialer                                                      // knows the proxy
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error) // nil: the system's
	roots  *x509.CertPool                                                        // nil: the system's
}

// cloudServices are where Amazon and Google serve credentials over IPv6. Unlike their
// addresses for IPv4, these are not link-local.
var cloudServices = []netip.Prefix{netip.MustParsePrefix("fd00:ec2::/32"), netip.MustParsePrefix("fd20:ce::254/128")}

// nat64 has the addresses that a gateway translates to IPv4 (RFC 6052).
var nat64 = netip.MustParsePrefix("64:ff9b::/96")

// plain returns the IPv4 address that an IPv6 address stands for, or else the address without its zone.
func plain(ip netip.Addr) netip.Addr {
	ip = ip.Unmap().WithZone("")
	if nat64.Contains(ip) {
		ip = netip.AddrFrom4([4]byte(ip.AsSlice()[12:]))
	}
	return ip
}

// reserved are the ranges, besides the private ones, that can lead into the server's own network.
var reserved = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),
	netip.MustParsePrefix("100.64.0.0/10"),    // carriers, clusters and VPNs
	netip.MustParsePrefix("168.63.129.16/32"), // Azure's host
	netip.MustParsePrefix("192.0.0.0/24"),
	netip.MustParsePrefix("198.18.0.0/15"),
	netip.MustParsePrefix("240.0.0.0/4"),
	netip.MustParsePrefix("2001::/32"), // Teredo and 6to4 contain IPv4 addresses
	netip.MustParsePrefix("2002::/16"),
}

var globalIPv6 = netip.MustParsePrefix("2000::/3")

// internal reports whether an address belongs to a private network.
func internal(ip netip.Addr) bool {
	ip = plain(ip)
	return ip.IsPrivate() || (ip.Is6() && !globalIPv6.Contains(ip)) || slices.ContainsFunc(reserved, func(p netip.Prefix) bool { return p.Contains(ip) })
}

// public reports whether an address is one of another machine.
func public(ip netip.Addr) bool {
	ip = plain(ip)
	if slices.ContainsFunc(cloudServices, func(p netip.Prefix) bool { return p.Contains(ip) }) {
		return false
	}
	return ip.IsValid() && !ip.IsLoopback() && !ip.IsUnspecified() && !ip.IsMulticast() && !ip.IsLinkLocalUnicast() && !own(ip)
}

// own reports whether an interface of this machine has an address.
func own(ip netip.Addr) bool {
	all, err := net.InterfaceAddrs()
	if err != nil { // our systemd unit hides the interfaces, but only their addresses can be bound
		conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: ip.AsSlice()})
		if err == nil {
			_ = conn.Close()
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
		return g.refusal(net.JoinHostPort(host, port))
	}
	return nil
}

func (g Guard) allows(host, port string, ip netip.Addr) bool {
	if g.Anything || g.lists(host, port) {
		return true
	}
	if g.ofMember && internal(ip) {
		return false
	}
	return public(ip)
}

func (g Guard) lists(host, port string) bool {
	return slices.Contains(g.Allowed, net.JoinHostPort(host, port))
}

// errInternal is the refusal for a member.
var errInternal = errors.New("a member's webhook needs HTTPS and a public address. " +
	"For another one, ask the administrator to add its host:port to notifications.allowForMembers in the server's configuration")

func (g Guard) refusal(address string) error {
	if g.ofMember {
		return errInternal
	}
	return fmt.Errorf("notifications may not go to %s: it is this machine, or a link-local address. To allow it, add it to notifications.allow in the server's configuration", address)
}

// numeric matches what some resolvers read as an address, such as 2130706433 and 0x7f.1.
var numeric = regexp.MustCompile(`(?i)(^|\.)(\d+|0x[0-9a-f]*)\.?$`)

// proxyFor returns the proxy for an address that the guard allows, or nil if there is none. The proxy
// resolves names itself. Behind it, this machine often cannot: then the proxy's own rules decide.
func (g Guard) proxyFor(ctx context.Context, scheme, address string) (*url.URL, error) {
	proxy, err := g.dialer.ProxyFor(scheme, address)
	if proxy == nil || err != nil {
		return nil, err
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return proxy, g.checkHost(host, port)
	}
	if numeric.MatchString(host) {
		return nil, fmt.Errorf("%s is neither a name nor an IP address in the usual form", host)
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if g.lookup == nil {
		g.lookup = net.DefaultResolver.LookupNetIP
	}
	ips, _ := g.lookup(ctx, "ip", host)
	if g.ofMember && len(ips) == 0 && !g.lists(host, port) { // the proxy may know it as an internal name
		return nil, errInternal
	}
	if slices.ContainsFunc(ips, func(ip netip.Addr) bool { return !g.allows(host, port, ip) }) {
		return nil, g.refusal(address)
	}
	return proxy, nil
}

// do sends a request to a URL that the guard allows, and follows no redirect. Its errors do not have
// the URL, which may have a secret.
func (g Guard) do(req *http.Request) (*http.Response, error) {
	t, err := g.transport(req.Context(), req.URL)
	if err != nil {
		return nil, err
	}
	t.DisableKeepAlives = true // the transport serves one request
	web := &http.Client{Transport: t, CheckRedirect: noRedirect}
	resp, err := web.Do(req) //nolint:gosec // the transport checks each address that it dials
	if at, ok := errors.AsType[*url.Error](err); ok {
		err = at.Err
	}
	return resp, err
}

func noRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// transport returns the transport for a request to a URL that the guard allows.
func (g Guard) transport(ctx context.Context, to *url.URL) (*http.Transport, error) {
	web := transport.New(&tls.Config{RootCAs: g.roots, MinVersion: tls.VersionTLS12})
	if web.DialContext = g.dial; to.Scheme == "https" {
		return web, nil
	}
	proxy, err := g.proxyFor(ctx, to.Scheme, net.JoinHostPort(to.Hostname(), cmp.Or(to.Port(), "80")))
	if web.DialContext = g.dialDirectly; proxy != nil {
		web = transport.Direct(web.TLSClientConfig)
		web.Proxy = http.ProxyURL(proxy) // proxies often allow tunnels only to port 443
	}
	return web, err
}

// dial connects to an address that the guard allows, through the proxy if there is one.
func (g Guard) dial(ctx context.Context, network, address string) (net.Conn, error) {
	proxy, err := g.proxyFor(ctx, "https", address)
	if err != nil {
		return nil, err
	}
	if proxy == nil {
		return g.dialDirectly(ctx, network, address)
	}
	return g.dialer.DialContext(ctx, network, address)
}

// Dial connects, without a proxy, to an address that somebody else has chosen.
func (g Guard) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return g.dialDirectly(ctx, network, address)
}

// dialDirectly checks the address after its name was resolved, so that a name cannot lead elsewhere.
func (g Guard) dialDirectly(ctx context.Context, network, address string) (net.Conn, error) {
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
			return g.refusal(address)
		}
		return nil
	}}
	return d.DialContext(ctx, network, address)
}
