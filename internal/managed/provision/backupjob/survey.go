package backupjob

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// A survey measures what a network's store has now. It scrubs three backups: the continuous one, the newest whole
// one, and one of the others in turn. So its cost does not grow with the number of backups, but for one listing of
// their names. Only the first survey reads all manifests: see order.go.

const (
	// surveyEvery is the time between two surveys, and surveyValid how long the result of one counts.
	surveyEvery = 15 * time.Second
	surveyValid = 45 * time.Second
	// surveyStalled ends a survey without progress. Listing many files shows none.
	surveyStalled = 5 * time.Minute
	// surveyDepth bounds the backups among which a survey looks for the newest restorable one.
	surveyDepth = 64
)

// survey is the result of the last survey. A record without a Share stands for no backup.
type survey struct {
	target   string    // the address of the store
	began    time.Time // of the last attempt
	answered time.Time // when the store last responded; zero before the first result
	failure  string    // why the last attempt failed; the rest is then from an earlier one

	onOwnDisk bool // the store is on the server's own disk

	continuous model.BackupRecord // the continuous backup of the present service
	whole      model.BackupRecord // the newest restorable backup that is not continuous
	unusable   model.BackupRecord // a newer one than that, which is damaged or has no recovery shares
	lost       map[string]bool    // backups that the status must not name: they are damaged or gone; read-only
}

// covers reports whether the survey has a result for the network's present store.
func (s survey) covers(n model.Network) bool {
	return !s.answered.IsZero() && s.target == n.Desired.Backup.Target
}

func (s *backupState) setSurvey(next survey) {
	s.survey = next
	if next.lost[s.whole.Share] {
		s.whole = model.BackupRecord{}
	}
	if next.lost[s.continuous.record.Share] {
		s.continuous.record, s.continuous.completeAt = model.BackupRecord{}, time.Time{}
	}
}

// scrubbers has what lasts from one survey of a store to the next.
type scrubbers struct {
	target                   string
	continuous, whole, older backup.Scrubber
	compared                 *backup.Manifest // the whole backup that was last compared with the base
	olderName                string           // the backup that older has reached
	prunedFor                string           // the continuous backup at the last call of prune
	prunedAt                 time.Time        // when that was
}

func (r *Runner) newScrubbers(target string) *scrubbers {
	intact := backup.Intact{}
	return &scrubbers{
		target:     target,
		continuous: backup.Scrubber{Intact: intact, Scratch: r.o.Scratch},
		whole:      backup.Scrubber{Intact: intact, Scratch: r.o.Scratch},
		older:      backup.Scrubber{Intact: intact},
	}
}

// surveyDue reports whether a network has or should have backups, and the last survey is too old.
func (r *Runner) surveyDue(n model.Network) bool {
	policy, last := n.Desired.Backup, r.backupState(n.ID).survey
	made := n.Status.LastBackup != nil || !n.Status.LastWholeBackup.IsZero()
	// Without a store of its own, each backup of a network names one. That is no fault, and leaves nothing to survey.
	hasStore := policy.Target != "" || r.o.Stores.HasDefault()
	if !policy.IsAutomatic() && (!made || !hasStore) {
		return false
	}
	return last.target != policy.Target || !r.within(last.began, surveyEvery)
}

// surveyStore makes a survey and records the result.
func (r *Runner) surveyStore(ctx context.Context, n model.Network) {
	target := n.Desired.Backup.Target
	var before backupState
	r.changeState(n.ID, func(s *backupState) {
		if s.scrubbers == nil || s.scrubbers.target != target {
			s.scrubbers, s.survey = r.newScrubbers(target), survey{target: target}
		}
		before = *s
	})
	guarded, cancel := progress.Watch(ctx, surveyStalled)
	defer cancel()
	guarded = progress.Listen(guarded, func(p progress.Status) {
		// A large file takes long. While its bytes arrive, the last result stays valid.
		r.changeState(n.ID, func(s *backupState) {
			if p.Done > 0 && r.within(s.survey.answered, surveyValid) {
				s.survey.answered = r.o.Now()
			}
		})
	})
	v := surveyor{r: r, n: n, scrubbers: before.scrubbers, found: survey{target: target, began: r.o.Now(), lost: map[string]bool{}}}
	err := v.run(guarded, shownBackups(n, before))
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		err = cmp.Or(context.Cause(guarded), err)
		r.o.Log.WarnContext(ctx, "failed to check the backups", "network", n.ID.Name, "err", err.Error())
	}
	r.changeState(n.ID, func(s *backupState) {
		switch {
		case s.changes != before.changes: // the next survey is still due
		case err != nil:
			s.survey.began, s.survey.failure = v.found.began, err.Error()
		default:
			v.found.answered = r.o.Now()
			s.setSurvey(v.found)
		}
	})
	if err == nil {
		v.pruneContinuous(guarded)
	}
}

// surveyor makes one survey.
type surveyor struct {
	*scrubbers
	r     *Runner
	n     model.Network
	st    backupstore.Store
	names []string                      // of namesOf
	made  map[string]model.BackupRecord // of madeBy
	found survey
}

// run fills in v.found. shown are the backups that the network's status may name.
func (v *surveyor) run(ctx context.Context, shown []model.BackupRecord) (err error) {
	if v.st, err = v.r.storeOf(v.n.ID, v.target); err != nil {
		return err
	}
	v.found.onOwnDisk = v.r.isOnOwnDisk(v.st)
	if v.names, err = namesOf(ctx, v.st, v.n.ID); err != nil {
		return err
	}
	v.names = v.r.withoutRenewal(v.n.ID, v.names)
	v.made, err = v.r.madeBy(ctx, v.n, v.st, v.target)
	if err != nil {
		return err
	}
	v.continuous.Verification = new(trusting(v.n.Status.Lineage()))
	v.checkOlder(ctx) // first, because it may mark the newest backup too
	if err := v.findWhole(ctx); err != nil {
		return err
	}
	name := presentChain(v.n, v.names)
	if name != "" {
		if v.found.continuous, err = v.check(ctx, &v.continuous, name); err != nil {
			return err
		}
	}
	return v.findLost(ctx, shown)
}

// check takes one step in scrubbing a backup. The record is zero if the network has no such backup.
func (v *surveyor) check(ctx context.Context, scrubber *backup.Scrubber, name string) (model.BackupRecord, error) {
	e, ok, err := lookOwn(ctx, v.st, v.n, name)
	if !ok {
		return model.BackupRecord{}, err
	}
	if e.Damage == "" {
		e.Damage, err = v.findDamage(ctx, scrubber, e.Manifest)
		if e.Damage == "" {
			return recordOfEntry(e, v.target), err
		}
		v.r.o.Log.ErrorContext(ctx, "backup is damaged", "network", v.n.ID.Name, "backup", name, "damage", e.Damage)
		if err != nil { // the next survey finds the damage again
			v.r.o.Log.WarnContext(ctx, "failed to record the check of a backup", "network", v.n.ID.Name, "backup", name, "err", err.Error())
		}
	}
	v.found.lost[name] = true
	return recordOfEntry(e, v.target), nil
}

// findDamage marks a damaged backup in its store, and returns the damage.
func (v *surveyor) findDamage(ctx context.Context, scrubber *backup.Scrubber, m *backup.Manifest) (string, error) {
	cut := cutSince(v.made[m.Name], uint64(m.Last))
	if cut != nil {
		return cut.Error(), m.Mark(ctx, v.st, backup.BadOrigin, cut)
	}
	if scrubber == &v.whole {
		v.compareWithBase(ctx, m)
	}
	return scrubber.Step(ctx, v.st, m, v.r.o.Now())
}

// compareWithBase decides whether the scrubber must verify the newest whole backup. The digests are enough while its
// manifest lists the files that the server has verified when it made the backup.
func (v *surveyor) compareWithBase(ctx context.Context, m *backup.Manifest) {
	if sameFiles(m, v.compared) {
		return
	}
	v.compared, v.whole.Verification = m, nil
	if base := v.r.loadBase(ctx, v.n.ID, v.st); base == nil || !sameFiles(m, base.Manifest) {
		v.whole.Verification = new(trusting(v.n.Status.Lineage()))
	}
}

func sameFiles(m, other *backup.Manifest) bool {
	return other != nil && m.Service == other.Service && slices.Equal(m.Files, other.Files) && reflect.DeepEqual(m.Earlier, other.Earlier)
}

// findWhole finds the newest restorable backup that is not continuous.
func (v *surveyor) findWhole(ctx context.Context) error {
	names := v.r.wholeNewestFirst(ctx, v.st, v.n.ID, v.names)
	for _, name := range names[:min(len(names), surveyDepth)] {
		record, err := v.check(ctx, &v.whole, name)
		if err != nil {
			return err
		}
		if record.Restorable() {
			v.found.whole = record
			return nil
		}
		v.found.unusable = cmp.Or(v.found.unusable, record)
	}
	return nil
}

// checkOlder scrubs all backups in turn. One that cannot be read says nothing about the newest, and loses its turn.
func (v *surveyor) checkOlder(ctx context.Context) {
	last := v.r.backupState(v.n.ID).survey
	names := slices.DeleteFunc(slices.Clone(v.names), func(name string) bool { return name == last.whole.Share || name == last.continuous.Share })
	if len(names) == 0 || !last.covers(v.n) {
		return
	}
	if v.older.Idle(v.r.o.Now()) {
		next := slices.IndexFunc(names, func(name string) bool { return name < v.olderName })
		v.olderName = names[max(next, 0)]
	}
	record, err := v.check(ctx, &v.older, v.olderName)
	if err != nil {
		v.r.o.Log.WarnContext(ctx, "failed to check a backup", "network", v.n.ID.Name, "backup", v.olderName, "err", err.Error())
	}
	if err != nil || !record.Restorable() {
		v.older = backup.Scrubber{Intact: v.older.Intact}
	}
}

// findLost finds out which of the shown backups in this store are damaged or gone.
func (v *surveyor) findLost(ctx context.Context, shown []model.BackupRecord) error {
	seen := map[string]bool{"": true, v.found.whole.Share: true, v.found.continuous.Share: true}
	for _, b := range shown {
		if seen[b.Share] || v.found.lost[b.Share] || !sameStore(b.Target, v.target) {
			continue
		}
		seen[b.Share] = true
		e, ok, err := lookOwn(ctx, v.st, v.n, b.Share)
		if err != nil {
			return err
		}
		v.found.lost[b.Share] = !ok || e.Damage != ""
	}
	return nil
}

// pruneContinuous applies the retention of a network that has only continuous backups. For any other, each scheduled
// backup does that.
func (v *surveyor) pruneContinuous(ctx context.Context) {
	continuous := v.found.continuous
	if v.n.Desired.Backup.Every > 0 || !continuous.Restorable() || !v.r.continuousIsComplete(v.r.backupState(v.n.ID).continuous, continuous.Share) {
		return
	}
	if v.n.Desired.Backup.Keep == 0 || (v.prunedFor == continuous.Share && v.r.within(v.prunedAt, retryAfter)) {
		return
	}
	v.prunedFor, v.prunedAt = continuous.Share, v.r.o.Now()
	if err := prune(ctx, v.st, v.n, continuous.Share); err != nil {
		v.r.o.Log.WarnContext(ctx, "failed to delete old backups", "network", v.n.ID.Name, "err", err.Error())
	}
}
