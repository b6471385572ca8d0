package ledgerapp

import (
	"encoding/binary"
	"slices"

	"synod"
	"synod/app"
)

// A reader continues after the last entry that it has. If its collection is quiet, the horizon passes that entry. The reader
// has then missed nothing, unless the collection had a later entry that is gone too. So before the horizon moves, the ledger
// records each collection's last entry up to there.

const (
	// goneMap has that sequence number by listKey. At onlyKey, it has the transaction up to which the rows cover all entries. That lags
	// if an earlier release has moved the horizon.
	goneMap = "private:synod.last_gone"
	// goneBatch is the number of collections that one transaction records. Each may need a search.
	goneBatch = 64
)

func storedGone(c *app.Context, key []byte) synod.SeqNo {
	value, _ := c.Tx().Get(goneMap, key)
	if len(value) != 8 {
		return 0
	}
	return synod.SeqNo(binary.BigEndian.Uint64(value))
}

func raiseGone(c *app.Context, key []byte, to synod.SeqNo) {
	if to > storedGone(c, key) {
		c.Tx().Put(goneMap, key, binary.BigEndian.AppendUint64(nil, uint64(to)))
	}
}

// lastGone returns a transaction after which a collection has had no entry up to the horizon. "" stands for all collections.
func lastGone(c *app.Context, collection string) synod.SeqNo {
	horizon := c.Horizon().SeqNo
	if storedGone(c, onlyKey) < horizon && !isCovered(c) {
		return horizon
	}
	return min(horizon, storedGone(c, listKey(collection, "")))
}

// isCovered reports whether goneMap covers even the newest entry. It is then right for any horizon.
func isCovered(c *app.Context) (covered bool) {
	c.WithoutConflicts(func() { covered = newestIn(c, "") <= storedGone(c, onlyKey) })
	return covered
}

// endIdleTime must precede each new entry. recordGone writes nothing for an idle ledger, because that transaction would
// age too, and the horizon would never rest. So the next entry records that the idle time had none.
func endIdleTime(c *app.Context) {
	if !c.Horizon().IsZero() && isCovered(c) {
		c.WithoutConflicts(func() { raiseGone(c, onlyKey, c.Tx().ReadVersion().SeqNo) })
	}
}

// newestIn returns the transaction with the newest entry of a collection, or of all for "". It is 0 without an entry.
func newestIn(c *app.Context, collection string) synod.SeqNo {
	if collection == "" {
		return writtenAt(c.Tx(), recordsMap, onlyKey)
	}
	return writtenAt(c.Tx(), mapsOf(c).logs, []byte(collection))
}

// recordGone fills goneMap for a new horizon.
func (l *ledger) recordGone(horizon synod.SeqNo, transact func(app.Handler) error) error {
	var collections []string
	var lags bool
	err := transact(func(c *app.Context) error {
		collections = nil
		if isCovered(c) {
			return nil
		}
		present := c.Horizon().SeqNo
		collections, lags = []string{""}, storedGone(c, onlyKey) < present
		c.WithoutConflicts(func() {
			c.Tx().ForEach(mapsOf(c).logs, func(name, _ []byte) bool {
				if lags || newestIn(c, string(name)) > present {
					collections = append(collections, string(name))
				}
				return true
			})
		})
		return nil
	})
	if err != nil || len(collections) == 0 {
		return err
	}
	for batch := range slices.Chunk(collections, goneBatch) {
		err = transact(func(c *app.Context) error {
			for _, collection := range batch {
				raiseGone(c, listKey(collection, ""), l.lastUpTo(c, collection, horizon, lags))
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return transact(func(c *app.Context) error {
		raiseGone(c, onlyKey, horizon)
		return nil
	})
}

// lastUpTo returns the last entry of a collection up to a new horizon, or a later transaction if that entry is not known. It
// returns 0 if the collection's row is still right.
func (l *ledger) lastUpTo(c *app.Context, collection string, horizon synod.SeqNo, lags bool) (last synod.SeqNo) {
	c.WithoutConflicts(func() { last = newestIn(c, collection) }) // a new entry is above the horizon
	if last <= horizon {
		return last
	}
	found, err := l.index.FindLast(c, listKey(collection, ""), firstKept(c), horizon, 1)
	switch {
	case err != nil: // an erasure must not wait for the index
		return horizon
	case len(found) > 0:
		return found[0]
	case lags:
		return c.Horizon().SeqNo
	}
	return 0
}
