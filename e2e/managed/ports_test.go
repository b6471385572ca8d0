//go:build e2e

package managed

import (
	"os"
	"strconv"
	"sync/atomic"

	"synod/internal/managed/provision"
)

// portsEach is the number of a server's ports. Each server needs its own, because it frees them while it restarts
// or a network is paused, and a parallel test would take them.
const portsEach = 10

var portRanges atomic.Int32

// nextPorts returns the first port of a range that no running test of this package has. A child process
// has one server, and gets the range from its parent.
func nextPorts() int {
	inherited, err := strconv.Atoi(os.Getenv(controlPort))
	if err == nil {
		return inherited
	}
	const first, ranges = 18500, 100
	return first + int(portRanges.Add(1))%ranges*portsEach
}

// portsFrom gives a control plane a range.
func portsFrom(first int) func(*provision.Options) {
	return func(o *provision.Options) {
		o.PortsFrom = first
		o.PortsTo = first + portsEach
	}
}

// endpointPorts returns a server's configuration with a new range.
func endpointPorts() map[string]any {
	first := nextPorts()
	return map[string]any{"endpoint": map[string]int{"portsFrom": first, "portsTo": first + portsEach}}
}
