package host

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/node/indexing"
	"synod/internal/store/kv"
)

// startIndex makes an index, which follows the commits and records segments until Close. For horizon, see
// indexing.Config. The caller holds mu.
func (h *Host) startIndex(def indexing.Definition, memory int64, horizon func() synod.SeqNo) *indexing.Index {
	ix := indexing.New(def, indexing.Config{
		Ledger: h.Past, Store: h.Store, Committed: h.Replica.Committed, Memory: int(memory), LeafLength: h.LeafLength,
		Logger:    cmp.Or(h.Logger, slog.New(slog.DiscardHandler)),
		MayRecord: func() bool { return h.MayRecord != nil && h.MayRecord() && h.Replica.Role().Leading },
		Submit:    func(tx *kv.Tx) (synod.TxID, error) { return h.Replica.Submit(apply.Prepare(tx, [32]byte{})) },
		Await:     h.await,
		Horizon:   horizon,
	})
	ctx, cancel := context.WithCancel(context.Background())
	h.stops = append(h.stops, cancel)
	// Goroutine: one for each index. Close ends it, and waits.
	h.running.Go(func() { ix.Run(ctx) })
	return ix
}

func (h *Host) await(ctx context.Context, id synod.TxID) error {
	status, _, err := h.Replica.WaitCommitted(ctx, id, false)
	if err == nil && status != synod.TxCommitted {
		return fmt.Errorf("transaction %s was undone", id)
	}
	return err
}
