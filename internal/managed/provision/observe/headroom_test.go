package observe

import (
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
	"synod/internal/node/nodewire/headroom"
	"synod/internal/store/tables"
)

func TestHeadroomHasThePrimarysLimitAndTheRecalledGrowth(t *testing.T) {
	w, o := NewWatcher("bank", nil), &plan.Observed{}
	o.Service.Primary = "primary"
	for id, limit := range map[string]int64{"primary": 100, "follower": 1000} {
		w.lastReports[id] = lastReport{metrics: nodewire.SynodMetrics{StateBytes: 50, StateLimit: limit}}
	}
	for _, id := range []string{"follower", "primary"} {
		o.Nodes = append(o.Nodes, plan.NodeView{Node: driver.Node{NodeID: id, Alive: true}, Status: tables.NodeTrusted})
	}
	w.RecallSizes([]headroom.Sample{{At: time.Now().Add(-48 * time.Hour)}, {At: time.Now().Add(-12 * time.Hour), State: 45}})
	for range 2 {
		testkit.NoError(t, w.ReadHeadroom(t.Context(), nil, o))
	}
	if got := o.Headroom.Memory.Message; !strings.Contains(got, "50 %") || !strings.Contains(got, "5 days") {
		t.Errorf("got %q, want 50 %% and 5 days", got)
	}
	if len(w.sizes) != 2 || w.sizes[1].State != 50 {
		t.Errorf("got the samples %v, want that of 12 hours ago, and one of now", w.sizes)
	}
}
