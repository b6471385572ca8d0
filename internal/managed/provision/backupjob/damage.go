package backupjob

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// recordCheck records what a restore or a test has found out about a backup, which may be another network's.
func (r *Runner) recordCheck(ctx context.Context, id model.NetworkID, st backupstore.Store, name string, result error, cleared ...backup.Finding) {
	if err := backup.RecordCheck(ctx, st, name, result, cleared...); err != nil {
		r.o.Log.WarnContext(ctx, "failed to record the check of a backup", "network", id.Name, "backup", name, "err", err.Error())
	}
	if errors.Is(result, backup.ErrDamaged) {
		r.dropBase(ctx, id, st)
		r.withdraw(id, name, result)
	}
}

// recordFailedRecovery records that a node could not recover from a backup that verifies. A snapshot may have
// its digest, and still be unusable.
func (r *Runner) recordFailedRecovery(ctx context.Context, n model.Network, st backupstore.Store, m *backup.Manifest, cause error) {
	r.dropBase(ctx, n.ID, st)
	var err error
	if errors.Is(cause, errRecovery) && owns(n, backup.Entry{Manifest: m}) {
		err = m.Mark(ctx, st, backup.BadRecovery, cause)
		r.withdraw(n.ID, m.Name, cause)
	} else { // the driver may have failed, or another network's backup may need another release
		err = backup.Unshare(ctx, st, m.Name)
	}
	if err != nil {
		r.o.Log.WarnContext(ctx, "failed to record the check of a backup", "network", n.ID.Name, "backup", m.Name, "err", err.Error())
	}
}

// withdraw takes a damaged backup out of a network's status at once, and asks for a survey, which finds the next best.
func (r *Runner) withdraw(id model.NetworkID, name string, cause error) {
	r.changeState(id, func(s *backupState) {
		s.changes++
		next := s.survey
		next.began = time.Time{}
		next.lost = map[string]bool{name: true}
		maps.Copy(next.lost, s.survey.lost)
		switch name {
		case next.whole.Share:
			next.unusable, next.whole = next.whole, model.BackupRecord{}
			next.unusable.Damage = cause.Error()
		case next.continuous.Share:
			next.continuous.Damage = cause.Error()
		}
		s.setSurvey(next)
	})
}

// recordOfEntry describes a backup for clients. Of one without a manifest, only the name says something.
func recordOfEntry(e backup.Entry, address string) model.BackupRecord {
	name := model.ParseBackupName(e.Name)
	record := model.BackupRecord{Share: e.Name, Target: address, At: name.Began, Continuous: name.Key != ""}
	if e.Manifest != nil {
		record = recordOf(e.Manifest, address)
	}
	record.Damage = e.Damage
	return record
}

// recordsIn returns the backups of a store, the damaged ones too. It skips and logs those that cannot be read.
func (r *Runner) recordsIn(ctx context.Context, st backupstore.Store, address string) ([]model.BackupRecord, error) {
	entries, unread, err := backup.List(ctx, st)
	if err != nil {
		return nil, err
	}
	for _, err := range unread {
		r.o.Log.WarnContext(ctx, "failed to read backup", "err", err.Error())
	}
	var records []model.BackupRecord
	for _, e := range entries {
		record := recordOfEntry(e, address)
		if e.Manifest == nil {
			if err := r.attribute(ctx, e, &record); err != nil {
				return nil, err
			}
		}
		records = append(records, record)
	}
	return records, cmp.Or(r.compareWithMade(ctx, st, address, records), ctx.Err())
}

// attribute finds the network of a backup whose manifest is damaged. The network and the time decide who may see it.
func (r *Runner) attribute(ctx context.Context, e backup.Entry, record *model.BackupRecord) error {
	networks, err := r.o.Store.Networks(ctx, model.Filter{})
	networks = slices.DeleteFunc(networks, func(n model.Network) bool { return !owns(n, e) })
	if err != nil || len(networks) != 1 {
		return err
	}
	record.Network = networks[0].ID.ResourceID()
	if created := networks[0].CreatedAt; record.At.Before(created) {
		record.At = created
	}
	return nil
}
