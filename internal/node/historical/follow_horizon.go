package historical

import (
	"cmp"
	"fmt"
	"slices"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/secrets"
)

// crossHorizon returns a scanner that begins after the horizon, in the place of one that needs the ledger below it. It
// first gives the followers what the store still has of that time.
func (h *History) crossHorizon(s *scanner, behind []*Follower) (*scanner, error) {
	if h.cfg.Hidden() {
		return s, fmt.Errorf("the rows from before the horizon: %w", secrets.ErrNoSecret)
	}
	tx := h.beginCommitted()
	defer tx.Release()
	horizon := h.horizonIn(tx)
	// A node that has joined gets its oldest file last. Until then the horizon can move, and the rows would be too few.
	_, err := h.entries(horizon+1, horizon+1)
	if err != nil {
		return s, err
	}
	for _, f := range behind {
		f.cross(tx, horizon, s.upTo)
	}
	return h.newScannerAfter(max(horizon, s.upTo)), nil
}

// cross brings the follower up to the horizon. scanned is how far the present scan has come.
func (f *Follower) cross(tx *kv.Tx, horizon, scanned synod.SeqNo) {
	f.mu.Lock()
	defer f.mu.Unlock()
	has := max(f.told, scanned)
	switch {
	case has >= horizon || f.ended || f.skipsGone:
	case has == 0:
		f.applyRows(tx, horizon)
	default:
		// The store does not say which rows were deleted meanwhile, so the follower would keep them for ever.
		f.ended = true
		f.upTo = has
		f.lost = fmt.Errorf("the members have let the transactions %d to %d go before this node has read them: restart the node", has+1, horizon)
	}
}

// applyRows passes on the rows that were last written up to the horizon, as the writes of their transactions. The caller
// holds mu.
func (f *Follower) applyRows(tx *kv.Tx, horizon synod.SeqNo) {
	var rows []savedRow
	tx.EachKey(f.mapName, func(key, value []byte, version synod.SeqNo) bool {
		if version <= horizon {
			rows = append(rows, savedRow{key, value, version})
		}
		return true
	})
	slices.SortStableFunc(rows, func(a, b savedRow) int { return cmp.Compare(a.version, b.version) })
	var writes []kv.Write
	for i, row := range rows {
		writes = append(writes, kv.Write{Key: row.key, Value: row.value})
		if i+1 == len(rows) || rows[i+1].version != row.version {
			f.apply(f.h.upTo(row.version), kv.MapWrites{Name: f.mapName, Writes: writes})
			writes = nil
		}
	}
}
