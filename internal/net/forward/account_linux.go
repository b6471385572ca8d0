package forward

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"
)

// KnowsAccounts says whether CheckAccount can succeed on this system.
const KnowsAccounts = true

// These are from Linux's sock_diag(7) and include/uapi/linux/inet_diag.h.
const (
	diagByFamily = 20
	tcpListen    = 10
)

type socketID struct {
	Port, RemotePort [2]byte // big-endian
	IP, RemoteIP     [16]byte
	Interface        uint32
	Cookie           [2]uint32
}

type diagRequest struct {
	Header                         syscall.NlMsghdr
	Family, Protocol, Extension, _ uint8
	States                         uint32
	ID                             socketID
}

type diagResponse struct {
	Header                                syscall.NlMsghdr
	Family, State, Timer, Retransmissions uint8
	ID                                    socketID
	Expires, Unread, Unsent, UID, Inode   uint32
}

// CheckAccount returns nil if the other end of a loopback connection is a socket of this process's account.
func CheckAccount(conn net.Conn) error {
	caller, errCaller := netip.ParseAddrPort(conn.RemoteAddr().String())
	own, err := netip.ParseAddrPort(conn.LocalAddr().String())
	if errCaller != nil || err != nil {
		return errors.Join(errCaller, err)
	}
	socket, err := findSocket(caller, own)
	switch {
	case err != nil:
		return fmt.Errorf("ask the kernel for the caller's account: %w", err)
	case socket.Inode == 0 || socket.State == tcpListen: // a closed socket seems to be root's
		return errors.New("the caller has closed its connection")
	case int64(socket.UID) != int64(os.Geteuid()):
		return fmt.Errorf("the caller has another account, with the ID %d", socket.UID)
	}
	return nil
}

// findSocket asks for one socket. /proc/net/tcp would list all, and can skip some while others come and go.
func findSocket(at, remote netip.AddrPort) (*diagResponse, error) {
	request := diagRequest{Family: syscall.AF_INET6, Protocol: syscall.IPPROTO_TCP, States: ^uint32(0)}
	if at.Addr().Is4() {
		request.Family = syscall.AF_INET
	}
	request.Header = syscall.NlMsghdr{Len: uint32(binary.Size(request)), Type: diagByFamily, Flags: syscall.NLM_F_REQUEST} //nolint:gosec // the size is fixed
	request.ID.Cookie = [2]uint32{^uint32(0), ^uint32(0)}                                                                  // any
	binary.BigEndian.PutUint16(request.ID.Port[:], at.Port())
	binary.BigEndian.PutUint16(request.ID.RemotePort[:], remote.Port())
	copy(request.ID.IP[:], at.Addr().AsSlice())
	copy(request.ID.RemoteIP[:], remote.Addr().AsSlice())

	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, syscall.NETLINK_INET_DIAG)
	if err != nil {
		return nil, err
	}
	kernel := os.NewFile(uintptr(fd), "netlink") //nolint:gosec // a descriptor is not negative
	defer kernel.Close()
	err = binary.Write(kernel, binary.NativeEndian, request)
	if err != nil {
		return nil, err
	}
	message := make([]byte, os.Getpagesize())
	size, err := kernel.Read(message)
	if err != nil {
		return nil, err
	}
	response := &diagResponse{}
	_, err = binary.Decode(message[:size], binary.NativeEndian, response)
	if err != nil || response.Header.Type != diagByFamily {
		return nil, errors.New("it reports no such socket")
	}
	return response, nil
}
