package vm

import (
	"bufio"
	"encoding/binary"
	"io"
	"net/netip"
	"slices"
)

// QEMU's user-mode network leads a guest to every loopback port of its host, where programs often trust their callers.
// Its option restrict would also cut the guest off from the other nodes, AMD's servers and token issuers. So QEMU
// passes each Ethernet frame of the guest through this filter (filter-redirector), with four bytes of length before it.

const (
	lengthBytes   = 4
	ethernetBytes = 14
	frameMax      = ethernetBytes + 1500
	// framesMax bounds the frames that wait. Further ones are dropped, as by a switch, and TCP repeats them.
	framesMax = 4096
)

// Numbers of Ethernet, IPv4 and TCP.
const (
	typeIPv4, typeARP        = 0x0800, 0x0806
	protocolTCP, protocolUDP = 6, 17
	portDNS, portDHCP        = 53, 67
	flagSYN, flagACK         = 0x02, 0x10
	fragmentBits             = 0x3fff // "more fragments", and the offset
	ipBytes, tcpBytes        = 20, 20
)

var (
	hostAddress = netip.MustParseAddr(HostAddress)
	nameServer  = netip.MustParseAddr("10.0.2.3")
	broadcast   = netip.MustParseAddr("255.255.255.255")
	// toHost has the addresses that QEMU, or the host's kernel, may deliver to the host's loopback ports.
	toHost = []netip.Prefix{
		netip.MustParsePrefix("10.0.2.0/24"), netip.MustParsePrefix("127.0.0.0/8"),
		netip.MustParsePrefix("0.0.0.0/8"), netip.MustParsePrefix("224.0.0.0/3"),
	}
)

// readFrames closes frames at the end of from. It never waits for their receiver: while QEMU writes a
// frame, it reads none, so both would wait for ever.
func readFrames(from io.Reader, frames chan<- []byte) {
	defer close(frames)
	in := bufio.NewReader(from)
	for {
		head, err := in.Peek(lengthBytes)
		if err != nil {
			return
		}
		size := lengthBytes + int(binary.BigEndian.Uint32(head))
		if size > lengthBytes+frameMax {
			_, _ = in.Discard(size) // the next Peek reports the end
			continue
		}
		framed := make([]byte, size)
		_, err = io.ReadFull(in, framed)
		if err != nil {
			return
		}
		select {
		case frames <- framed:
		default:
		}
	}
}

// passFrames returns the allowed frames to QEMU.
func passFrames(frames <-chan []byte, to io.Writer, isPeer func(port int) bool) {
	for framed := range frames {
		if isAllowed(framed[lengthBytes:], isPeer) {
			_, _ = to.Write(framed) // it fails only when QEMU has ended
		}
	}
}

// isAllowed reports whether a guest may send a frame. isPeer may be nil.
func isAllowed(frame []byte, isPeer func(port int) bool) bool {
	if len(frame) < ethernetBytes+ipBytes {
		return false
	}
	kind := binary.BigEndian.Uint16(frame[12:])
	if kind != typeIPv4 {
		return kind == typeARP
	}
	packet := frame[ethernetBytes:]
	to := netip.AddrFrom4([4]byte(packet[16:20]))
	if !slices.ContainsFunc(toHost, func(p netip.Prefix) bool { return p.Contains(to) }) {
		return true
	}
	headerBytes := int(packet[0]&0x0f) * 4
	isFragment := binary.BigEndian.Uint16(packet[6:])&fragmentBits != 0 // a later one could overwrite the port
	if isFragment || headerBytes < ipBytes || len(packet) < headerBytes+4 {
		return false
	}
	protocol, segment := packet[9], packet[headerBytes:]
	port := int(binary.BigEndian.Uint16(segment[2:]))
	switch {
	case to == nameServer:
		return port == portDNS && (protocol == protocolUDP || protocol == protocolTCP)
	case protocol == protocolUDP: // QEMU itself responds to DHCP
		return port == portDHCP && (to == hostAddress || to == broadcast)
	case protocol != protocolTCP || to != hostAddress || len(segment) < tcpBytes:
		return false
	}
	// QEMU connects only for a SYN without an ACK. Other segments belong to such a connection, or to a forwarded one.
	connects := segment[13]&(flagSYN|flagACK) == flagSYN
	return !connects || isPeer != nil && isPeer(port)
}
