package ports

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
)

func listen(t *testing.T, address string) int {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	testkit.NoError(t, err)
	t.Cleanup(func() { testkit.NoError(t, listener.Close()) })
	return listener.Addr().(*net.TCPAddr).Port
}

func wantTaken(t *testing.T, first, count int) {
	t.Helper()
	err := reserve(t, first, count)
	if !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("%d ports from %d: got %v, want an address in use", count, first, err)
	}
}

func TestEachPortOfARangeIsFreeAndReserved(t *testing.T) {
	const lastDefault, firstEphemeral = 9499, 32768
	first, last := Range(t, 5)
	if last != first+4 || first <= lastDefault || last >= firstEphemeral {
		t.Fatalf("got %d to %d, want five ports between %d and %d", first, last, lastDefault, firstEphemeral)
	}
	for port := first; port <= last; port++ {
		wantTaken(t, port, 1)
		listen(t, fmt.Sprint("127.0.0.1:", port))
	}
	listen(t, Address(t))
}

func TestPortWithAListenerIsRefusedAndNotKeptLocked(t *testing.T) {
	port := listen(t, "127.0.0.1:0")
	wantTaken(t, port, 1)
	lock, err := new(net.ListenConfig).Listen(t.Context(), "unix", fmt.Sprint("@synod-test-port-", port))
	testkit.NoError(t, err)
	testkit.NoError(t, lock.Close())
}

func TestPortsReturnWhenTheirTestEnds(t *testing.T) {
	const count = 100
	for range poolSize/count + 1 {
		t.Run("range", func(t *testing.T) { Range(t, count) })
	}
}

func TestAnotherProcessDoesNotGetAReservedPort(t *testing.T) {
	const variable = "PORT_OF_PARENT"
	port, err := strconv.Atoi(os.Getenv(variable))
	if err == nil {
		wantTaken(t, port, 1)
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$") //nolint:gosec // this test's binary
	child.Env = append(os.Environ(), fmt.Sprint(variable, "=", Port(t)))
	out, err := child.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
