package bench

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// TestPortThatIsTakenInAPowerCutIsNamed also checks that the port is none that another server takes by default.
func TestPortThatIsTakenInAPowerCutIsNamed(t *testing.T) {
	tier.Check(t)
	const cause = "network address in use by another process"
	ctx := t.Context()
	unreachable := errors.New("the client has given up")
	suite := &Suite{Out: io.Discard, Bin: filepath.Dir(harness.Bin("synod")), Scratch: t.TempDir()}
	err := suite.withNetwork(ctx, 1, waitTimeout, func(m *network) error {
		port := netip.MustParseAddrPort(m.endpoint.Address).Port()
		if port >= 8500 && port < 9500 {
			t.Errorf("got the port %d, which is in the default range of servers", port)
		}
		testkit.NoError(t, m.powerOff(ctx))
		other, err := new(net.ListenConfig).Listen(ctx, "tcp", m.endpoint.Address)
		testkit.NoError(t, err)
		t.Cleanup(func() { testkit.NoError(t, other.Close()) })
		testkit.NoError(t, m.powerOn(ctx))
		testkit.NoError(t, awaitLogged(ctx, m, cause))
		return unreachable
	})
	if !errors.Is(err, unreachable) || !strings.Contains(err.Error(), cause) {
		t.Errorf("got %v, want the client's error and %q", err, cause)
	}
}

func awaitLogged(ctx context.Context, m *network, text string) error {
	return poll(ctx, func() error {
		missing := m.withServerLog(errors.New("the line is missing"))
		if strings.Contains(missing.Error(), text) {
			return nil
		}
		return missing
	})
}
