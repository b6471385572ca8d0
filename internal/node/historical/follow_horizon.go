package historical

import (
	"fmt"
	"maps"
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
	tx := h.cfg.Store.BeginCompacted()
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
	case has >= horizon || f.ended:
	case has == 0:
		f.keys = map[string]struct{}{}
		f.applyRows(tx, 0, horizon)
	case f.keys != nil:
		f.applyRows(tx, has, horizon)
	default:
		// The store does not say which rows were deleted meanwhile, so the follower would keep them for ever.
		f.ended = true
		f.upTo = has
		f.lost = fmt.Errorf("the members have let the transactions %d to %d go before this node has read them: restart the node", has+1, horizon)
	}
}

// applyRows passes on the rows that were last written after a transaction and up to the horizon, as the writes of their
// transactions. The horizon's own transaction removes the rows that the store no longer has. The caller holds mu.
func (f *Follower) applyRows(tx *kv.Tx, after, horizon synod.SeqNo) {
	changes := map[synod.SeqNo]kv.MapWrites{}
	gone := maps.Clone(f.keys)
	tx.EachKey(f.mapName, func(key, value []byte, version synod.SeqNo) bool {
		delete(gone, string(key))
		if after < version && version <= horizon {
			changes[version] = kv.MapWrites{Writes: append(changes[version].Writes, kv.Write{Key: key, Value: value})}
		}
		return true
	})
	for key := range gone {
		w := changes[horizon]
		w.Removes = append(w.Removes, []byte(key))
		changes[horizon] = w
	}
	for _, version := range slices.Sorted(maps.Keys(changes)) {
		w := changes[version]
		w.Name = f.mapName
		f.give(f.h.upTo(version), w)
	}
}

// give passes on the writes of a past transaction. The caller holds mu.
func (f *Follower) give(id synod.TxID, w kv.MapWrites) {
	if f.keys != nil {
		for _, row := range w.Writes {
			f.keys[string(row.Key)] = struct{}{}
		}
		for _, key := range w.Removes {
			delete(f.keys, string(key))
		}
	}
	f.apply(id, w)
}

// noteKeys records the rows of a follower that has all committed writes. The caller holds mu.
func (f *Follower) noteKeys() {
	tx := f.h.cfg.Store.BeginCompacted()
	defer tx.Release()
	f.keys = map[string]struct{}{}
	tx.EachKey(f.mapName, func(key, _ []byte, _ synod.SeqNo) bool {
		f.keys[string(key)] = struct{}{}
		return true
	})
}
