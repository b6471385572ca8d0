package core

import (
	"slices"

	"synod"
)

// NoteOlder records whether another node's last report is that of release 0.6.0.
func (r *Roster) NoteOlder(id synod.NodeID, isOlder bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, known := r.nodes[id]
	if known {
		r.older[id] = isOlder
	}
}

// Older returns the trusted nodes that are known to run release 0.6.0. A node that has not reported is not among them.
func (r *Roster) Older() []synod.NodeID {
	trusted := r.Trusted()
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.DeleteFunc(trusted, func(id synod.NodeID) bool { return !r.older[id] })
}
