package backupjob

import (
	"context"
	"time"

	"synod/internal/managed/model"
)

// backupState is what this process knows of a network's backups. Nothing in it outlives a restart: the server then
// measures again.
type backupState struct {
	whole   model.BackupRecord // the last backup that this process has made in any store, and is not continuous
	failure string             // why the last scheduled backup failed; "" after a successful one

	continuous continuousState

	survey    survey
	renewal   renewal
	search    search
	scrubbers *scrubbers // only the running survey uses them
	// changes counts the backups that this process has made or marked. A survey that began before one is outdated.
	changes int
}

func (r *Runner) backupState(id model.NetworkID) backupState {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.backups[id.Key()]
}

func (r *Runner) changeState(id model.NetworkID, change func(*backupState)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	state := r.backups[id.Key()]
	change(&state)
	r.backups[id.Key()] = state
}

// recordBackup stores a backup that was just made and verified. The worker adds it to the network's status.
func (r *Runner) recordBackup(n model.Network, record model.BackupRecord) {
	r.changeState(n.ID, func(s *backupState) {
		s.whole = record
		s.changes++
		if !sameStore(record.Target, n.Desired.Backup.Target) {
			return
		}
		s.failure = ""
		if !record.NoRecoveryShares {
			s.survey.whole, s.survey.unusable = record, model.BackupRecord{}
		}
	})
}

// Forget removes the records of a deleted network. Another network may get its name.
func (r *Runner) Forget(ctx context.Context, id model.NetworkID) {
	r.removeBases(ctx, id, r.baseDir(id))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.backups[id.Key()] = backupState{changes: r.backups[id.Key()].changes + 1}
	if known := r.files[id.Key()]; known.nodes != nil {
		known.nodes.Close()
		delete(r.files, id.Key())
	}
}

// within reports whether t is less than d from now. A time far in the future is not, so that nothing waits for it
// after the clock was set back.
func (r *Runner) within(t time.Time, d time.Duration) bool { return r.o.Now().Sub(t).Abs() < d }
