package join

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// sameUser reports whether a connection on this machine comes from a process of this node's
// user, or of root. Root can read a node's memory anyway, but other users must not get its
// secrets. Only Linux has this information. On other systems the result is true, as in CCF.
func sameUser(client, server netip.AddrPort) bool { return sameUserBy("/proc/net", client, server) }

// sameUserBy does the work of sameUser, with the tables in dir. A table can be missing, for
// example on machines without IPv6. If a table cannot be read, the result is false.
func sameUserBy(dir string, client, server netip.AddrPort) bool {
	told := false
	for _, table := range []string{"tcp", "tcp6"} {
		f, err := os.Open(filepath.Join(dir, table))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return false
		}
		uid, ok := userOf(f, client, server)
		f.Close()
		if ok {
			return uid == 0 || uid == os.Geteuid()
		}
		told = true
	}
	return !told
}

// established is the state of a connection that both sides hold open. For a connection that
// its owner has closed, Linux reports root as the user.
const established = "01"

// userOf returns the user of the client's side of a connection, from a table of Linux
// (proc_pid_net(5)).
func userOf(table io.Reader, client, server netip.AddrPort) (uid int, ok bool) {
	for lines := bufio.NewScanner(table); lines.Scan(); {
		f := strings.Fields(lines.Text())
		if len(f) < 8 || f[3] != established || socketAddress(f[1]) != client || socketAddress(f[2]) != server {
			continue
		}
		uid, err := strconv.Atoi(f[7])
		return uid, err == nil
	}
	return 0, false
}

// socketAddress parses an address in such a table: 32-bit words in the machine's byte
// order, then the port.
func socketAddress(s string) netip.AddrPort {
	ip, port, _ := strings.Cut(s, ":")
	b, err := hex.DecodeString(ip)
	n, err2 := strconv.ParseUint(port, 16, 16)
	if err != nil || err2 != nil || len(b)%4 != 0 {
		return netip.AddrPort{}
	}
	for i := 0; i < len(b); i += 4 {
		binary.NativeEndian.PutUint32(b[i:], binary.BigEndian.Uint32(b[i:]))
	}
	addr, _ := netip.AddrFromSlice(b)
	return netip.AddrPortFrom(addr.Unmap(), uint16(n))
}
