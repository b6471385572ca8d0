//go:build e2e && linux

package seats

import (
	"strings"
	"testing"
)

// bootAndOffer boots a machine during an outage, and waits for its offer.
func (m *machine) bootAndOffer() {
	m.w.t.Helper()
	offset := len(m.read("seat.log"))
	m.boot()
	m.awaitLog(offset, ": keepers or members decide", "the node has ended")
	log := m.read("seat.log")[offset:]
	if strings.Contains(log, "the node has ended") {
		m.w.t.Fatalf("%s's recovering node has ended", m.name)
	}
}

// TestLongOutageWithAGap has a host that lost its power before it had fetched the files before its snapshot.
func TestLongOutageWithAGap(t *testing.T) {
	t.Parallel()
	w, now := foundWithoutKeepers(t)
	w.deploy()
	w.fill(12)
	w.cutPower(w.bob)
	w.bob.measureBoot(now) // from a new snapshot
	w.cutPower(w.machines...)
	w.bob.run("rm seat/nodes/*/ledger/ledger_1-*")
	w.bob.bootAndOffer()

	t.Log("the power fails again during the offer")
	w.cutPower(w.bob)
	w.bob.bootAndOffer()
}
