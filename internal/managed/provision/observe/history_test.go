package observe

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

// TestWatcherFollowsTheStartOfEachLedger asks nodes for the beginning of their ledger, of this release and of an earlier one.
func TestWatcherFollowsTheStartOfEachLedger(t *testing.T) {
	t.Parallel()
	responses := []string{`{"ledger_first_seqno":500}`, `{"ledger_first_seqno":20}`, `{"ledger_first_seqno":1}`}
	asked := 0
	address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, responses[min(asked, len(responses)-1)])
		asked++
	})
	w := NewWatcher("bank", &member.Operator{})
	defer w.Close()
	if _, err := w.client(address, service, requestTimeout); err != nil {
		t.Fatal(err)
	}
	look := func() plan.NodeView {
		o := provisiontest.Scene("0 Pvt")
		o.Nodes[0].Address = address
		w.ReadHistory(t.Context(), &o)
		return o.Nodes[0]
	}
	for i, want := range []uint64{500, 20, 1, 1} {
		if n := look(); n.LedgerFrom != want || n.Fetching != (want > 1) {
			t.Errorf("%d, fetching %v, want %d", n.LedgerFrom, n.Fetching, want)
		}
		if stored := w.ledgers["id0"].stored; stored != []uint64{500, 500, 1, 1}[i] {
			t.Errorf("%d is stored for %d", stored, want)
		}
	}
	if asked != len(responses) {
		t.Errorf("it was asked %d times", asked)
	}
	w.ledgers["id0"] = ledgerStart{entry: 500, changed: time.Now().Add(-historyStall)}
	responses[2] = `{"ledger_first_seqno":500}`
	if n := look(); n.LedgerFrom != 500 || n.Fetching {
		t.Errorf("got %+v, want a ledger from 500 that is not being fetched", n)
	}
	delete(w.ledgers, "id0")
	responses[2] = `{"state":"PartOfNetwork"}`
	if n := look(); n.LedgerFrom != 0 || n.Fetching {
		t.Errorf("an earlier release: %+v", n)
	}
	again := NewWatcher("bank", &member.Operator{})
	again.Recall([]model.NodeStatus{{NodeID: "id0", LedgerFrom: 7}, {NodeID: "id1"}})
	n := plan.NodeView{Node: driver.Node{NodeID: "id0"}}
	if again.describeLedger(&n); n.LedgerFrom != 7 || len(again.ledgers) != 1 {
		t.Errorf("got %+v, want the stored start 7", n)
	}
}
