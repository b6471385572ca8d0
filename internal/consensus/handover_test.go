package consensus

import (
	"errors"
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// The host can start a hand-over with a full disk, and make it fail by dropping a message. A request that
// reads meanwhile responds with the ID of the store's newest entry. If another transaction got that ID
// later, its commit would confirm a value that no ledger has.
func TestFailedHandOverUsesNoIDTwice(t *testing.T) {
	key, err := identity.NewKey("Secp384R1")
	if err != nil {
		t.Fatal(err)
	}
	put := func(store *kv.Store, table string) *apply.Prepared {
		tx := store.Begin()
		tx.Put(table, tables.UnitKey(), []byte("{}"))
		return apply.Prepare(tx, [32]byte{})
	}
	for table, attempt := range map[string]func(*testing.T, *Driver, *kv.Store){
		"dropped": func(t *testing.T, d *Driver, store *kv.Store) {
			if id, err := d.Order(put(store, "dropped"), false); !errors.Is(err, ErrDropped) {
				t.Errorf("during the hand-over: got %s and %v, want %v", id, err, ErrDropped)
			}
		},
		tables.Tree: func(_ *testing.T, d *Driver, _ *kv.Store) {
			d.startSign()
			d.settle()
			d.Sign(time.Millisecond)
		},
		tables.Raft: func(_ *testing.T, d *Driver, _ *kv.Store) { d.proposeChange(single(pb.ConfChangeAddLearnerNode, 3)) },
	} {
		t.Run(table, func(t *testing.T) {
			store, shown := kv.New(), map[synod.TxID]bool{}
			store.OnLocal(table, func(id synod.TxID, _ kv.MapWrites) { shown[id] = true })
			d := newDriven(t, 1, func(c *Config) {
				chain := secrets.NewChain()
				chain.Set(1, secrets.SecretFrom([secrets.Size]byte{1}))
				c.Machine = apply.New(store, tree.NewTree(), chain, 64<<10)
				c.Create = func() (*apply.Prepared, error) { return put(store, "first"), nil }
				c.RecordChange = func(_, _ []byte) (*apply.Prepared, error) { return put(store, tables.Raft), nil }
				c.Signer = &tree.Signer{ServiceKey: key, ServiceKID: identity.ServiceKID(&key.PublicKey), Now: time.Now, COSEOnly: func() bool { return true }}
				c.SignatureDelay, c.Quiet = time.Hour, time.Hour
			})
			d.raft.ApplyConfChange(single(pb.ConfChangeAddNode, 2))
			d.raft.TransferLeader(2)
			attempt(t, d, store)
			for d.raft.BasicStatus().LeadTransferee != raft.None {
				d.Tick()
			}
			id, err := d.Order(put(store, "kept"), false)
			if err != nil {
				t.Fatal(err)
			}
			if shown[id] {
				t.Errorf("got the ID %s, under which requests have seen a write to %s, want a new one", id, table)
			}
		})
	}
}
