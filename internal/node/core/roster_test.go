package core

import (
	"strings"
	"testing"

	"synod"
	"synod/internal/store/kv"
)

// A former node can respond to a join request. A trusted node can forward requests in any caller's name.
func TestJoinResponseMakesNoNodeTrusted(t *testing.T) {
	id := synod.NodeID(strings.Repeat("a1", 32))
	r := NewRoster()
	r.AddPeers(map[synod.NodeID]string{id: "node:1"})
	if address, _ := r.Address(id); address != "node:1" || len(r.Trusted()) > 0 {
		t.Errorf("got the address %q and the trusted nodes %v, want node:1 and none", address, r.Trusted())
	}
}

func TestUnreadableRowKeepsNoNodeTrusted(t *testing.T) {
	a, b := []byte(strings.Repeat("a1", 32)), []byte(strings.Repeat("b1", 32))
	trusted := []byte(`{"status":"Trusted"}`)
	r := NewRoster()
	if _, err := r.ApplyNodes(kv.MapWrites{Writes: []kv.Write{{Key: a, Value: trusted}, {Key: b, Value: trusted}}}); err != nil {
		t.Fatal(err)
	}
	_, err := r.ApplyNodes(kv.MapWrites{Writes: []kv.Write{{Key: a, Value: []byte("{")}}, Removes: [][]byte{b}})
	if err == nil || len(r.Trusted()) > 0 {
		t.Errorf("got %v and the trusted nodes %v, want an error and none", err, r.Trusted())
	}
}
