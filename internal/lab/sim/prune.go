package sim

import (
	"context"
	"errors"
	"fmt"

	"synod"
	"synod/internal/store/ledger"
)

// pruneEvery is the number of steps between two prunings.
const pruneEvery = 23

// prunes reports whether the members of this service have voted for retention.
func (w *world) prunes() bool { return w.cfg.Seed%7 == 6 }

// snapshotDistance returns the number of entries between two snapshots. A seed has only some fifty, and each pruning needs one.
func (w *world) snapshotDistance() uint64 {
	if w.prunes() {
		return 6
	}
	return snapshotEvery
}

// horizon returns up to where nodes may prune.
func (w *world) horizon() synod.SeqNo {
	if w.base == nil {
		return 0
	}
	return w.base.After.SeqNo
}

// prune moves the horizon up to the leader's snapshot. Each node that has come so far gets it, and drops the entries before it.
// A real node first waits for the active followers, but one can come back just after that.
func (w *world) prune() error {
	if l := w.leader(); l != nil && l.image != nil && l.image.After.SeqNo > w.horizon() {
		w.base = l.image
	}
	for _, n := range w.awake() {
		if w.base == nil || n.stuck || n.checked < w.horizon() {
			continue
		}
		if n.image == nil || n.image.After.SeqNo < w.horizon() {
			n.image = w.base
		}
		before := n.log.PrunedTo()
		if err := n.log.Prune(context.Background(), w.horizon()); err != nil {
			return fmt.Errorf("node %d: %w", n.name, err)
		}
		if now := n.log.PrunedTo(); now > before {
			w.cfg.Trace("%d has pruned up to %d", n.name, now)
			w.result.Prunings++
		}
	}
	return nil
}

// isGone reports whether a read has failed because retention has let its entry go.
func (w *world) isGone(seqno synod.SeqNo, err error) bool {
	_, pruned := errors.AsType[*ledger.PrunedError](err)
	return pruned && seqno <= w.horizon() && !w.log.signed[seqno]
}
