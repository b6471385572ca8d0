package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
)

var errSharedNetwork = errors.New("it needs a network namespace of its own: run unshare -rn sh -c 'ip link set lo up && synod bench …'")

// CheckThrottle refuses a rate unless loopback is the only interface that is up, as in a network
// namespace that was made for this run. Elsewhere a limit on loopback would slow other programs down.
func CheckThrottle(mbitPerSecond int) error {
	if mbitPerSecond == 0 {
		return nil
	}
	if mbitPerSecond < 0 {
		return errors.New("want a positive number, or 0 for no limit")
	}
	all, err := net.Interfaces()
	if err != nil {
		return err
	}
	for _, i := range all {
		if i.Flags&(net.FlagLoopback|net.FlagUp) == net.FlagUp {
			return errSharedNetwork
		}
	}
	// A machine without a network also has only loopback. From a new namespace, the second link cannot be read.
	own, err := os.Readlink("/proc/self/ns/net")
	if first, _ := os.Readlink("/proc/1/ns/net"); err == nil && own == first {
		return errSharedNetwork
	}
	if _, err := exec.LookPath("tc"); err != nil {
		return errors.New("it needs the command tc: install iproute2")
	}
	return nil
}

// throttled runs work while all connections over loopback share a rate.
func throttled(ctx context.Context, mbitPerSecond int, work func() error) error {
	tc := func(line string) error {
		if out, err := exec.CommandContext(context.WithoutCancel(ctx), "tc", strings.Fields(line)...).CombinedOutput(); err != nil { //nolint:gosec // fixed words and a number
			return fmt.Errorf("tc %s: %w: %s", line, err, out)
		}
		return nil
	}
	if err := tc(fmt.Sprintf("qdisc add dev lo root tbf rate %dmbit burst 1mb latency 50ms", mbitPerSecond)); err != nil {
		return err
	}
	return errors.Join(work(), tc("qdisc del dev lo root"))
}
