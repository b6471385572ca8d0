//go:build e2e

package harness

import (
	"net"
	"net/netip"
	"testing"

	"synod/internal/lab/testkit"
)

func TestNobodyElseGetsAFreeAddress(t *testing.T) {
	const firstEphemeral = 32768
	given := FreeAddress(t)
	if netip.MustParseAddrPort(given).Port() >= firstEphemeral {
		t.Errorf("got %s, which the kernel can give to any socket", given)
	}
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	testkit.NoError(t, err)
	for _, address := range []string{given, listener.Addr().String()} {
		reserved := reserve(t, address)
		if reserved {
			t.Errorf("%s was reserved, although it is in use", address)
		}
	}
	testkit.NoError(t, listener.Close())
}
