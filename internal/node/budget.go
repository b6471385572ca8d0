package node

import (
	"cmp"
	"context"
	"log/slog"

	"synod/internal/node/memory"
)

// budgetOf returns the node's memory budget, in which configured sizes replace their shares. They
// take nothing from the state: many files have CCF's default, which would leave a small node no room.
func budgetOf(opts Options) memory.Budget {
	ctx, log := context.Background(), opts.Logger
	b := opts.Memory
	if b.Total == 0 {
		var err error
		b, err = memory.Find()
		if err != nil {
			log.LogAttrs(ctx, slog.LevelWarn, "the memory budget may be wrong", slog.String("err", err.Error()))
		}
	}
	shares := b.Clients + b.Historical
	b.Clients = cmp.Or(opts.Config.ClientMemoryLimit, b.Clients)
	b.Historical = cmp.Or(opts.Config.HistoricalCacheSoftLimit, b.Historical)
	log.LogAttrs(ctx, slog.LevelInfo, "memory budget in bytes", slog.Int64("total", b.Total), slog.String("source", b.Source),
		slog.Int64("state", b.State), slog.Int64("clients", b.Clients), slog.Int64("historical", b.Historical),
		slog.Int64("uncommitted", b.Uncommitted), slog.Int64("scripts", b.Scripts))
	excess := b.Clients + b.Historical - shares
	if excess > b.Total-b.Soft() {
		log.LogAttrs(ctx, slog.LevelWarn, "client_memory_limit and historical_cache_soft_limit exceed their shares of the memory, "+
			"so a full node can be killed under load: remove these keys, or give the node more memory", slog.Int64("excess_bytes", excess))
	}
	return b
}
