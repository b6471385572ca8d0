package guest

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/insomniacslk/dhcp/dhcpv4"

	"synod/internal/image/launch"
)

// settings are those of the network device.
type settings struct {
	address netip.Prefix
	routes  []route
	dns     []netip.Addr
	mtu     int // 0: the device's
}

// route leads through a router, or, without one, to the device's link.
type route struct {
	to  netip.Prefix
	via netip.Addr
}

var everywhere = netip.PrefixFrom(netip.IPv4Unspecified(), 0)

func fromValues(ip *launch.IP) settings {
	s := settings{address: ip.Address, dns: ip.DNS, mtu: ip.MTU}
	if ip.Gateway.IsValid() {
		s.routes = []route{{everywhere, ip.Gateway}}
	}
	return s
}

func addrOf(ip net.IP) netip.Addr {
	a, _ := netip.AddrFromSlice(ip)
	return a.Unmap()
}

// fromLease takes address, routes, DNS servers and MTU from a DHCP server's ACK, and nothing else.
func fromLease(ack *dhcpv4.DHCPv4) (s settings, err error) {
	bits, size := ack.SubnetMask().Size()
	if size == 0 {
		bits = 32
	}
	if s.address = netip.PrefixFrom(addrOf(ack.YourIPAddr), bits); !launch.Usable(s.address.Addr()) {
		return s, fmt.Errorf("the DHCP server gave the address %s, which no machine can have", ack.YourIPAddr)
	}
	for _, r := range ack.ClasslessStaticRoute() {
		length, _ := r.Dest.Mask.Size()
		next := route{to: netip.PrefixFrom(addrOf(r.Dest.IP), length).Masked()}
		if via := addrOf(r.Router); !via.IsUnspecified() {
			next.via = via
		}
		s.routes = append(s.routes, next)
	}
	// RFC 3442 lets classless routes replace the router. Some servers leave the default route out of them.
	if routers := ack.Router(); len(routers) > 0 && !slices.ContainsFunc(s.routes, func(r route) bool { return r.to == everywhere }) {
		s.routes = append(s.routes, route{everywhere, addrOf(routers[0])})
	}
	for _, ip := range ack.DNS() {
		if server := addrOf(ip); launch.Usable(server) && len(s.dns) < launch.DNSMax {
			s.dns = append(s.dns, server)
		}
	}
	if mtu := ack.Options.Get(dhcpv4.OptionInterfaceMTU); len(mtu) == 2 && binary.BigEndian.Uint16(mtu) >= launch.MTUMin {
		s.mtu = int(binary.BigEndian.Uint16(mtu))
	}
	return s, nil
}
