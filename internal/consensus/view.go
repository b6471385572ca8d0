package consensus

import (
	"context"
	"log/slog"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

// Raft takes any later view from any message, and never returns. A former node can give one to a node
// that the host has cut off, which passes it on. But a snapshot has room for only 2^20 views, and an
// entry for 2^31. A proof of the ledger secret would not help: the misled node can get the next secret.
// A fixed limit would be used up at once. So the limit grows with the receiver's clock.

// viewsFree is the highest view that a node on hardware takes from a message at the start of 2026.
// Each hour adds one.
const viewsFree = 1 << 18

// viewLimit returns the highest view that a message may have.
func viewLimit(now time.Time) uint64 {
	hours := now.Sub(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)) / time.Hour
	return viewsFree + uint64(max(hours, 0))
}

// farView reports whether a message must be dropped for its view.
func (r *Replica) farView(m *pb.Message) bool {
	if !r.distrustsPeers() || m.GetTerm() <= viewsFree {
		return false
	}
	limit := viewLimit(r.cfg.Now())
	if m.GetTerm() <= limit {
		return false
	}
	if limit != r.saidLimit {
		r.saidLimit = limit
		r.cfg.Logger.LogAttrs(context.Background(), levelFail, "a node sends a view above the limit; replace that node, and check this node's clock",
			slog.Uint64("node", m.GetFrom()), slog.Uint64("view", m.GetTerm()), slog.Uint64("limit", limit))
	}
	return true
}
