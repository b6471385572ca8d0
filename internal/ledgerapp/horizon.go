package ledgerapp

import (
	"encoding/binary"
	"slices"

	"synod"
	"synod/app"
)

// The state has the last entry of each collection, and some parts of the very last one. Before the horizon passes such
// an entry, a blank takes its place. It keeps the name of the collection, and says which transaction had the entry.

const (
	// A blank is blankMark, which begins no UTF-8 text, and a seqno. No other value of these maps is that short.
	blankMark = 0xfe
	blankSize = 1 + 8
	// blankBatch is the number of collections that one transaction blanks.
	blankBatch = 512
)

func isBlank(value []byte) bool { return len(value) == blankSize && value[0] == blankMark }

// writtenAt returns the transaction whose entry a row has, or had before it was blanked. It is 0 without a row.
func writtenAt(tx app.Tx, mapName string, key []byte) synod.SeqNo {
	value, _ := tx.Get(mapName, key)
	if isBlank(value) {
		return synod.SeqNo(binary.BigEndian.Uint64(value[1:]))
	}
	seqno, _ := tx.VersionOfPreviousWrite(mapName, key)
	return seqno
}

// unlessBlank keeps blanks from the function of an index.
func unlessBlank(keysOf func(app.Write) [][]byte) func(app.Write) [][]byte {
	return func(w app.Write) [][]byte {
		if isBlank(w.Value) {
			return nil
		}
		return keysOf(w)
	}
}

// needsBlank reports whether a row has something of a transaction up to the horizon.
func needsBlank(tx app.Tx, mapName string, key []byte, horizon synod.SeqNo) bool {
	value, ok := tx.Get(mapName, key)
	return ok && !isBlank(value) && writtenAt(tx, mapName, key) <= horizon
}

func blank(tx app.Tx, mapName string, key []byte, horizon synod.SeqNo) {
	if needsBlank(tx, mapName, key, horizon) {
		tx.Put(mapName, key, binary.BigEndian.AppendUint64([]byte{blankMark}, uint64(writtenAt(tx, mapName, key))))
	}
}

// beforeHorizon is an app.HorizonStep.
func (l *ledger) beforeHorizon(horizon synod.SeqNo, transact func(app.Handler) error) error {
	err := transact(func(c *app.Context) error { return l.keepClosedUntil(c, horizon) })
	if err == nil {
		err = l.recordGone(horizon, transact)
	}
	if err != nil {
		return err
	}
	var m contentMaps
	var collections [][]byte
	err = transact(func(c *app.Context) error {
		m = mapsOf(c)
		c.WithoutConflicts(func() { collections = collectionsToBlank(c.Tx(), m.logs, horizon) })
		return nil
	})
	if err != nil {
		return err
	}
	for _, name := range []string{recordsMap, metadataMap, manifestMap, m.large} {
		// Each has its own transaction, or a row that appends keep changing would conflict with the blank of another.
		err = transact(func(c *app.Context) error {
			blank(c.Tx(), name, onlyKey, horizon)
			return nil
		})
		if err != nil {
			return err
		}
	}
	for batch := range slices.Chunk(collections, blankBatch) {
		err = transact(func(c *app.Context) error {
			for _, name := range batch {
				blankCollection(c, m.logs, name, horizon)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// blankCollection does not depend on a collection that has become busy again: each append would undo the whole batch.
func blankCollection(c *app.Context, logs string, name []byte, horizon synod.SeqNo) {
	isOld := false
	c.WithoutConflicts(func() { isOld = needsBlank(c.Tx(), logs, name, horizon) })
	if isOld {
		blank(c.Tx(), logs, name, horizon)
	}
}

func collectionsToBlank(tx app.Tx, logs string, horizon synod.SeqNo) (names [][]byte) {
	tx.ForEach(logs, func(name, _ []byte) bool {
		if needsBlank(tx, logs, name, horizon) {
			names = append(names, slices.Clone(name))
		}
		return true
	})
	return names
}

// firstKept returns the first transaction whose entry the ledger can still have.
func firstKept(c *app.Context) synod.SeqNo { return c.Horizon().SeqNo + 1 }

// checkKept returns 410 for a transaction that is not above the horizon.
func checkKept(c *app.Context, seqno synod.SeqNo) error {
	horizon := c.Horizon()
	if max(seqno, 1) <= horizon.SeqNo {
		return app.HistoryGone(horizon)
	}
	return nil
}
