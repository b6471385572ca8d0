//go:build e2e

package image

import (
	"encoding/binary"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/insomniacslk/dhcp/dhcpv4"

	"synod/internal/image/launch"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// serveDHCP answers a machine's DHCP messages until it has powered off. QEMU sends each Ethernet
// frame after its length.
func serveDHCP(t *testing.T, cable io.ReadWriter, reply func(*dhcpv4.DHCPv4) []dhcpv4.Modifier) {
	t.Helper()
	const ipAt, udpAt, payloadAt = 14, 34, 42
	for size := uint32(0); binary.Read(cable, binary.BigEndian, &size) == nil; {
		frame := make([]byte, size)
		_, err := io.ReadFull(cable, frame)
		testkit.NoError(t, err)
		request, err := dhcpv4.FromBytes(frame[min(len(frame), payloadAt):])
		if err != nil {
			continue
		}
		response, err := dhcpv4.NewReplyFromRequest(request, reply(request)...)
		testkit.NoError(t, err)
		// The request was a broadcast, so its headers serve with other ports and lengths. The
		// client's packet socket checks no sums.
		frame = append(frame[:payloadAt], response.ToBytes()...)
		for at, value := range map[int]int{
			ipAt + 2: len(frame) - ipAt, udpAt: dhcpv4.ServerPort, udpAt + 2: dhcpv4.ClientPort, udpAt + 4: len(frame) - udpAt,
		} {
			binary.BigEndian.PutUint16(frame[at:], uint16(value)) //nolint:gosec // one frame
		}
		_, _ = cable.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)) //nolint:gosec // one frame
	}
}

func TestMachineRenewsItsLeaseAndTakesNoOtherAddress(t *testing.T) {
	tier.Search(t, "make image-test")
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	testkit.NoError(t, err)
	defer func() { _ = listener.Close() }()
	end := time.Now().Add(bootWait)
	testkit.NoError(t, listener.SetDeadline(end))
	g := bootGuest(t, slices.Concat(directBoot(launch.CommandLine), []string{"-netdev", "socket,id=net,connect=" + listener.Addr().String()}),
		dataDisk(t, startFiles(t)))
	conn, err := listener.Accept()
	testkit.NoError(t, err)
	defer func() { _ = conn.Close() }()
	testkit.NoError(t, conn.SetDeadline(end))

	// As in Google's networks, the address stands alone, and a route leads to the router. The server
	// grants one renewal. After the second it has another address.
	address, router := net.IPv4(10, 128, 0, 7), net.IPv4(10, 128, 0, 1)
	renewals := 0
	serveDHCP(t, conn, func(request *dhcpv4.DHCPv4) []dhcpv4.Modifier {
		kind := dhcpv4.MessageTypeAck
		switch {
		case request.MessageType() == dhcpv4.MessageTypeDiscover:
			kind = dhcpv4.MessageTypeOffer
		case !request.ClientIPAddr.IsUnspecified():
			if renewals++; renewals > 1 {
				kind, address = dhcpv4.MessageTypeNak, net.IPv4(10, 128, 0, 8)
			}
		}
		return []dhcpv4.Modifier{
			dhcpv4.WithMessageType(kind), dhcpv4.WithOption(dhcpv4.OptServerIdentifier(router)), dhcpv4.WithLeaseTime(20),
			dhcpv4.WithYourIP(address), dhcpv4.WithNetmask(net.CIDRMask(32, 32)), dhcpv4.WithRouter(router),
			dhcpv4.WithGeneric(dhcpv4.OptionInterfaceMTU, binary.BigEndian.AppendUint16(nil, 1460)),
			dhcpv4.WithOption(dhcpv4.OptClasslessStaticRoute(
				&dhcpv4.Route{Dest: &net.IPNet{IP: router.To4(), Mask: net.CIDRMask(32, 32)}, Router: net.IPv4zero},
				&dhcpv4.Route{Dest: &net.IPNet{IP: net.IPv4zero.To4(), Mask: net.CIDRMask(0, 32)}, Router: router})),
		}
	})
	if s := g.end(t); !strings.Contains(s.Error, "changed this machine's address from 10.128.0.7/32 to 10.128.0.8/32") {
		t.Errorf("the machine ended with %+v", s)
	}
	if n := strings.Count(g.console(t), "cannot renew"); n != 1 {
		t.Errorf("%d renewals failed, want only the second", n)
	}
}
