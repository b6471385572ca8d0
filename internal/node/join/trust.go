package join

import (
	"crypto/x509"
	"net"
	"net/netip"
	"strings"

	"synod/app"
	"synod/internal/store/tables"
)

// trustsAtOnce reports whether a node that joins before the service is open is trusted
// without a vote. A trusted node gets the service's keys, and anybody can make virtual
// evidence. So only two types of nodes are trusted: processes of the same user on this
// machine, and nodes that already have the keys of a resuming service.
func (a *Admission) trustsAtOnce(r *app.Request, cert *x509.Certificate, in *joinRequest) bool {
	if a.gate.HasSealed(cert, in.KeyProof) {
		return true
	}
	itf, l := a.Config.Network.RPCInterfaces[r.Interface], a.Listeners.Clients[r.Interface]
	return l != nil && r.Remote.IsValid() && LocalOnly(l.Addr(), itf.PublishedAddress, r.Remote.Addr()) &&
		sameUser(r.Remote, l.Addr().(*net.TCPAddr).AddrPort()) //nolint:forcetypeassert // listeners are of TCP
}

// LocalOnly reports whether an interface can be reached only from its own machine. It must
// be bound to a loopback address, its published address must be one too, and so must the
// address of this request. The last check is necessary because a kernel can route packets
// from outside to 127.0.0.0/8, for example for kube-proxy. Requests that a local process
// forwards for others cannot be recognised.
func LocalOnly(bound net.Addr, published string, remote netip.Addr) bool {
	at, err := netip.ParseAddrPort(bound.String())
	if err != nil || !loopback(at.Addr()) || !loopback(remote) {
		return false
	}
	if published == "" {
		return true
	}
	host, _ := tables.SplitAddress(published)
	host = strings.Trim(host, "[]")
	if ip, err := netip.ParseAddr(host); err == nil {
		return loopback(ip)
	}
	return strings.EqualFold(strings.TrimSuffix(host, "."), "localhost") // RFC 6761, section 6.3
}

func loopback(ip netip.Addr) bool { return ip.Unmap().IsLoopback() }
