//go:build e2e

package managed

import (
	"encoding/json"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/internal/managed/model"
)

// TestReadReplicasAreAddedHealedAndRemoved gives a network two read replicas, loses one of them, restarts the server, and removes them.
func TestReadReplicasAreAddedHealedAndRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(1, m)), 2*time.Minute)
	writer := w.user("net1", m)
	writer.must("PUT", "/app/account/alice", "")
	w.succeed(w.change("net1", model.KindUpdate, func(d *model.Desired) { d.Readers = 2 }), 2*time.Minute)
	address := w.network("net1").Status.ReadersURI

	// reached waits until the read replicas' address leads to two read replicas, and to nothing else.
	reached := func(not string) (readers []model.NodeStatus) {
		t.Helper()
		seen := map[string]bool{}
		w.eventually(2*time.Minute, "two readers at their address", func() bool {
			n := w.network("net1")
			readers = slices.DeleteFunc(n.Status.Nodes, func(s model.NodeStatus) bool { return s.Role != model.RoleReader || s.NodeID == not })
			n.Status.AppURI = address
			u := w.userAt(n, m)
			defer u.client.CloseIdleConnections()
			var self struct {
				ID     string `json:"node_id"`
				Reader bool   `json:"reader"`
			}
			if text, err := u.do("GET", "/node/network/nodes/self", ""); err == nil {
				if json.Unmarshal([]byte(text), &self) != nil || !self.Reader {
					t.Fatalf("the readers' address leads to %s", text)
				}
				seen[self.ID] = true
			}
			return len(readers) == 2 && seen[readers[0].NodeID] && seen[readers[1].NodeID]
		}, func() any { return w.network("net1").Status })
		return readers
	}
	victim := reached("")[0]
	w.signal("net1", victim, syscall.SIGKILL)
	writer.must("POST", "/app/deposit/alice", `{"value":7}`)
	reached(victim.NodeID)
	w.stop()
	w.start()
	reached(victim.NodeID)

	n := w.network("net1")
	n.Status.AppURI = address
	u := w.userAt(n, m)
	var text string
	w.eventually(time.Minute, "the deposit on a reader", func() bool {
		text, _ = u.do("GET", "/app/account/alice", "")
		return strings.Contains(text, `"balance":7`)
	}, func() any { return text })

	w.succeed(w.change("net1", model.KindUpdate, func(d *model.Desired) { d.Readers = 0 }), 2*time.Minute)
	w.whole("net1", 1, 2*time.Minute)
	if got := w.network("net1").Status.ReadersURI; got != "" {
		t.Errorf("a network without readers has the address %s for them", got)
	}
}
