package join

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestProcessesOfOtherUsersAreNotLocal reads whose processes have connected: those of other users of the machine
// are not local.
func TestProcessesOfOtherUsersAreNotLocal(t *testing.T) {
	client, server := netip.MustParseAddrPort("127.0.0.1:34434"), netip.MustParseAddrPort("127.0.0.1:8000")
	const head = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
	for line, want := range map[string]int{
		"   1: 0100007F:8682 0100007F:1F40 01 00000000:00000000 00:00000000 00000000  1000        0 4711 1\n":                                                 1000,
		"   1: 0100007F:8682 0100007F:1F40 06 00000000:00000000 03:00000000 00000000     0        0 0 3\n":                                                    -1, // closed by then
		"   1: 0100007F:1F40 0100007F:8682 01 00000000:00000000 00:00000000 00000000     0        0 4712 1\n":                                                 -1, // our own end
		"   1: 0100007F:8683 0100007F:1F40 01 00000000:00000000 00:00000000 00000000     0        0 4713 1\n":                                                 -1,
		"   1: 0000000000000000FFFF00000100007F:8682 0000000000000000FFFF00000100007F:1F40 01 00000000:00000000 00:00000000 00000000  1001        0 4714 1\n": 1001,
		"": -1,
	} {
		if uid, ok := userOf(strings.NewReader(head+line), client, server); ok != (want >= 0) || ok && uid != want {
			t.Errorf("%q: user %d, %v, want %d", line, uid, ok, want)
		}
	}
	for _, at := range []string{"127.0.0.1:0", "[::1]:0"} {
		l, err := net.Listen("tcp", at)
		if err != nil {
			t.Logf("%s: %v", at, err)
			continue
		}
		defer l.Close()
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if !sameUser(c.LocalAddr().(*net.TCPAddr).AddrPort(), l.Addr().(*net.TCPAddr).AddrPort()) {
			t.Errorf("%s: this very process does not count as local", at)
		}
	}
}

// TestUnknownUserIsNotTakenForTheNodesOwn: nobody passes for this node's user because a table
// cannot be read, or does not know the connection.
func TestUnknownUserIsNotTakenForTheNodesOwn(t *testing.T) {
	client, server := netip.MustParseAddrPort("127.0.0.1:34434"), netip.MustParseAddrPort("127.0.0.1:8000")
	dir := t.TempDir()
	if !sameUserBy(dir, client, server) {
		t.Error("a system without such tables")
	}
	table := filepath.Join(dir, "tcp")
	if err := os.WriteFile(table, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if sameUserBy(dir, client, server) {
		t.Error("a connection that is half closed, on a machine without IPv6")
	}
	if sameUserBy(table, client, server) {
		t.Error("a table that cannot be opened")
	}
}
