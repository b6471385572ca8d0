package sim

import (
	"fmt"
	"slices"

	"synod"
)

// readerEvery is the share of readers among the nodes that join later, in a service with readers.
const readerEvery = 3

// isReader reports whether the node with this name is a reader, or will be one.
func (w *world) isReader(name uint64) bool {
	voters, readers := uint64(w.cfg.Nodes), uint64(w.cfg.Readers) //nolint:gosec // small
	return readers > 0 && name > voters && (name <= voters+readers || name%readerEvery == 0)
}

// checkReaders sees that no reader asks for votes, leads, or is a voter for any node.
func (w *world) checkReaders(n *node) error {
	if r := n.Role(); w.isReader(n.name) && (r.Leading || r.Asking != 0) {
		return fmt.Errorf("reader %d leads or asks for votes: %+v", n.name, r)
	}
	c := n.Peers().Configuration
	if slices.ContainsFunc(c.GetVoters(), w.isReader) || slices.ContainsFunc(c.GetVotersOutgoing(), w.isReader) {
		return fmt.Errorf("node %d counts a reader as a voter: %s", n.name, c)
	}
	return nil
}

// readersHave reports whether all running, trusted readers have committed an entry, and know the leader.
func (w *world) readersHave(seqno synod.SeqNo) bool {
	l := w.leader()
	return l != nil && !slices.ContainsFunc(w.alive(), func(n *node) bool {
		return w.isReader(n.name) && l.trusts(n.name, l.store.Compacted().SeqNo) && (n.Committed().SeqNo < seqno || n.Role().Leader != l.name)
	})
}
