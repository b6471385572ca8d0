package core

import (
	"crypto/rand"
	"crypto/rsa"
	"strings"
	"testing"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// While virtual nodes may join, the host can find a key with the raft name of an attested node. If both were
// trusted, members could not remove the host's: its name would stay in raft, so it would get each later secret.
func TestNoTwoNodesGetOneRaftName(t *testing.T) {
	const name = 0x2222222222222222
	node, twin, other := strings.Repeat("2", 64), strings.Repeat("2", 63)+"3", strings.Repeat("3", 64)
	const pending, trusted, retired = tables.NodePending, tables.NodeTrusted, tables.NodeRetired
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	check(err)
	public, err := identity.PublicKeyPEM(&key.PublicKey)
	check(err)
	type rows map[string]tables.NodeStatus
	for what, c := range map[string]struct {
		before, change rows
		served         string // has had the name in raft
		refused        bool
	}{
		"joins beside a waiting node": {rows{node: pending}, rows{twin: pending}, "", true},
		"joins beside a trusted node": {rows{node: trusted}, rows{twin: pending}, "", true},
		"both are added at once":      {nil, rows{node: trusted, twin: trusted}, "", true},
		"joins with another name":     {rows{node: trusted}, rows{other: pending}, node, false},
		"is trusted":                  {rows{node: pending, other: trusted}, rows{node: trusted}, "", false},
		"has its own name in raft":    {nil, rows{node: trusted}, node, false},
		// Earlier releases let both wait.
		"is trusted beside a trusted node": {rows{node: trusted, twin: pending}, rows{twin: trusted}, node, true},
		"both are trusted at once":         {rows{node: pending, twin: pending}, rows{node: trusted, twin: trusted}, "", true},
		"is trusted after a former node":   {rows{node: pending}, rows{node: trusted}, twin, true},
		"one of two is retired":            {rows{node: trusted, twin: trusted}, rows{twin: retired}, node, false},
	} {
		store := kv.New()
		writes := func(list rows, served string) *kv.WriteSet {
			tx := store.Begin()
			defer tx.Release()
			for id, status := range list {
				address := tables.NetInterface{PublishedAddress: id + ":1"}
				check(tables.PutJSON(tx, tables.Nodes, []byte(id), tables.NodeInfo{Status: status, EncryptionPubKey: public, NodeToNodeInterface: address}))
			}
			if served != "" {
				check(tables.PutJSON(tx, tables.Raft, tables.UnitKey(), tables.RaftConfig{Nodes: map[synod.NodeID]uint64{synod.NodeID(served): name}}))
			}
			return tx.WriteSet()
		}
		check(store.Commit(writes(c.before, c.served), synod.TxID{View: 2, SeqNo: 1}))
		err := checkWrites(store, writes(c.change, ""))
		if (err != nil) != c.refused || err != nil && !strings.Contains(err.Error(), "same first bytes") {
			t.Errorf("%s: got %v, want refused for its name: %v", what, err, c.refused)
		}
	}
}
