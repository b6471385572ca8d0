package consensus

import (
	"bytes"
	"encoding/binary"
	"os"
	"testing"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// A former node can put its tag on an old signature with any tree. If that tree vouched for entries after
// the rekey, the primary would send one that the service has dropped, with a valid proof of its commit.
func TestOldSignatureVouchesForNoLaterEntry(t *testing.T) {
	tier.Check(t)
	const signature, later = 3, 9
	w := newWriter(t, 1, 1, nil)
	w.commit(1, 8)
	tx := w.tables.Begin()
	defer tx.Release()
	tx.Put(tables.EncryptedLedgerSecrets, tables.UnitKey(), []byte("{}"))
	_, err := w.Order(apply.Prepare(tx, [32]byte{}), false)
	testkit.NoError(t, err)
	w.commit(2, 8)
	w.commit(2, 8)
	w.commit(tree.Kept+100, tailBytes/tree.Kept)
	genuine, err := w.cfg.Log.Read(1, later, 0)
	testkit.NoError(t, err)

	// Any other bytes stand for a dropped entry, whose tag is valid too.
	other := bytes.Clone(genuine[later-1])
	other[1] ^= ledger.FlagForceChunkBefore
	path := w.cfg.Log.Path(later)
	content, err := os.ReadFile(path)
	testkit.NoError(t, err)
	testkit.NoError(t, os.WriteFile(path, bytes.Replace(content, genuine[later-1], other, 1), 0o600))

	leaves := merkle.New()
	for _, raw := range append(genuine[:later-1:later-1], other) {
		e, err := ledger.ParseEntry(raw)
		testkit.NoError(t, err)
		leaves.Append(e.Leaf())
	}
	serialised, err := leaves.Serialise(0, later)
	testkit.NoError(t, err)
	forged := signatureUnder(t, secrets.SecretFrom([secrets.Size]byte{1}), synod.TxID{View: 2, SeqNo: signature}, serialised)

	// The host replaces the first file, and a node asks for an entry of it.
	chunk := make([]byte, 8)
	var positions []byte
	for _, raw := range append(genuine[:signature-1:signature-1], forged) {
		positions = binary.LittleEndian.AppendUint32(positions, uint32(len(chunk))) //nolint:gosec // three small entries
		chunk = append(chunk, raw...)
	}
	binary.LittleEndian.PutUint64(chunk, uint64(len(chunk)))
	testkit.NoError(t, os.WriteFile(w.cfg.Log.Path(signature), append(chunk, positions...), 0o600))
	w.cfg.Log.Forget()
	if _, _, err := w.reread(span{1, 1, 0}); err == nil {
		t.Error("entry 1 is sent on the word of the forged signature, want an error")
	}
	if entries, _, err := w.reread(span{later, later, 0}); err == nil {
		t.Errorf("entry %d is sent, with the true bytes: %v; want an error", later, bytes.Equal(entries[0].GetData(), genuine[later-1]))
	}
}

// signatureUnder returns a signature transaction at id with any serialised tree.
func signatureUnder(t *testing.T, secret *secrets.Secret, id synod.TxID, serialised []byte) (entry []byte) {
	t.Helper()
	chain := secrets.NewChain()
	chain.Set(1, secret)
	machine := apply.New(kv.New(), tree.NewTree(), chain, 1)
	sig, err := empty{}.Sign(id, [32]byte{}, serialised)
	testkit.NoError(t, err)
	for seqno := synod.SeqNo(1); seqno <= id.SeqNo; seqno++ {
		entry, err = machine.OrderSignature(sig.WriteSet, synod.TxID{View: id.View, SeqNo: seqno})
		testkit.NoError(t, err)
	}
	return entry
}
