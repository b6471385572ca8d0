package consensus

import (
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

// outbox has the append that waits for one node. A message costs both nodes more than several
// entries, so appends that nothing waits for travel together. Raft tolerates the delay, because
// messages can always be slow or lost.
type outbox struct {
	held *pb.Message // nil if none waits
	due  time.Time   // when held must leave
	next time.Time   // from when entries leave at once again
}

func (r *Replica) send(m *pb.Message) {
	switch {
	case !r.feeds(m):
	case m.GetType() == pb.MsgApp && r.cfg.Hold > 0:
		r.hold(m)
	default:
		r.sendNow(m)
	}
}

// entriesGap is the shortest time between two appends of entries that are not urgent, in units of
// Config.Hold.
const entriesGap = 3

// hold sends an append, or delays it. A message that only reports a commit waits for Config.Hold,
// or leaves with entries that wait.
// Entries that are not urgent wait if others have just left, or if a request waits for their signature.
func (r *Replica) hold(m *pb.Message) {
	o := r.outboxes[m.GetTo()]
	if o == nil {
		o = &outbox{}
		r.outboxes[m.GetTo()] = o
	}
	now := r.cfg.Now()
	if len(o.held.GetEntries()) == 0 && r.waiters.unsigned.Load() > 0 {
		// A signature follows soon. It would have to wait while the disk stores these entries.
		o.next = now.Add(entriesGap * r.cfg.Hold)
	}
	switch {
	case o.held == nil:
		o.due = now.Add(r.cfg.Hold)
	case len(o.held.GetEntries()) == 0: // m reports its commit too
	case continues(o.held, m) && !bulky(m.GetEntries()): // together they could exceed a link's limit
		o.held.Entries, o.held.Commit = append(slices.Clip(o.held.Entries), m.GetEntries()...), m.Commit
		m = o.held
	default:
		r.flush(o, now)
		o.due = now.Add(r.cfg.Hold)
	}
	o.held = m
	switch entries := m.GetEntries(); {
	case len(entries) == 0:
	case now.Before(o.next) && !r.urgent(entries):
		o.due = o.next
	default:
		r.flush(o, now)
	}
}

// continues reports whether an append begins where another one ends.
func continues(before, m *pb.Message) bool {
	return m.GetTerm() == before.GetTerm() && m.GetIndex() == before.GetIndex()+uint64(len(before.GetEntries()))
}

func (r *Replica) flush(o *outbox, now time.Time) {
	if len(o.held.GetEntries()) > 0 {
		o.next = now.Add(entriesGap * r.cfg.Hold)
	}
	r.sendNow(o.held)
	o.held = nil
}

// release sends the delayed messages whose time has come, and returns the time until the next check.
func (r *Replica) release(now time.Time) time.Duration {
	wait, late := never, false
	for _, o := range r.outboxes {
		switch left := o.due.Sub(now); {
		case o.held == nil:
		case left > 0:
			wait = min(wait, left)
		default:
			late = true
		}
	}
	if !late {
		return wait
	}
	// All leave together, and in a fixed order, so that a simulation repeats.
	for _, to := range slices.Sorted(maps.Keys(r.outboxes)) {
		if o := r.outboxes[to]; o.held != nil {
			r.flush(o, now)
		}
	}
	return never
}
