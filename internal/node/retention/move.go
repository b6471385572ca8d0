package retention

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"synod"
	"synod/internal/consensus"
	"synod/internal/node/core"
	"synod/internal/node/historical"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// Mover moves the horizon while this node is the primary.
type Mover struct {
	MoverDeps
	retry
	waits   reason
	counter counter
}

// MoverDeps has what the Mover uses of its node. All fields are required.
type MoverDeps struct {
	Log      core.Logger
	Store    *kv.Store
	Ledger   *ledger.Log
	History  *historical.History
	Replica  *consensus.Replica
	Transact core.Transact
	Roster   *core.Roster

	// Forget orders transactions that remove from the state what other parts have derived from transactions up to a seqno.
	Forget func(context.Context, synod.SeqNo) error
}

// errOvertaken is the error for a move whose reason has gone while it was prepared.
var errOvertaken = errors.New("the policy or the primary has changed while the horizon was about to move")

func (m *Mover) step(ctx context.Context, now rows) {
	role := m.Replica.Role()
	target := max(now.cut(), m.aged(now))
	switch {
	case !role.Leading || target <= now.horizon.SeqNo:
		m.note(ctx, m.Log, &m.waits, nil)
	case m.due():
		m.note(ctx, m.Log, &m.waits, m.move(ctx, now, role.View, target))
	}
}

// aged returns up to where the period lets transactions go, or 0.
func (m *Mover) aged(now rows) synod.SeqNo {
	if now.policy.PeriodSeconds <= 0 {
		return 0
	}
	tx := m.Store.BeginCompacted()
	defer tx.Release()
	passed := passedMarks(tx, now.policy.PeriodSeconds, tables.TimeMark{Time: time.Now().Unix(), Running: now.running})
	if len(passed) == 0 {
		return 0
	}
	return passed[len(passed)-1]
}

// move records a new horizon. Each move costs a snapshot, and its own transactions age too. So unless members have
// named the target, an idle service does not move: there must be a transaction that goes.
func (m *Mover) move(ctx context.Context, now rows, view synod.View, target synod.SeqNo) error {
	kept, err := m.count(ctx, target)
	if err != nil {
		return fmt.Errorf("the primary cannot count the transactions that stay, up to %d: %w", target, err)
	}
	allStay := kept-now.horizon.Kept == uint64(target-now.horizon.SeqNo)
	if allStay && now.cut() <= now.horizon.SeqNo {
		return nil
	}
	if err := checkFollowers(m.Replica, m.Roster, target); err != nil {
		return err
	}
	signed, err := m.History.SignatureTime(ctx, target)
	if err != nil {
		return fmt.Errorf("the primary cannot read the time of transaction %d: %w", target, err)
	}
	if err := m.Forget(ctx, target); err != nil {
		return fmt.Errorf("the state still has data from transactions up to %d: %w", target, err)
	}
	record := tables.HorizonRecord{SeqNo: target, Time: signed, Kept: kept}
	return m.Transact(func(tx *kv.Tx) error { return m.record(ctx, tx, now, view, record) })
}

// record writes a horizon, and makes a snapshot due. Its reads make the transaction conflict with a vote that comes in between.
func (m *Mover) record(ctx context.Context, tx *kv.Tx, was rows, view synod.View, record tables.HorizonRecord) error {
	tip := readRows(tx)
	if tip.horizon.at != was.horizon.at {
		return nil // the last move is not committed yet
	}
	// After an election, the transactions of Forget may have been rolled back.
	if tip.policyAt != was.policyAt || m.Replica.Role().View != view {
		return errOvertaken
	}
	m.Log.Info(ctx, "Moving the horizon", slog.Uint64("seqno", uint64(record.SeqNo)))
	tx.SetFlag(kv.FlagSnapshot)
	return errors.Join(m.counter.put(tx), putCount(tx, count{record.SeqNo, record.Kept}), tables.PutJSON(tx, tables.Horizon, tables.UnitKey(), record))
}

// checkFollowers holds back the primary for a node that is reading transactions up to a seqno. On hardware, a node that
// finds them gone has to be replaced. Nobody waits for a node that is away.
func checkFollowers(replica *consensus.Replica, roster *core.Roster, upTo synod.SeqNo) error {
	for name, peer := range replica.Peers().Peers {
		if peer.Active && peer.Match < upTo {
			id, _ := roster.ByRaftID(name)
			return fmt.Errorf("node %s does not have the transactions up to %d yet: wait for it, or remove it", id, upTo)
		}
	}
	return nil
}
