package consensus

import (
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
)

// outbox has the append that waits for one node. A message costs both nodes more than several
// entries, so appends that nothing waits for travel together. Raft tolerates the delay, because
// messages can always be slow or lost.
type outbox struct {
	held *pb.Message // nil if none waits
	due  time.Time   // when held must leave
	next time.Time   // from when entries leave at once again
}

// entriesGap is the shortest time between two appends of entries that are not urgent, in units of
// Config.Hold.
const entriesGap = 3

// hold sends an append, or delays it:
//
//   - An append without entries only reports a commit. It waits for Config.Hold, and the next
//     append to that node replaces it. If entries wait, it leaves with them.
//   - Urgent entries leave at once, and so do those that wait before them.
//   - Other entries leave at once, unless entries have left for that node within the last
//     entriesGap·Hold. Then they wait for the rest of that time, and later ones join them.
//   - While a request waits for the commit of unsigned entries, a signature follows soon. Entries
//     wait for it, for entriesGap·Hold at most. Otherwise the follower would still be syncing
//     them when the signature arrives.
//
// When the time of one append has come, release sends those for all nodes.
func (c *cadence) hold(m *pb.Message) {
	o := c.outboxes[m.GetTo()]
	if o == nil {
		o = &outbox{}
		c.outboxes[m.GetTo()] = o
	}
	now := c.cfg.Now()
	if len(o.held.GetEntries()) == 0 && c.waiters.unsigned.Load() > 0 {
		o.next = now.Add(entriesGap * c.cfg.Hold)
	}
	switch {
	case o.held == nil:
		o.due = now.Add(c.cfg.Hold)
	case len(o.held.GetEntries()) == 0: // m reports its commit too
	case continues(o.held, m) && !bulky(m.GetEntries()): // together they could exceed a link's limit
		o.held.Entries, o.held.Commit = append(slices.Clip(o.held.Entries), m.GetEntries()...), m.Commit
		m = o.held
	default:
		c.flush(o, now)
		o.due = now.Add(c.cfg.Hold)
	}
	o.held = m
	switch entries := m.GetEntries(); {
	case len(entries) == 0:
	case now.Before(o.next) && !c.urgent(entries):
		o.due = o.next
	default:
		c.flush(o, now)
	}
}

// urgent reports whether entries must be sent and synced without delay. They must if a signature
// covers one of them, if one changes the configuration, or if they are bulky.
func (c *cadence) urgent(entries []*pb.Entry) bool {
	return bulky(entries) || slices.ContainsFunc(entries, func(e *pb.Entry) bool {
		return synod.SeqNo(e.GetIndex()) <= c.lastSigned || e.GetType() != pb.EntryNormal
	})
}

// bulky reports whether entries are so many or so large that a larger batch would save little. A
// delay would only keep their memory in use, or slow down a node that catches up.
func bulky(entries []*pb.Entry) bool {
	const large = 16 << 10
	return len(entries) >= openAheadMin || slices.ContainsFunc(entries, func(e *pb.Entry) bool { return len(e.GetData()) >= large })
}

// continues reports whether an append begins where another one ends.
func continues(before, m *pb.Message) bool {
	return m.GetTerm() == before.GetTerm() && m.GetIndex() == before.GetIndex()+uint64(len(before.GetEntries()))
}

func (c *cadence) flush(o *outbox, now time.Time) {
	if len(o.held.GetEntries()) > 0 {
		o.next = now.Add(entriesGap * c.cfg.Hold)
	}
	c.send(o.held)
	o.held = nil
}

// release sends all delayed appends if one of them is due. It returns the time until the next check.
func (c *cadence) release(now time.Time) time.Duration {
	wait, late := never, false
	for _, o := range c.outboxes {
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
	for _, to := range slices.Sorted(maps.Keys(c.outboxes)) {
		if o := c.outboxes[to]; o.held != nil {
			c.flush(o, now)
		}
	}
	return never
}
