package consensus

import (
	"time"

	"synod"
)

// A replica at rest does not wake up for each tick. It sleeps through ticks in which raft would do
// nothing, and catches up before its next input. So raft counts the same ticks, and heartbeats and
// elections come at the same times.

// The longest sleeps, in heartbeat intervals.
const (
	// followerSleep lets the next heartbeat come first.
	followerSleep = 2
	// loneSleep is that of a leader without peers.
	loneSleep = 5
)

// clock counts the ticks of Run. It belongs to the replica's goroutine.
type clock struct {
	ticked time.Time // when the newest tick was due
	// slept is the longest sleep that was planned since then, in ticks. Further ticks are dropped, as by
	// a time.Ticker: a node that has not run could hear nobody, and must not begin an election for that.
	slept int

	// The replica's state after the newest tick.
	role     Role
	inRole   int // ticks since it has had this role; a leader's heartbeats are at multiples of their interval
	last     synod.SeqNo
	settled  bool
	sweeping bool // the store has more old values to free
}

// raftTicks returns raft's shortest election timeout and its heartbeat interval, in ticks.
func (c *Config) raftTicks() (election, heartbeat int) {
	election = max(int(c.ElectionTimeout/2/c.Tick), 2)
	return election, min(max(int(c.MessageTimeout/c.Tick), 1), election-1)
}

// catchUp gives the replica the ticks that are due.
func (r *Replica) catchUp(now time.Time) {
	c := &r.clock
	due := now.Sub(c.ticked) / r.cfg.Tick
	if due == 0 {
		return
	}
	ticks := min(int(due), c.slept)
	c.ticked, c.slept = c.ticked.Add(due*r.cfg.Tick), 1
	if c.role != r.Role() {
		c.role, c.inRole = r.Role(), 0
	}
	c.inRole += ticks
	r.tick(ticks)
	r.ready()
	c.last, c.settled = r.last, r.isSettled()
}

// isSettled reports whether all nodes that this one watches respond, and have the whole log.
func (r *Replica) isSettled() bool {
	if !r.leading {
		leader := r.Role().Leader
		return leader != 0 && r.available(leader)
	}
	for id, p := range r.progress() {
		if p.Match < uint64(r.last) || !r.available(id) || !p.RecentActive && id != r.cfg.ID {
			return false
		}
	}
	return true
}

// planTick returns the time for the next call of catchUp, unless input comes first.
func (r *Replica) planTick() time.Time {
	c, ticks := &r.clock, r.ticksToSleep()
	c.slept = max(c.slept, ticks)
	return c.ticked.Add(time.Duration(ticks) * r.cfg.Tick)
}

func (r *Replica) ticksToSleep() int {
	c := &r.clock
	unchanged := c.last == r.last && c.role == r.Role()
	busy := r.applied.SeqNo < r.last || r.onDisk > 0 || len(r.waitingReads) > 0 || c.sweeping
	election, heartbeat := r.cfg.raftTicks()
	switch {
	case !c.settled || !unchanged || busy:
		return 1
	case election < (heardLately+followerSleep)*heartbeat:
		return 1 // a follower could sleep through its election timeout
	case !r.leading:
		return followerSleep * heartbeat
	case len(r.storing) == 1:
		return loneSleep * heartbeat
	}
	return heartbeat - c.inRole%heartbeat
}
