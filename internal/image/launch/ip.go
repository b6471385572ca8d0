package launch

import (
	"errors"
	"fmt"
	"net/netip"
)

// IP is the key ip of the node's values. It replaces DHCP. All addresses are IPv4.
type IP struct {
	Address netip.Prefix `json:"address"` // such as 10.0.0.4/24
	Gateway netip.Addr   `json:"gateway,omitzero"`
	DNS     []netip.Addr `json:"dns,omitempty"`
	MTU     int          `json:"mtu,omitempty"` // 0: the device's
}

// Limits of an IP, and of what DHCP may set.
const (
	DNSMax = 3 // resolvers read no more
	MTUMin = 576
	MTUMax = 65535
)

func readIP(v any) (*IP, error) {
	o, ok := v.(object)
	if !ok {
		return nil, errors.New("want an object with address, gateway, dns and mtu")
	}
	ip := &IP{}
	err := readFields(o, "address, gateway, dns or mtu", map[string]field{
		"address": {&ip.Address, `"10.0.0.4/24"`}, "gateway": {&ip.Gateway, `"10.0.0.1"`}, "dns": {&ip.DNS, `["10.0.0.1"]`}, "mtu": {&ip.MTU, "1460"},
	})
	if err != nil {
		return nil, err
	}
	switch {
	case !Usable(ip.Address.Addr()):
		return nil, errors.New("address must be an IPv4 address with the length of its prefix, such as 10.0.0.4/24")
	case ip.Gateway.IsValid() && !Usable(ip.Gateway):
		return nil, fmt.Errorf("gateway is %s, want the IPv4 address of a router", ip.Gateway)
	case len(ip.DNS) > DNSMax:
		return nil, fmt.Errorf("dns has %d servers, want at most %d", len(ip.DNS), DNSMax)
	case ip.MTU != 0 && (ip.MTU < MTUMin || ip.MTU > MTUMax):
		return nil, fmt.Errorf("mtu is %d, want %d to %d", ip.MTU, MTUMin, MTUMax)
	}
	for _, server := range ip.DNS {
		if !Usable(server) {
			return nil, fmt.Errorf("dns has %s, want the IPv4 address of a server", server)
		}
	}
	return ip, nil
}

// Usable reports whether a is an IPv4 address of one machine in a network.
func Usable(a netip.Addr) bool { return a.Is4() && (a.IsGlobalUnicast() || a.IsLinkLocalUnicast()) }
