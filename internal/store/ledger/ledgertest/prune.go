package ledgertest

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/store/wholefile"
)

// Prune replaces the committed files of a directory with those that a node has after it has pruned up to upTo. No
// node may be using the directory.
func Prune(dir string, upTo synod.SeqNo) error {
	chunks, _, err := ledger.List(dir)
	if err != nil {
		return err
	}
	for _, c := range ledger.OnlyCommitted(chunks) {
		name := c.Name().PrunedTo(upTo)
		if name == c.Name() {
			continue
		}
		old, err := os.ReadFile(c.File)
		if err != nil {
			return err
		}
		var pruned bytes.Buffer
		if err := ledger.WritePruned(context.Background(), &pruned, bytes.NewReader(old), c.SizeBytes, c.Name(), upTo); err != nil {
			return err
		}
		if err := wholefile.Write(filepath.Join(dir, name.String()), pruned.Bytes(), 0o600); err != nil {
			return err
		}
		if err := os.Remove(c.File); err != nil {
			return err
		}
	}
	return nil
}

// Omit returns a pruned file without one of its entries, as a hostile host would write it.
func Omit(file []byte, name ledger.Name, seqno synod.SeqNo) ([]byte, error) {
	entries, err := Remaining(file, name)
	if err != nil {
		return nil, err
	}
	entries = slices.DeleteFunc(entries, func(e *ledger.Entry) bool { return e.TxID.SeqNo == seqno })
	return Forge(file, name, entries), nil
}

// Remaining returns the entries of a file, without stubs.
func Remaining(file []byte, name ledger.Name) ([]*ledger.Entry, error) {
	var entries []*ledger.Entry
	all := ledger.Excerpt{Count: int(name.End - name.Start + 1)} //nolint:gosec // the files of tests are small
	for e, err := range all.ReadByName(bytes.NewReader(file), int64(len(file)), name) {
		if err != nil {
			return nil, err
		}
		entries = append(entries, e.Entry)
	}
	return entries, nil
}

// Forge returns a file with the header of a pruned file, any entries, and a table that fits them.
//
//nolint:gosec // the files of tests are small
func Forge(file []byte, name ledger.Name, entries []*ledger.Entry) []byte {
	const header = 12
	forged := slices.Clone(file[:header])
	var table []byte
	for _, e := range entries {
		table = binary.LittleEndian.AppendUint32(table, uint32(len(forged)))
		table = binary.LittleEndian.AppendUint32(table, uint32(e.TxID.SeqNo-name.Start))
		forged = append(forged, e.Raw...)
	}
	return binary.LittleEndian.AppendUint32(append(forged, table...), uint32(len(entries)))
}

// StateAt returns a committed state with the rows that a primary records when it moves the horizon over a directory.
func StateAt(dir string, horizon synod.SeqNo) (*kv.Store, error) {
	store := kv.New()
	tx := store.Begin()
	defer tx.Release()
	var kept uint64
	err := ledger.Walk(dir, ledger.WalkOptions{Pruned: true}, func(at ledger.Place, e *ledger.Entry) error {
		seqno := e.TxID.SeqNo
		if seqno > horizon {
			return nil
		}
		if e.Kept() {
			kept++
		}
		if name, _ := ledger.ParseName(filepath.Base(at.File)); seqno != name.End && seqno != horizon {
			return nil
		}
		return tables.PutJSON(tx, tables.KeptCounts, tables.SeqNoKey(seqno), kept)
	})
	err = errors.Join(err, tables.PutJSON(tx, tables.Horizon, tables.UnitKey(), tables.HorizonRecord{SeqNo: horizon, Kept: kept}))
	if err != nil {
		return nil, err
	}
	err = store.Commit(tx.WriteSet(), synod.TxID{View: 1, SeqNo: 1})
	store.Compact(1)
	return store, err
}
