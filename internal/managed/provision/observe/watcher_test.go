package observe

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
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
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
	o := plan.Observed{Nodes: []plan.NodeView{
		{Node: driver.Node{Ordinal: 0, NodeID: "a", Alive: true}}, {Node: driver.Node{Ordinal: 1, Alive: true}}, {Node: driver.Node{Ordinal: 2, Alive: true}}, {Node: driver.Node{Ordinal: 4, Alive: true}},
	}}
	matchNodes(&o, "Bank", rows, rows[2:3])
	for i, want := range []plan.NodeView{{Node: driver.Node{NodeID: "a"}, Status: "Trusted"}, {}, {}, {}} {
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
	node := func(id string, mute time.Duration) plan.NodeView {
		return plan.NodeView{Node: driver.Node{NodeID: id, Alive: true, Address: "a:1"}, Mute: mute}
	}
	nodes := []plan.NodeView{node("new", time.Second), node("hangs", 11*time.Second), node("heard", 11*time.Second), node("unknown", 11*time.Second)}
	for primary, want := range map[bool][]bool{true: {false, true, false, false}, false: {false, true, true, true}} {
		o := plan.Observed{Nodes: slices.Clone(nodes)}
		applyAcks(&o, c, primary)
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
	nodes := []driver.Node{{Ordinal: 0, Alive: true, Address: "127.0.0.1:1"}, {Ordinal: 1, Alive: true, Address: "127.0.0.1:1"}}
	w := NewWatcher("bank", &member.Operator{})
	w.looked = time.Now().Add(-time.Hour)
	w.led = w.looked
	w.mute, w.muteSince = map[int]int{0: 1, 1: 9}, map[int]time.Time{0: w.looked, 1: w.looked.Add(-plan.SilentAfter)}
	o := &plan.Observed{Now: time.Now()}
	w.Observe(t.Context(), nodes, "no certificate: nobody is asked", o)
	if o.Leaderless >= plan.SilentAfter || o.Nodes[0].Mute >= plan.SilentAfter || o.Nodes[1].Mute < plan.SilentAfter {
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
	w := NewWatcher("bank", &member.Operator{})
	defer w.Close()
	w.clients["a:1"], w.mute = c, map[int]int{0: 1}
	o := &plan.Observed{Now: time.Now(), Service: plan.Service{Voters: []string{"1"}}, Nodes: []plan.NodeView{{Node: driver.Node{NodeID: "1", Alive: true, Address: "a:1"}, Status: "Trusted"}}}
	w.ReadCertificates(t.Context(), o)
	if asked.Load() > 0 {
		t.Error("the node was asked")
	}
}

// TestLostReader shows a lost reader as such: the majority is not at risk.
func TestLostReader(t *testing.T) {
	t.Parallel()
	d, o := model.Desired{NodeCount: 3, Readers: 2}, provisiontest.Scene("0 Pvt", "1 vt", "2 vt", "3 tE", "4 ted")
	all := plan.Conditions(nil, d, o, nil, "")
	if c := all[1]; c.Status != "True" || c.Reason != "ReadersMissing" || c.Message != "1 of 2 readers serve clients" {
		t.Errorf("%+v", c)
	}
	if all[0].Status != "True" || all[2].Status != "False" {
		t.Errorf("%+v", all[:3])
	}
	if s := NewWatcher("net1", &member.Operator{}).StatusOf(&o)[3]; s.Role != model.RoleReader || !s.Reader || s.Health != model.HealthOk {
		t.Errorf("%+v", s)
	}
}

// TestReaderCutOff has three readers that answer: one follows, one has just lost the primary, and one long ago.
func TestReaderCutOff(t *testing.T) {
	t.Parallel()
	answer := func(details string) (c consensus) {
		if err := json.Unmarshal([]byte(`{"details":`+details+`}`), &c); err != nil {
			t.Fatal(err)
		}
		return c
	}
	o := provisiontest.Scene("0 Pvt", "1 te", "2 te", "3 te")
	for i := range o.Nodes {
		o.Nodes[i].Address = o.Nodes[i].NodeID
	}
	lost := answer(`{"primary_id":null}`)
	applyReaders(&o, answer(`{"readers":{"id1":{},"id2":{},"id3":{}},"acks":{"id2":{"last_received_ms":3000},"id3":{"last_received_ms":60000}}}`),
		true, map[int]consensus{1: answer(`{"primary_id":"id0"}`), 2: lost, 3: lost})
	if got := o.ReaderAddresses(); !slices.Equal(got, []string{"id1"}) || o.Nodes[2].Silent || !o.Nodes[3].Silent {
		t.Errorf("clients go to %v: %+v", got, o.Nodes)
	}
}
