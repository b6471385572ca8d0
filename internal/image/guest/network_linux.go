package guest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/dhcpv4/nclient4"
	"golang.org/x/sys/unix"

	"synod/internal/base/ctxtime"
	"synod/internal/image/launch"
)

const (
	dhcpWait = time.Minute
	// The time between two renewals has limits, whatever the server says.
	renewalMin, renewalMax = 10 * time.Second, 12 * time.Hour
	loopbackIndex          = 1
	resolverFile           = "/etc/resolv.conf"
)

// startNetwork sets up the first network device, and returns its address. It calls stop if the
// machine loses this address later.
func (m *machine) startNetwork(ctx context.Context, ip *launch.IP, stop func(error)) (netip.Addr, error) {
	device, err := await(ctx, fmt.Errorf("no network device after %v: attach one", deviceWait), findDevice)
	if err == nil {
		err = errors.Join(setLink(loopbackIndex, 0), setLink(device.Index, 0), writePublic("/etc/hosts", []byte("127.0.0.1 localhost\n")))
	}
	if err != nil {
		return netip.Addr{}, err
	}
	var s settings
	if ip != nil {
		s = fromValues(ip)
	} else {
		var lease *nclient4.Lease
		if lease, s, err = askDHCP(ctx, device, nil); err != nil {
			return netip.Addr{}, fmt.Errorf("no address from DHCP: %w. Without DHCP, set the key ip in %s", err, launch.ValuesFile)
		}
		// Goroutine: renews the lease until the machine stops.
		go func() { stop(m.renew(ctx, device, lease, s.address)) }()
	}
	if err := s.apply(device.Index); err != nil {
		return netip.Addr{}, err
	}
	m.log.LogAttrs(ctx, slog.LevelInfo, "this machine has the address "+s.address.String(), slog.Bool("dhcp", ip == nil))
	return s.address.Addr(), nil
}

// findDevice leaves out devices that serve another one, as those of Azure's accelerated networking do.
func findDevice() (*net.Interface, error) {
	devices, err := net.Interfaces()
	for _, d := range devices {
		if _, err := os.Lstat("/sys/class/net/" + d.Name + "/master"); len(d.HardwareAddr) == 6 && errors.Is(err, os.ErrNotExist) {
			return &d, nil
		}
	}
	return nil, err
}

// askDHCP renews a lease, or gets a new one if old is nil.
func askDHCP(ctx context.Context, device *net.Interface, old *nclient4.Lease) (lease *nclient4.Lease, s settings, err error) {
	ctx, cancel := context.WithTimeout(ctx, dhcpWait)
	defer cancel()
	client, err := nclient4.New(device.Name, nclient4.WithTimeout(time.Second), nclient4.WithRetry(6))
	if err != nil {
		return nil, s, err
	}
	defer func() { _ = client.Close() }()
	wanted := dhcpv4.WithRequestedOptions(dhcpv4.OptionClasslessStaticRoute, dhcpv4.OptionInterfaceMTU)
	if old != nil {
		lease, err = client.Renew(ctx, old, wanted)
	} else {
		lease, err = client.Request(ctx, wanted)
	}
	if err != nil {
		return nil, s, errors.Join(context.Cause(ctx), err)
	}
	s, err = fromLease(lease.ACK)
	return lease, s, err
}

// renew keeps the lease. The machine keeps its address while no server responds. It cannot take
// another one, because the ledger has the node's addresses.
func (m *machine) renew(ctx context.Context, device *net.Interface, lease *nclient4.Lease, address netip.Prefix) error {
	for {
		wait := renewalMin
		if lease != nil {
			wait = min(max(lease.ACK.IPAddressRenewalTime(lease.ACK.IPAddressLeaseTime(time.Hour)/2), renewalMin), renewalMax)
		}
		if ctxtime.Sleep(ctx, wait) != nil {
			return context.Cause(ctx)
		}
		next, s, err := askDHCP(ctx, device, lease)
		if err == nil && s.address.Addr() != address.Addr() {
			return fmt.Errorf("the DHCP server has changed this machine's address from %s to %s: reserve an address, and replace the node", address, s.address)
		}
		if err == nil {
			err = s.apply(device.Index)
		}
		if lease = next; err != nil {
			lease = nil
			m.log.LogAttrs(ctx, slog.LevelWarn, "cannot renew the DHCP lease; asking for a new one", slog.String("err", oneLine(err.Error())))
		}
	}
}

func (s settings) apply(index int) error {
	if err := setLink(index, s.mtu); err != nil {
		return fmt.Errorf("set the MTU %d: %w", s.mtu, err)
	}
	own := s.address.Addr().AsSlice()
	header := unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: uint8(s.address.Bits()), Index: uint32(index)} //nolint:gosec // both fit
	if err := netlink(unix.RTM_NEWADDR, replace, header, attribute{unix.IFA_LOCAL, own}, attribute{unix.IFA_ADDRESS, own}); err != nil {
		return fmt.Errorf("set the address %s: %w", s.address, err)
	}
	for _, r := range s.routes {
		header := unix.RtMsg{
			Family: unix.AF_INET, Dst_len: uint8(r.to.Bits()), //nolint:gosec // at most 32
			Table: unix.RT_TABLE_MAIN, Protocol: unix.RTPROT_BOOT, Scope: unix.RT_SCOPE_LINK, Type: unix.RTN_UNICAST,
		}
		attributes := []attribute{{unix.RTA_DST, r.to.Addr().AsSlice()}, number(unix.RTA_OIF, index)}
		if r.via.IsValid() { // the router is on the link even if it is outside the prefix, as on Google's /32
			header.Scope, header.Flags = unix.RT_SCOPE_UNIVERSE, unix.RTNH_F_ONLINK
			attributes = append(attributes, attribute{unix.RTA_GATEWAY, r.via.AsSlice()})
		}
		if err := netlink(unix.RTM_NEWROUTE, replace, header, attributes...); err != nil {
			return fmt.Errorf("add the route to %s: %w", r.to, err)
		}
	}
	var resolver []byte
	for _, server := range s.dns {
		resolver = fmt.Appendf(resolver, "nameserver %s\n", server)
	}
	return replacePublic(resolverFile, resolver)
}

// setLink switches a device on, and sets its MTU unless that is 0.
func setLink(index, mtu int) error {
	var attributes []attribute
	if mtu != 0 {
		attributes = append(attributes, number(unix.IFLA_MTU, mtu))
	}
	return netlink(unix.RTM_NEWLINK, 0, unix.IfInfomsg{Index: int32(index), Flags: unix.IFF_UP, Change: unix.IFF_UP}, attributes...) //nolint:gosec // the kernel's own number
}

// attribute is an attribute of a netlink message. All values here have four bytes, so need no padding.
type attribute struct {
	kind  uint16
	value []byte
}

func number(kind uint16, n int) attribute {
	return attribute{kind, binary.NativeEndian.AppendUint32(nil, uint32(n))} //nolint:gosec // an index or an MTU
}

const replace = unix.NLM_F_CREATE | unix.NLM_F_REPLACE

// netlink sends one request to the kernel, and returns its error (rtnetlink(7)).
func netlink(kind, flags uint16, header any, attributes ...attribute) error {
	order := binary.NativeEndian
	message, err := binary.Append(nil, order, unix.NlMsghdr{Type: kind, Flags: flags | unix.NLM_F_REQUEST | unix.NLM_F_ACK})
	if err == nil {
		message, err = binary.Append(message, order, header)
	}
	if err != nil {
		return err
	}
	for _, a := range attributes {
		message = append(order.AppendUint16(order.AppendUint16(message, unix.SizeofRtAttr+4), a.kind), a.value...)
	}
	order.PutUint32(message, uint32(len(message))) //nolint:gosec // some dozen bytes
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	if err := unix.Sendto(fd, message, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return err
	}
	response := make([]byte, 4096)
	if _, err := unix.Read(fd, response); err != nil {
		return err
	}
	if negative := order.Uint32(response[unix.SizeofNlMsghdr:]); negative != 0 {
		return unix.Errno(-negative)
	}
	return nil
}
