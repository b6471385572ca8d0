package keeper

import (
	"time"

	"synod/internal/consortium/delegation"
	"synod/internal/member/monitor"
)

// clockSlack is how far a clock may be set back over a restart.
const clockSlack = time.Minute

// clock measures an outage. Its times have a monotonic reading if this process has taken them, so that setting
// the machine's clock neither shortens the wait nor makes a proof younger.
type clock struct {
	proven  time.Time // the last complete poll
	lost    time.Time // since when no node has shown a quorum; zero while one does
	ownWait bool      // see Keeper.RestartWait
}

// RestartWait makes the keeper ignore the stored start of an outage, because a boot with a clock that is ahead would
// skip the wait. Call it before the first round, unless the process is too short-lived to wait by itself.
func (k *Keeper) RestartWait() { k.clock.ownWait = true }

// note takes the result of a poll. A service can have a quorum although the poll has failed.
func (c *clock) note(now time.Time, poll monitor.Outcome, quorum bool) {
	if c.proven.IsZero() { // the keeper has just started, perhaps in the middle of an outage
		c.proven = poll.Proven
		if !c.ownWait {
			c.lost = now.Add(-now.Sub(poll.Failing))
		}
	}
	switch {
	case poll.Failure == nil:
		c.proven = now
		c.lost = time.Time{}
	case quorum:
		c.lost = time.Time{}
	case c.lost.IsZero() || now.Before(c.lost):
		c.lost = now
	}
}

func (c *clock) hasWaited(now time.Time, wait time.Duration) bool {
	return !c.lost.IsZero() && now.Sub(c.lost) >= wait
}

// checkAge limits what a host can drop after it has cut the keeper off.
func (c *clock) checkAge(now time.Time, limit time.Duration) error {
	// The monotonic clock stands still while the machine sleeps, so the longer of both counts.
	age := max(now.Sub(c.proven), now.Round(0).Sub(c.proven))
	at := c.proven.UTC().Format(time.RFC3339)
	switch {
	case age < -clockSlack:
		return refuse(delegation.RemedyApprove, "the keeper last verified the service at %s, but its clock now shows an earlier time, so the length of the outage is unknown", at)
	case age > limit:
		return refuse(delegation.RemedyApprove, "the keeper last verified the service at %s, more than %s ago (--max-proof-age)", at, limit)
	}
	return nil
}
