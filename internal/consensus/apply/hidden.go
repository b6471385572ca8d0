package apply

import (
	"synod"
	"synod/internal/store/kv"
)

// After sets the first entry of this service, if it recovers earlier services. Entries
// before origin are installed unchanged. Only after Hide may the secret of their private part
// be unknown. Call After before the machine is used.
func (m *Machine) After(origin synod.SeqNo) { m.origin = origin }

// Hide limits the store to public maps until Reveal. A recovery needs this, because the
// ledger secrets are not known yet. Until then no snapshot is due. Call Hide before the
// machine is used.
func (m *Machine) Hide() { m.hidden, m.snapshots.off = true, true }

// Reveal adds the private maps to the store and ends Hide. base must have their state after
// the newest committed entry; at is the entry of base. If it is an older one, Reveal
// returns false and changes nothing.
func (m *Machine) Reveal(base *kv.Base, at synod.SeqNo) bool {
	committed := m.store.Compacted()
	if committed.SeqNo != at {
		return false
	}
	later := m.latest
	m.hidden, m.latest, m.snapshots.off = false, nil, false
	private := false
	for _, p := range later {
		private = private || p.ws.HasPrivate()
	}
	if !private {
		m.store.Adopt(base)
		return true
	}
	// Entries that are not committed write to these maps, so they are installed again.
	m.store.Rollback(committed)
	m.store.Adopt(base)
	for _, p := range later {
		m.Install(p.id, p.ws)
	}
	return true
}

// forgetPlaced drops the write sets of committed entries.
func (m *Machine) forgetPlaced(seqno synod.SeqNo) {
	n := 0
	for n < len(m.latest) && m.latest[n].id.SeqNo <= seqno {
		n++
	}
	m.latest = append(m.latest[:0], m.latest[n:]...)
}
