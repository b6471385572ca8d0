//go:build e2e

package harness

import (
	"fmt"
	"math/rand/v2"
	"net"
	"testing"

	"synod/internal/lab/testkit"
)

// FreeAddress returns a local address on which nobody listens, and which no other call returns until the test ends.
// Its port is below the ephemeral ones: the kernel could give one of those away before the test binds it.
func FreeAddress(t testing.TB) string {
	t.Helper()
	const first, count = 28000, 2000
	for _, offset := range rand.Perm(count) { //nolint:gosec // no secret
		address := fmt.Sprint("127.0.0.1:", first+offset)
		reserved := reserve(t, address)
		if reserved {
			return address
		}
	}
	t.Fatalf("no port is free from %d to %d", first, first+count-1)
	return ""
}

// reserve locks an address, and reports whether it is free. The lock is an abstract socket, which the tests of
// other packages see too, and which ends with a killed process.
func reserve(t testing.TB, address string) bool {
	t.Helper()
	var config net.ListenConfig
	lock, err := config.Listen(t.Context(), "unix", "@synod-e2e-"+address)
	if err != nil {
		return false
	}
	t.Cleanup(func() { testkit.NoError(t, lock.Close()) })
	probe, err := config.Listen(t.Context(), "tcp", address)
	if err != nil {
		return false
	}
	testkit.NoError(t, probe.Close())
	return true
}
