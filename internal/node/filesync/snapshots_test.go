package filesync

import (
	"errors"
	"testing"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tree"
)

// supersededSnapshot returns a snapshot that was due under one secret. Then a catch-up has replaced
// its state, and has brought another secret for its seqno.
func supersededSnapshot(t *testing.T) (w *SnapshotWriter, job snapshotJob, old *secrets.Secret) {
	t.Helper()
	storeAt := func(last synod.SeqNo) *kv.Store {
		store := kv.New()
		for seqno := range last {
			if err := store.Commit(nil, synod.TxID{View: 2, SeqNo: seqno + 1}); err != nil {
				t.Fatal(err)
			}
		}
		return store
	}
	w = NewSnapshotWriter(SnapshotWriterDeps{Secrets: secrets.NewChain(), Store: storeAt(2), Tree: tree.NewTree()})
	w.Tree.Append([32]byte{1})
	w.Tree.Append([32]byte{2})
	old = secrets.SecretFrom([secrets.Size]byte{1})
	w.Secrets.Set(1, old)
	w.Pin(2)
	job = <-w.due
	t.Cleanup(job.tx.Release)

	w.Secrets.Set(2, secrets.SecretFrom([secrets.Size]byte{2}))
	w.Store.Advance(storeAt(3))
	return w, job, old
}

// The new secret's tag would prove forged tables in a recovery. And the true snapshot at this seqno
// has the same IV.
func TestSnapshotGetsNoSecretOfALaterCatchUp(t *testing.T) {
	_, job, old := supersededSnapshot(t)
	if got, err := job.secrets.At(job.seqno); err != nil || !got.Equal(old) {
		t.Errorf("got another secret (error: %v), want that of the pinned state", err)
	}
}

// The true ledger would prove forged tables to joining nodes.
func TestSnapshotOfAReplacedStateIsNotRecorded(t *testing.T) {
	w, job, _ := supersededSnapshot(t)
	if _, err := w.recordEvidence(job.tx, &snapshot.Pending{}); !errors.Is(err, errStateReplaced) {
		t.Errorf("got %v, want %v", err, errStateReplaced)
	}
}
