package server

import (
	"net"
	"net/netip"
	"testing"
)

// A server that clients reach directly must go on binding sign-ins to its TLS key.
func TestOnlyAServerBehindAProxyHasAProxyOrigin(t *testing.T) {
	for _, test := range []struct{ public, listen, want string }{
		{"", "127.0.0.1:8400", ""},
		{"https://synod.example:8400", "0.0.0.0:8400", ""},
		{"https://synod.example", "[::]:443", ""},
		{"https://localhost:8400", "127.0.0.1:8400", ""},
		{"https://Synod.example:443/", "0.0.0.0:8400", "https://synod.example"},
		{"https://synod.example:8400", "127.0.0.1:8400", "https://synod.example:8400"},
		{"https://localhost:8401", "127.0.0.1:8400", "https://localhost:8401"},
	} {
		s := &Server{}
		s.Config.PublicURL = test.public
		got := s.proxyOrigin(net.TCPAddrFromAddrPort(netip.MustParseAddrPort(test.listen)))
		if got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
