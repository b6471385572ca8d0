package join

import (
	"strings"
	"testing"

	"synod"
	"synod/internal/consensus"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// TestRemovedNodeCannotRejoinUnderItsOldID: a node that took part cannot come back under its old name,
// also once its record is deleted.
func TestRemovedNodeCannotRejoinUnderItsOldID(t *testing.T) {
	gone, fresh := synod.NodeID(strings.Repeat("1", 64)), synod.NodeID(strings.Repeat("2", 64))
	name, err := consensus.RaftID(gone)
	if err != nil {
		t.Fatal(err)
	}
	tx := kv.New().Begin()
	defer tx.Release()
	if err := tables.PutJSON(tx, tables.Raft, tables.UnitKey(), tables.RaftConfig{Nodes: map[synod.NodeID]uint64{gone: name}}); err != nil {
		t.Fatal(err)
	}
	if err := checkRaftID(tx, gone); err == nil || !strings.Contains(err.Error(), "restart it, which makes a new key") {
		t.Errorf("a node that was removed: %v", err)
	}
	if err := checkRaftID(tx, fresh); err != nil {
		t.Errorf("a new node: %v", err)
	}
}
