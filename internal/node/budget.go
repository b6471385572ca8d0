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
	b.HistoricalMax = cmp.Or(opts.Config.HistoricalCacheSoftLimit, b.HistoricalMax)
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

// spareMemory returns what a part may use beyond its share at the moment.
func (n *Node) spareMemory() int64 {
	if n.store == nil { // the constitution of a new service is checked first
		return n.memory.Spare(0)
	}
	size := n.store.Size()
	return n.memory.Spare(size.State + size.Old)
}

// spareForHistory returns what earlier states may use beyond their share at the moment.
func (n *Node) spareForHistory() int64 {
	return min(n.spareMemory(), n.memory.HistoricalMax-n.memory.Historical)
}
