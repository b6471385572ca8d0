package vm

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"slices"
	"testing"
)

const peerPort, otherPort = 4711, 5432

func isPeerPort(port int) bool { return port == peerPort }

// frameTo returns a frame with the fields that the filter reads. No test sends it anywhere.
func frameTo(address string, protocol byte, port uint16, flags byte) []byte {
	frame := make([]byte, ethernetBytes+ipBytes+tcpBytes)
	binary.BigEndian.PutUint16(frame[12:], typeIPv4)
	packet := frame[ethernetBytes:]
	packet[0], packet[9], packet[ipBytes+13] = 0x45, protocol, flags
	copy(packet[16:], netip.MustParseAddr(address).AsSlice())
	binary.BigEndian.PutUint16(packet[ipBytes+2:], port)
	return frame
}

func changed(frame []byte, at int, values ...byte) []byte {
	return slices.Replace(slices.Clone(frame), at, at+len(values), values...)
}

func TestGuestReachesOnlyItsPeersOnTheHost(t *testing.T) {
	toPeer, toOther := frameTo(HostAddress, protocolTCP, peerPort, flagSYN), frameTo(HostAddress, protocolTCP, otherPort, flagSYN)
	// The options look like a segment for the peer.
	withOptions := slices.Concat(changed(toPeer, ethernetBytes, 0x4a), toOther[ethernetBytes+ipBytes:])
	for name, x := range map[string]struct {
		frame   []byte
		allowed bool
	}{
		"a peer":                     {toPeer, true},
		"a forwarded connection":     {frameTo(HostAddress, protocolTCP, otherPort, flagSYN|flagACK), true},
		"data of a connection":       {frameTo(HostAddress, protocolTCP, otherPort, flagACK), true},
		"another computer":           {frameTo("192.0.2.1", protocolTCP, otherPort, flagSYN), true},
		"a name":                     {frameTo("10.0.2.3", protocolUDP, portDNS, 0), true},
		"a new lease":                {frameTo("255.255.255.255", protocolUDP, portDHCP, 0), true},
		"a renewed lease":            {frameTo(HostAddress, protocolUDP, portDHCP, 0), true},
		"ARP":                        {changed(toOther, 12, 0x08, 0x06), true},
		"another port":               {toOther, false},
		"UDP":                        {frameTo(HostAddress, protocolUDP, peerPort, 0), false},
		"the loopback address":       {frameTo("127.0.0.1", protocolTCP, otherPort, flagSYN), false},
		"no address":                 {frameTo("0.0.0.0", protocolTCP, otherPort, flagSYN), false},
		"a broadcast":                {frameTo("255.255.255.255", protocolUDP, otherPort, 0), false},
		"another address of QEMU":    {frameTo("10.0.2.4", protocolTCP, otherPort, flagSYN), false},
		"the name server's machine":  {frameTo("10.0.2.3", protocolTCP, otherPort, flagSYN), false},
		"a first fragment":           {changed(toPeer, ethernetBytes+6, 0x20), false},
		"a later fragment":           {changed(toPeer, ethernetBytes+7, 1), false},
		"another port after options": {withOptions, false},
		"IPv6":                       {changed(toPeer, 12, 0x86, 0xdd), false},
	} {
		got := isAllowed(x.frame, isPeerPort)
		if got != x.allowed {
			t.Errorf("%s: got allowed: %t, want %t", name, got, x.allowed)
		}
	}
	for size := range toPeer {
		if isAllowed(toPeer[:size], isPeerPort) {
			t.Errorf("the first %d bytes of a frame are allowed", size)
		}
	}
	if isAllowed(toPeer, nil) {
		t.Error("a machine without peers reaches a port")
	}
}

func TestFilterDropsWhatItCannotHold(t *testing.T) {
	framed := func(frame []byte) []byte {
		return append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...) //nolint:gosec // it is short
	}
	good := framed(frameTo(HostAddress, protocolTCP, peerPort, flagSYN))
	bad := framed(frameTo(HostAddress, protocolTCP, otherPort, flagSYN))
	long := framed(slices.Concat(good[lengthBytes:], make([]byte, frameMax)))
	frames := make(chan []byte, 3)
	readFrames(bytes.NewReader(slices.Concat(long, good, bad, good, good)), frames)
	var got bytes.Buffer
	passFrames(frames, &got, isPeerPort)
	want := slices.Concat(good, good)
	if !bytes.Equal(got.Bytes(), want) {
		t.Errorf("got %x, want %x", got.Bytes(), want)
	}
}
