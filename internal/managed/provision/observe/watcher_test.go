package provision

import (
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"synod/client"
)

// A node may have joined between the looks at the driver and at the network: it is not
// lost then, but not taken for ours either by what it says of itself. One of the network
// before a restore is, whatever has its ordinal now.
func TestWhoIsLost(t *testing.T) {
	t.Parallel()
	var rows []nodeRow
	if err := json.Unmarshal([]byte(`[
		{"node_id":"a","status":"Trusted","node_data":{"network":"bank","ordinal":0}},
		{"node_id":"b","status":"Trusted","node_data":{"network":"bank","ordinal":1}},
		{"node_id":"c","status":"Retired","node_data":{"network":"bank","ordinal":2}},
		{"node_id":"d","status":"Trusted","node_data":{"network":"bank","ordinal":3}},
		{"node_id":"e","status":"Trusted","node_data":{"network":"another","ordinal":4}},
		{"node_id":"f","status":"Pending","node_data":{"network":"bank","ordinal":0}},
		{"node_id":"g","status":"Retired","node_data":{"network":"another","ordinal":4}},
		{"node_id":"h","status":"Pending"}]`), &rows); err != nil {
		t.Fatal(err)
	}
	o := Observed{Nodes: []NodeView{
		{Node: Node{Ordinal: 0, NodeID: "a", Alive: true}}, {Node: Node{Ordinal: 1, Alive: true}}, {Node: Node{Ordinal: 2, Alive: true}}, {Node: Node{Ordinal: 4, Alive: true}},
	}}
	o.matchNodes("Bank", rows, rows[2:3])
	for i, want := range []NodeView{{Node: Node{NodeID: "a"}, Status: "Trusted"}, {}, {}, {}} {
		if got := o.Nodes[i]; got.NodeID != want.NodeID || got.Status != want.Status {
			t.Errorf("node %d: %+v", got.Ordinal, got)
		}
	}
	if len(o.Lost) != 2 || o.Lost[0].NodeID != "c" || !o.Lost[0].Removable || o.Lost[1].NodeID != "d" {
		t.Errorf("lost: %+v", o.Lost)
	}
	if len(o.Foreign) != 3 || o.Foreign[0].ID != "e" || o.Foreign[1].ID != "f" || o.Foreign[2].ID != "h" {
		t.Errorf("of others: %+v", o.Foreign)
	}
}

// A node that has joined just now was never heard of by the primary, and may be too busy to
// answer at once: it is not to be replaced.
func TestWhoIsSilent(t *testing.T) {
	t.Parallel()
	var c consensus
	if err := json.Unmarshal([]byte(`{"details":{"acks":{
		"new":{"last_received_ms":9223372036854},"hangs":{"last_received_ms":11000},"heard":{"last_received_ms":20}}}}`), &c); err != nil {
		t.Fatal(err)
	}
	node := func(id string, mute time.Duration) NodeView {
		return NodeView{Node: Node{NodeID: id, Alive: true, Address: "a:1"}, Mute: mute}
	}
	nodes := []NodeView{node("new", time.Second), node("hangs", 11*time.Second), node("heard", 11*time.Second), node("unknown", 11*time.Second)}
	for primary, want := range map[bool][]bool{true: {false, true, false, false}, false: {false, true, true, true}} {
		o := Observed{Nodes: slices.Clone(nodes)}
		o.applyAcks(c, primary)
		for i, n := range o.Nodes {
			if n.Silent != want[i] {
				t.Errorf("%s, by a primary %v: silent %v", n.NodeID, primary, n.Silent)
			}
		}
	}
}

// While a backup is made nobody looks at the network: who did not answer the question before
// it has not been silent since.
func TestTimeWithoutALook(t *testing.T) {
	t.Parallel()
	nodes := []Node{{Ordinal: 0, Alive: true, Address: "127.0.0.1:1"}, {Ordinal: 1, Alive: true, Address: "127.0.0.1:1"}}
	w := newWatcher("bank")
	w.looked = time.Now().Add(-time.Hour)
	w.led = w.looked
	w.mute, w.muteSince = map[int]int{0: 1, 1: 9}, map[int]time.Time{0: w.looked, 1: w.looked.Add(-silentAfter)}
	o := &Observed{Now: time.Now()}
	w.observe(t.Context(), nodes, "no certificate: nobody is asked", o)
	if o.Leaderless >= silentAfter || o.Nodes[0].Mute >= silentAfter || o.Nodes[1].Mute < silentAfter {
		t.Errorf("no primary for %v, no answer for %v and %v", o.Leaderless, o.Nodes[0].Mute, o.Nodes[1].Mute)
	}
}

// A node that does not answer is not asked for its certificate: each answer would take seconds to
// fail, and the node would never count as silent.
func TestNoQuestionsToMuteNodes(t *testing.T) {
	t.Parallel()
	var asked atomic.Int64
	node := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked.Add(1) }))
	defer node.Close()
	trusted := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})
	c, err := client.Dial(node.URL, client.WithServiceCertificate(trusted), client.WithRetries(0))
	if err != nil {
		t.Fatal(err)
	}
	w := newWatcher("bank")
	defer w.close()
	w.clients["a:1"], w.mute = c, map[int]int{0: 1}
	o := &Observed{Now: time.Now(), Service: Service{Voters: []string{"1"}}, Nodes: []NodeView{{Node: Node{NodeID: "1", Alive: true, Address: "a:1"}, Status: "Trusted"}}}
	w.readCertificates(t.Context(), o)
	if asked.Load() > 0 {
		t.Error("the node was asked")
	}
}
