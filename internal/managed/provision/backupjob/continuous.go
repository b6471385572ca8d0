package backupjob

import (
	"cmp"
	"context"
	"errors"
	"time"

	"synod"
	"synod/internal/base/backoff"
	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/member"
	"synod/internal/store/tables"
)

// A continuous backup copies the complete ledger files, and the committed end of the open one in pieces. That adds
// nothing to the ledger.
//
// Nodes of early releases cannot send such a piece. Then the server makes the network end its file whenever a committed
// entry is missing in the backup. That request and its signature are the file's last entries. The backup then has
// everything, and an idle network gets no further request.

const (
	// continuousPromise is the age at which a committed write must be in the continuous backup.
	continuousPromise = time.Minute
	// continuousEvery is the least time between two pieces, or two ends of a ledger file. The rest of continuousPromise is for the copy.
	continuousEvery = 45 * time.Second
	// continuousIdleEvery is the time between two rounds while the network's status shows nothing new.
	continuousIdleEvery = 10 * time.Second
	// continuousSnapshotWait is how long a round waits for a new snapshot. A later round copies a slower one.
	continuousSnapshotWait = 3 * time.Second
	// refusalEntries is what a refused request adds to the ledger: a proposal, its withdrawal, and their signatures.
	refusalEntries = 4
)

// continuousState is what this process knows of a network's continuous backup.
type continuousState struct {
	service  string // the continuousName of the service to which completeAt and rotation apply
	record   model.BackupRecord
	recorded string // the store and the name that recordContinuous has saved
	// erased and createdAt are those of its manifest.
	erased    uint64
	createdAt time.Time
	failure   string    // why the last round failed
	roundAt   time.Time // when the last successful round began
	// completeAt is the last time of which it is known that the backup has all that the open service had committed.
	completeAt time.Time
	pieceAt    time.Time // when the backup has last got a piece

	rotation rotation
	retained retained
	chain    chain
}

// rotation is the last request to end the ledger file.
type rotation struct {
	at       time.Time
	pause    time.Duration // before the next one
	through  uint64        // the entry that the file has reached
	snapshot bool          // it has also asked for a snapshot
	failure  string
	// refusedThrough is the last entry that a refusal by the constitution has added. Only a later one, which may be a
	// new constitution, is a reason to ask again.
	refusedThrough uint64
}

// continuousIsComplete reports whether the continuous backup with a name keeps continuousPromise.
func (r *Runner) continuousIsComplete(continuous continuousState, name string) bool {
	return continuous.record.Share == name && r.within(continuous.completeAt, continuousPromise)
}

// continuousDue reports whether the next round of a continuous backup is due.
func (r *Runner) continuousDue(n model.Network) bool {
	continuous := r.backupState(n.ID).continuous
	idle := n.Status.CommittedSeqno == continuous.record.Seqno && r.within(continuous.roundAt, continuousIdleEvery)
	pausing := n.Desired.RunningState == model.RunningPaused && n.Status.RunningState != model.RunningPaused // see BeforePause
	return n.Desired.Backup.Continuous && (!idle || pausing)
}

// copyContinuous runs one round of a network's continuous backup, and records how it has ended.
func (r *Runner) copyContinuous(ctx context.Context, n model.Network) {
	guarded, cancel := progress.Watch(ctx, StalledAfter)
	defer cancel()
	began := r.o.Now()
	err := r.appendContinuous(guarded, n)
	if refused, ok := errors.AsType[*model.Error](err); ok && refused.Code == model.CodeNoNodeRuns && n.Desired.RunningState == model.RunningPaused {
		err = nil // the backup continues when the network is resumed
	}
	switch {
	case ctx.Err() != nil:
	case err == nil, errors.Is(err, backup.ErrNothing):
		r.changeState(n.ID, func(s *backupState) { s.continuous.failure, s.continuous.roundAt = "", began })
	default:
		err = cmp.Or(context.Cause(guarded), err)
		r.o.Log.WarnContext(ctx, "continuous backup failed; retrying", "network", n.ID.Name, "err", err.Error())
		r.changeState(n.ID, func(s *backupState) { s.continuous.failure, s.continuous.chain = err.Error(), chain{} })
	}
}

// appendContinuous copies the complete ledger files, and a piece if one is due. If committed entries are still missing, it has the network end its
// file, and copies that too. In this order, a store that fails causes no new entries.
func (r *Runner) appendContinuous(ctx context.Context, n model.Network) error {
	st, err := r.storeOf(n.ID, n.Desired.Backup.Target)
	if err != nil {
		return err
	}
	name, err := r.continuousChain(ctx, n, st)
	if err != nil {
		return err
	}
	commit := r.sourceOf(n).readCommit(ctx)
	due := r.pieceDue(n)
	m, err := r.extendContinuous(ctx, n, st, name, commit)
	if err != nil && !errors.Is(err, backup.ErrNothing) {
		return err
	}
	if due && (m == nil || uint64(m.Last) < commit.seqno) && r.mayRotate(n, commit) {
		commit = r.rotateContinuous(ctx, n, commit, m == nil || m.SnapshotDue())
		m, err = r.extendContinuous(ctx, n, st, name, commit)
	}
	if err != nil {
		return err
	}
	return r.pruneAndLock(ctx, n.ID, st, m)
}

// pieceDue reports whether the continuous backup may get the end of the open ledger file again.
func (r *Runner) pieceDue(n model.Network) bool {
	continuous := r.backupState(n.ID).continuous
	// A new backup, or that of a service that has just opened, protects nothing until it is complete once.
	first := continuous.completeAt.IsZero() && isOpen(n)
	return !isRecovering(n) && (first || !r.within(continuous.pieceAt, continuousEvery))
}

// extendContinuous copies the new files, and records whether the backup now reaches a commit.
func (r *Runner) extendContinuous(ctx context.Context, n model.Network, st backupstore.Store, name string, commit commitPoint) (*backup.Manifest, error) {
	src, err := r.Files(ctx, n)
	if err != nil {
		return nil, err
	}
	about := r.describeBackup(n)
	about.Continuous, about.Recovering = true, isRecovering(n)
	about.Opening = n.Status.ServiceStatus == string(tables.ServiceOpening)
	if isOpen(n) {
		about.Through = synod.SeqNo(commit.seqno)
	}
	withPiece := r.pieceDue(n)
	if withPiece {
		about.Committed = synod.SeqNo(commit.seqno)
	}
	r.setRetention(ctx, n, &about, retentionOf(n))
	about.Number = r.numbering(ctx, st, n.ID, name)
	m, err := backup.Append(ctx, st, name, src, about)
	if errors.Is(err, nodefiles.ErrChanged) && about.Horizon > 0 { // the status tells if the backup falls behind
		return nil, backup.ErrNothing
	}
	if err != nil {
		return nil, err
	}
	record := recordOf(m, n.Desired.Backup.Target)
	r.recordContinuous(ctx, n.ID, st, record)
	r.changeState(n.ID, func(s *backupState) {
		if was := s.continuous.record; was.Share != name || was.Target != record.Target {
			// Nothing is known about this backup yet.
			s.continuous.completeAt, s.continuous.rotation.refusedThrough, s.survey.began = time.Time{}, 0, time.Time{}
			s.changes++
		}
		if withPiece && m.Open != 0 && record.Seqno >= commit.seqno && record.Seqno != s.continuous.record.Seqno {
			s.continuous.pieceAt = commit.at
		}
		s.continuous.record = record
		s.continuous.erased = uint64(m.Erased.SeqNo)
		s.continuous.createdAt = m.CreatedAt
		if commit.seqno > 0 && record.Seqno >= commit.seqno && isOpen(n) {
			s.continuous.completeAt = commit.at
		}
	})
	return m, nil
}

// mayRotate reports whether the network may be asked to end its ledger file again.
func (r *Runner) mayRotate(n model.Network, commit commitPoint) bool {
	continuous := r.backupState(n.ID).continuous
	last := continuous.rotation
	if isRecovering(n) || commit.seqno <= last.refusedThrough {
		return false
	}
	first := continuous.completeAt.IsZero() && isOpen(n) && last.failure == "" && continuous.record.Seqno >= last.through
	return first || !r.within(last.at, last.pause)
}

// rotateContinuous has the network end its ledger file, and returns the commit that the complete files now reach. After a
// failure, it returns known. The first retries come soon, because the cause is often an election.
func (r *Runner) rotateContinuous(ctx context.Context, n model.Network, known commitPoint, snapshotDue bool) commitPoint {
	last := r.backupState(n.ID).continuous.rotation
	// A slow snapshot adds its evidence to the next file. Asking for another one then could go on for ever.
	next := rotation{at: r.o.Now(), pause: continuousEvery, snapshot: snapshotDue && !last.snapshot}
	var snapshotWait time.Duration
	if next.snapshot {
		snapshotWait = continuousSnapshotWait
	}
	reached, err := r.sourceOf(n).rotate(ctx, snapshotWait)
	next.through = reached.seqno
	switch {
	case err == nil:
	case errors.Is(err, member.ErrNeedsVotes):
		next.refusedThrough = known.seqno + refusalEntries
	case last.failure == "":
		next.pause = scheduleEvery
	default:
		next.pause = backoff.Next(last.pause, scheduleEvery, continuousEvery)
	}
	if err != nil {
		r.o.Log.WarnContext(ctx, "failed to end the ledger file for the continuous backup", "network", n.ID.Name, "err", err.Error())
		next.failure, reached = err.Error(), known
	}
	r.changeState(n.ID, func(s *backupState) { s.continuous.rotation = next })
	return reached
}

// retained is the version of a continuous backup that pruneAndLock has last seen.
type retained struct {
	store, name      string
	created, updated time.Time
	locked           backup.Locked
	aging            *backup.Manifest // the snapshots that it has replaced go after backup.ReplacedGrace
}

// pruneAndLock removes the old pieces and snapshots of a continuous backup that has changed, and extends the retention of its files.
func (r *Runner) pruneAndLock(ctx context.Context, id model.NetworkID, st backupstore.Store, m *backup.Manifest) (err error) {
	was := r.backupState(id).continuous.retained
	if was.store != st.String() || was.name != m.Name || !was.created.Equal(m.CreatedAt) {
		was = retained{store: st.String(), name: m.Name, created: m.CreatedAt, aging: m}
	}
	changed := !was.updated.Equal(m.UpdatedAt)
	if !changed && was.locked.Rest == nil {
		return nil
	}
	if changed {
		err = backup.DropPieces(ctx, st, m)
	}
	if err != nil {
		r.o.Log.WarnContext(ctx, "failed to delete replaced pieces of a ledger file", "network", id.Name, "err", err.Error())
	}
	if m.UpdatedAt.Before(was.aging.UpdatedAt) { // the clock was set back
		was.aging = m
	}
	if m.UpdatedAt.Sub(was.aging.UpdatedAt) >= backup.ReplacedGrace {
		if err := backup.DropSnapshots(ctx, st, was.aging); err != nil {
			r.o.Log.WarnContext(ctx, "failed to delete old snapshots", "network", id.Name, "err", err.Error())
		}
		was.aging = m
	}
	r.changeState(id, func(s *backupState) { s.continuous.retained = was }) // also if Lock fails
	if was.locked, err = backup.LockSome(ctx, st, m, was.locked); err != nil {
		return err
	}
	was.updated = m.UpdatedAt
	r.changeState(id, func(s *backupState) { s.continuous.retained = was })
	return nil
}
