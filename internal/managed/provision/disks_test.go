package provision

import (
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
)

// workerOn returns a worker for the stored network, whose driver has these nodes.
func (m *managed) workerOn(nodes ...driver.Node) *worker {
	m.t.Helper()
	m.driver.nodes, m.driver.next = nodes, len(nodes)
	w := newWorker(m.manager, testID)
	testkit.NoError(m.t, w.readDesired(m.t.Context()))
	return w
}

func TestLostOrOldStatusDeletesNoDisk(t *testing.T) {
	t.Parallel()
	stopped := driver.Node{Kind: driver.KindStart, NodeID: "id0"}
	ofAnother := stopped
	ofAnother.NetworkSince = time.Now().Add(-time.Hour)
	for name, tc := range map[string]struct {
		node    driver.Node
		service string // in the status, which is from before the creation has ended
	}{
		"no status, and a disk of 0.5.0":     {node: stopped},
		"no status, and another record's":    {node: ofAnother},
		"a status from the creation's midst": {node: stopped, service: "a certificate"},
	} {
		for _, end := range []string{"fails", "is canceled"} {
			t.Run(name+", and the creation "+end, func(t *testing.T) {
				t.Parallel()
				m := newIdle(t, nil)
				m.put(model.KindCreate, wanted())
				w := m.workerOn(tc.node)
				w.net.Status.ServiceCertificate = tc.service
				for range plan.FirstTries + 1 {
					w.runRound(t.Context())
				}
				if end == "fails" {
					w.failOperation(t.Context(), &model.Error{Code: model.CodeOperationTimedOut})
				} else {
					testkit.NoError(t, w.cancel(t.Context()))
				}
				were, are := m.driver.started()
				if were != 1 {
					t.Errorf("got %d new nodes, want none", were-1)
				}
				if are != 1 {
					t.Errorf("got %d disks, want the one that was there", are)
				}
			})
		}
	}
}
