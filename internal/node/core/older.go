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

// NoteUnreported takes a node for one of release 0.6.0, unless it has reported.
func (r *Roster) NoteUnreported(id synod.NodeID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, known := r.nodes[id]
	_, hasReported := r.older[id]
	if known && !hasReported {
		r.older[id] = true
	}
}

// Older returns the trusted nodes that are known to run release 0.6.0. One that has always been silent is not among them.
func (r *Roster) Older() []synod.NodeID {
	trusted := r.Trusted()
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.DeleteFunc(trusted, func(id synod.NodeID) bool { return !r.older[id] })
}
