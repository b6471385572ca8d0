package retention

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"time"

	"synod"
	"synod/internal/consensus"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Pruning cannot be undone, and a host's wall clock can jump by years. So a period must also have passed in the
// service's running time, which the primary counts by its monotonic clock. Downtime then only delays the pruning.

const (
	// stepsInPeriod is how many ticks and marks a short period has. Transactions go at most a few steps late.
	stepsInPeriod = 16
	tickMax       = 3600      // seconds
	markMax       = 24 * 3600 // seconds; each mark can cause a move, and each move a snapshot
)

func tickOf(period int64) int64 { return min(max(period/stepsInPeriod, 1), tickMax) }
func markOf(period int64) int64 { return min(max(period/stepsInPeriod, 1), markMax) }

// Clock writes the running time and the marks. Followers watch the time too, so that an election does not begin a new tick.
type Clock struct {
	ClockDeps
	seenAt synod.SeqNo // version of the running time
	since  time.Time   // when this node first saw that version
}

// ClockDeps has what the Clock uses of its node. All fields are required.
type ClockDeps struct {
	Log      core.Logger
	Store    *kv.Store
	Replica  *consensus.Replica
	Transact core.Transact
}

func (c *Clock) step(ctx context.Context, now rows) {
	period := now.policy.PeriodSeconds
	if period <= 0 {
		c.since = time.Time{}
		return
	}
	if c.since.IsZero() || now.runningAt != c.seenAt {
		c.seenAt, c.since = now.runningAt, time.Now()
	}
	// A node that was frozen, or had no primary, adds no more than one late tick.
	ran := min(int64(time.Since(c.since)/time.Second), 2*tickOf(period))
	first := now.runningAt < now.policyAt // the period begins with the vote
	if !c.Replica.Role().Leading || ran < tickOf(period) && !first {
		return
	}
	committed := c.Store.Compacted().SeqNo
	err := c.Transact(func(tx *kv.Tx) error {
		tip := readRows(tx)
		if tip.runningAt != now.runningAt {
			return nil // the last tick is not committed yet
		}
		return tick(tx, period, committed, tables.TimeMark{Time: time.Now().Unix(), Running: now.running + ran})
	})
	if !core.NotLeading(err) {
		c.Log.WarnIfFailed(ctx, "failed to record the running time for retention", err)
	}
}

// tick writes the running time, and a mark for a committed transaction if one is due. Of the marks whose period has
// passed, only the newest is still needed.
func tick(tx *kv.Tx, period int64, committed synod.SeqNo, now tables.TimeMark) error {
	passed := passedMarks(tx, period, now)
	for _, seqno := range passed[:max(len(passed)-1, 0)] {
		tx.Delete(tables.RetentionClock, tables.SeqNoKey(seqno))
	}
	due := true
	tx.RangeReverse(tables.RetentionClock, tables.SeqNoKey(0), tables.SeqNoKey(math.MaxUint64), func(key, value []byte) bool {
		_, last, ok := parseMark(key, value)
		due = !ok || now.Running-last.Running >= markOf(period)
		return false
	})
	var err error
	if due {
		err = tables.PutJSON(tx, tables.RetentionClock, tables.SeqNoKey(committed), now)
	}
	return errors.Join(err, tables.PutJSON(tx, tables.RetentionClock, tables.UnitKey(), tables.RunningTime{Seconds: now.Running}))
}

// passedMarks returns the marks up to the newest whose period has passed on both clocks, in order. That includes
// earlier marks that a wrong wall clock has dated in the future.
func passedMarks(tx *kv.Tx, period int64, now tables.TimeMark) []synod.SeqNo {
	var marks []synod.SeqNo
	passed := 0
	tx.Range(tables.RetentionClock, tables.SeqNoKey(0), tables.SeqNoKey(math.MaxUint64), func(key, value []byte) bool {
		seqno, mark, ok := parseMark(key, value)
		if !ok || now.Running-mark.Running < period {
			return false
		}
		marks = append(marks, seqno)
		if now.Time-mark.Time > period { // both times are rounded down, so an equal difference may be too short
			passed = len(marks)
		}
		return true
	})
	return marks[:passed]
}

func parseMark(key, value []byte) (seqno synod.SeqNo, mark tables.TimeMark, ok bool) {
	seqno, ok = tables.ParseSeqNoKey(key)
	err := json.Unmarshal(value, &mark)
	return seqno, mark, ok && err == nil
}
