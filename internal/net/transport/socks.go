package transport

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/netip"
	"net/url"
	"strconv"
)

// Numbers of SOCKS (RFC 1928, RFC 1929).
const (
	socksVersion, socksLoginVersion = 5, 1
	socksNoLogin, socksLogin        = 0, 2
	socksConnect                    = 1
	socksIPv4, socksName, socksIPv6 = 1, 3, 4
)

// askSOCKS asks a SOCKS5 proxy for a tunnel. The proxy resolves the name. golang.org/x/net/proxy does this
// too, but it would enter the node, which links this package.
func askSOCKS(conn net.Conn, user *url.Userinfo, address string) error {
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return err
	}
	if err := greetSOCKS(conn, user); err != nil {
		return err
	}
	request := []byte{socksVersion, socksConnect, 0}
	switch ip, err := netip.ParseAddr(host); {
	case err != nil:
		if request, err = appendCounted(append(request, socksName), host); err != nil {
			return err
		}
	case ip.Is4():
		request = append(append(request, socksIPv4), ip.AsSlice()...)
	default:
		request = append(append(request, socksIPv6), ip.AsSlice()...)
	}
	// The response ends with an address and a port. Its fifth byte is the first of the address.
	response, err := exchange(conn, binary.BigEndian.AppendUint16(request, uint16(port)), 5)
	if err != nil {
		return err
	}
	rest, known := map[byte]int64{socksIPv4: net.IPv4len - 1, socksIPv6: net.IPv6len - 1, socksName: int64(response[4])}[response[3]]
	if response[1] != 0 || !known {
		return fmt.Errorf("it responded with the SOCKS error %d", response[1])
	}
	_, err = io.CopyN(io.Discard, conn, rest+2)
	return err
}

func greetSOCKS(conn net.Conn, user *url.Userinfo) error {
	greeting := []byte{socksVersion, 1, socksNoLogin}
	if user != nil {
		greeting = []byte{socksVersion, 2, socksNoLogin, socksLogin}
	}
	response, err := exchange(conn, greeting, 2)
	switch {
	case err != nil:
		return err
	case response[0] != socksVersion:
		return errors.New("it does not speak SOCKS5")
	case response[1] == socksNoLogin:
		return nil
	case response[1] != socksLogin || user == nil:
		return errors.New("it wants a login")
	}
	password, _ := user.Password()
	login, err := appendCounted([]byte{socksLoginVersion}, user.Username(), password)
	if err != nil {
		return err
	}
	if response, err = exchange(conn, login, 2); err == nil && response[1] != 0 {
		return errors.New("it refuses the user name or the password")
	}
	return err
}

// appendCounted appends each text after a byte with its length.
func appendCounted(b []byte, texts ...string) ([]byte, error) {
	for _, text := range texts {
		n := len(text)
		if n > math.MaxUint8 {
			return nil, errors.New("SOCKS allows 255 bytes for a host, a user name or a password")
		}
		b = append(append(b, byte(n)), text...)
	}
	return b, nil
}

func exchange(conn net.Conn, request []byte, responseSize int) ([]byte, error) {
	if _, err := conn.Write(request); err != nil {
		return nil, err
	}
	response := make([]byte, responseSize)
	_, err := io.ReadFull(conn, response)
	return response, err
}
