package historical

import (
	"errors"
	"slices"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// Up to the horizon, the service keeps only the transactions that write its own public maps. What an application may
// read follows from the committed store, and never from the files: a host can put whole ones back.

// horizonRow is a decoded row of the horizon. It never changes.
type horizonRow struct {
	raw   string
	seqno synod.SeqNo
}

// Horizon returns the committed horizon, or zero.
func (h *History) Horizon() synod.TxID {
	seqno := h.horizon()
	if seqno == 0 {
		return synod.TxID{}
	}
	return h.upTo(seqno)
}

// horizon returns the committed horizon, or 0. When it has moved, it first drops what was read before. The caller does
// not hold mu.
func (h *History) horizon() synod.SeqNo {
	tx := h.cfg.Store.BeginCompacted()
	defer tx.Release()
	return h.horizonIn(tx)
}

func (h *History) horizonIn(tx *kv.Tx) synod.SeqNo {
	raw, _, _ := tx.Peek(tables.Horizon, tables.UnitKey())
	known := h.lastHorizon.Load()
	switch {
	case known == nil && len(raw) == 0:
		return 0
	case known != nil && known.raw == string(raw):
		return known.seqno
	}
	// Only nodes write the row. With one that cannot be read, no node prunes either.
	row, _, _ := tables.GetJSON[tables.HorizonRecord](tx, tables.Horizon, tables.UnitKey())
	h.mu.Lock()
	defer h.mu.Unlock()
	h.dropAll()
	h.lastHorizon.Store(&horizonRow{string(raw), row.SeqNo})
	return row.SeqNo
}

// gone returns the error for a transaction of an application up to the horizon.
func (h *History) gone(horizon synod.SeqNo) *synod.Error { return app.HistoryGone(h.upTo(horizon)) }

// refuseFeed returns an error if a feed of these maps cannot continue with a transaction. Only feeds of the service's own
// maps cross the horizon.
func (h *History) refuseFeed(maps []string, next synod.SeqNo) error {
	if !slices.ContainsFunc(maps, func(name string) bool { return !tables.IsKept(name) }) {
		return nil
	}
	horizon := h.horizon()
	if next > horizon {
		return nil
	}
	return h.gone(horizon)
}

// readable is entries for a reader who names transactions. It fails if one of them is gone.
func (h *History) readable(from, to synod.SeqNo) (_ []*ledger.Entry, horizon synod.SeqNo, _ error) {
	entries, err := h.entries(from, to)
	horizon = h.horizon() // read it last, because a file is pruned after the move
	if from <= horizon && isPruned(err) {
		return nil, 0, h.gone(horizon)
	}
	if slices.ContainsFunc(entries, func(e *ledger.Entry) bool { return e.TxID.SeqNo <= horizon && !e.Kept() }) {
		return nil, 0, h.gone(horizon)
	}
	return entries, horizon, err
}

func isPruned(err error) bool { return errors.As(err, new(*ledger.PrunedError)) }

// onlyKept removes the writes that nobody may read below the horizon. A vote can write to an application's maps too.
func onlyKept(maps []kv.MapWrites) []kv.MapWrites {
	return slices.DeleteFunc(maps, func(m kv.MapWrites) bool { return !tables.IsKept(m.Name) })
}
