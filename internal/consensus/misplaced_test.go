package consensus

import (
	"errors"
	"testing"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// The seqno in an entry selects its secret. So a former node can make a rekey with a valid tag for an old
// seqno, and send it as the next entry. It would replace the committed secret by one that the former node knows.
func TestMisplacedRekeyReplacesNoSecret(t *testing.T) {
	leader, w := newWriter(t, 1, 1, nil), newWriter(t, 2, 1, nil)
	tx := leader.tables.Begin()
	defer tx.Release()
	tx.Put(tables.EncryptedLedgerSecrets, tables.UnitKey(), []byte("{}"))
	rekey, err := leader.Order(apply.Prepare(tx, [32]byte{}), false)
	testkit.NoError(t, err)
	leader.commit(2, 8)
	for w.Deliver(leader.appendOf(1, 5)); w.Appends() > 0; {
		w.Sync(w.Appends())
	}
	if got := w.Committed().SeqNo; got <= rekey.SeqNo {
		t.Fatalf("got the commit %d, want one after the rekey at %s", got, rekey)
	}
	machine := w.cfg.Machine
	machine.OnSecrets = func(id synod.TxID, _ *kv.WriteSet) error {
		t.Errorf("the node takes a secret from entry %s, want none", id)
		return nil
	}
	root := machine.Tree.Root()
	leader.commit(1, 8)
	m := leader.appendOf(6, 6)
	m.Entries[0].Data, err = leader.Entry(rekey.SeqNo)
	testkit.NoError(t, err)
	if w.Deliver(m); !errors.Is(w.Err(), errMisplaced) {
		t.Errorf("the node ends with %v, want %v", w.Err(), errMisplaced)
	}
	if got := machine.Tree.Root(); got != root {
		t.Errorf("got the root %x, want %x as before", got, root)
	}
}
