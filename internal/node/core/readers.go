package core

import (
	"errors"
	"slices"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A read replica is a node that follows the ledger and serves clients, but never votes. It says so in
// its first request to join, and the primary records it in tables.NodeReaders together with the
// node's row. Nothing changes this record while the node's row exists.

// ApplyReaders handles a committed change of the table of read replicas.
func (r *Roster) ApplyReaders(w kv.MapWrites) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, row := range w.Writes {
		r.readers[synod.NodeID(row.Key)] = true
	}
	for _, key := range w.Removes {
		delete(r.readers, synod.NodeID(key))
	}
	r.updateWanted()
}

// IsReader reports whether a node is a read replica.
func (r *Roster) IsReader(id synod.NodeID) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.readers[id]
}

// NamesReader reports whether a raft name is that of a read replica.
func (r *Roster) NamesReader(name uint64) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.readers[r.names[name]]
}

// TrustedVoters returns the trusted nodes that are not read replicas, sorted by ID.
func (r *Roster) TrustedVoters() []synod.NodeID { return slices.DeleteFunc(r.Trusted(), r.IsReader) }

var errLastVoter = errors.New("no trusted node that votes would remain, and the service would end: " +
	"start another node that is not a read replica, and trust it (transition_node_to_trusted) before or in this proposal")

// keepsAVoter refuses changes of the table of nodes that remove the last trusted voter. Read replicas
// do not count, because they cannot vote or lead.
func keepsAVoter(store *kv.Store, changes *kv.MapWrites) error {
	tx := store.Begin()
	defer tx.Release()
	votes := func(id []byte) bool {
		info, _ := Readable[tables.NodeInfo](tx, tables.Nodes, string(id))
		return info.Status == tables.NodeTrusted && !tx.Has(tables.NodeReaders, id)
	}
	touched := slices.ContainsFunc(changes.Removes, votes) || slices.ContainsFunc(changes.Writes, func(w kv.Write) bool { return votes(w.Key) })
	if !touched {
		return nil
	}
	tx.Apply(&kv.WriteSet{Maps: []kv.MapWrites{*changes}})
	remains := false
	tx.ForEach(tables.Nodes, func(id, _ []byte) bool {
		remains = votes(id)
		return !remains
	})
	if !remains {
		return errLastVoter
	}
	return nil
}
