package backupjob

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

// Report updates what the status of n says about backups: the last one, and two conditions. It sends no
// request, so a store that hangs cannot keep an old status in place.
func (r *Runner) Report(n *model.Network) {
	state := r.backupState(n.ID)
	s, policy := &n.Status, n.Desired.Backup
	primary, _ := primaryOf(*n)
	if n.Desired.RunningState == model.RunningPaused { // BeforePause may have measured a later commit
		s.CommittedSeqno = max(s.CommittedSeqno, primary.Seqno)
	} else if primary.Seqno > 0 {
		s.CommittedSeqno = primary.Seqno // a recovery may lower it
	}
	s.LastBackup = lastBackup(*n, state, r.o.Now())
	if state.whole.Share != "" {
		s.LastWholeBackup = state.whole.At
	}
	promised := policy.IsAutomatic()
	onOwnDisk := slices.Contains(r.onOwnDisk, cmp.Or(policy.Target, "store:default")) || state.survey.covers(*n) && state.survey.onOwnDisk
	switch {
	case promised && onOwnDisk:
		s.Conditions = replaceCondition(s.Conditions, onServerDisk, r.o.Now())
	case !promised && r.o.HasSchedule != nil && !r.o.HasSchedule(n.ID):
		s.Conditions = replaceCondition(s.Conditions, noSchedule, r.o.Now())
	default:
		s.Conditions = without(s.Conditions, model.ConditionBackupOffServer)
	}
	if s.MadeAt.IsZero() || !promised {
		s.Conditions = without(s.Conditions, model.ConditionBackupRecent)
		return
	}
	s.Conditions = replaceCondition(s.Conditions, r.backupRecent(*n, state), r.o.Now())
}

var onServerDisk = model.Condition{
	Type: model.ConditionBackupOffServer, Status: "False", Reason: "OnServerDisk",
	Message: "backups are only on the server's own disk, and would be lost with it",
}

var noSchedule = model.Condition{
	Type: model.ConditionBackupOffServer, Status: "False", Reason: "NoSchedule",
	Message: "no schedule backs this network up, so its data would be lost with the cluster's disks",
}

// shownBackups returns the backups among which the status names the newest. Some records may be zero.
func shownBackups(n model.Network, state backupState) []model.BackupRecord {
	shown := []model.BackupRecord{state.whole, state.continuous.record}
	if last := n.Status.LastBackup; last != nil {
		shown = append(shown, *last)
	}
	// These come last, because they do not say when a backup was verified.
	return append(shown, state.survey.whole, state.survey.continuous)
}

// lastBackup returns the newest backup that is not known to be damaged or gone, or nil.
func lastBackup(n model.Network, state backupState, now time.Time) (last *model.BackupRecord) {
	credible := func(at time.Time) time.Time {
		if model.Postdated(at, now) {
			return time.Time{}
		}
		return at
	}
	for _, b := range shownBackups(n, state) {
		if b.Share != "" && !state.survey.lost[b.Share] && (last == nil || credible(b.At).After(credible(last.At))) {
			last = &b
		}
	}
	return last
}

// backupRecent judges whether each backup that the policy promises is restorable, and no further behind than
// promised. A known fault outranks a lack of knowledge.
func (r *Runner) backupRecent(n model.Network, state backupState) model.Condition {
	if n.Status.ServiceStatus == string(tables.ServiceOpening) {
		return notRecent(model.ReasonNoRecoveryShares, "nobody could open a restored service: members get their recovery shares when the service opens")
	}
	hasNone := (state.survey.whole.Share == "" || !state.survey.covers(n)) && state.survey.unusable.Damage == "" && state.survey.failure == "" && state.failure == ""
	if hasNone && firstAfter(n) > 0 && r.within(n.Status.MadeAt, firstAfter(n)+firstWithin) {
		return notRecent(model.ReasonFirstBackup, "the first scheduled backup begins at "+shownTime(n.Status.MadeAt.Add(firstAfter(n))))
	}
	faults := []model.Condition{r.surveyFault(n, state.survey)}
	if n.Desired.Backup.Continuous {
		faults = append(faults, r.continuousFault(n, state))
	}
	if n.Desired.Backup.Every > 0 {
		faults = append(faults, r.scheduleFault(n, state))
	}
	if i := slices.IndexFunc(faults, func(c model.Condition) bool { return c.Status == "False" }); i >= 0 {
		return faults[i]
	}
	recent := model.Condition{Type: model.ConditionBackupRecent, Status: "True", Reason: "Recent"}
	if last := n.Status.LastBackup; last != nil {
		recent.Message = "last backup: " + last.Share
	}
	return cmp.Or(append(faults, recent)...)
}

// surveyFault says why nothing recent is known about the store. Like the next two, it is zero if all is well.
func (r *Runner) surveyFault(n model.Network, s survey) model.Condition {
	switch {
	case s.failure != "":
		return unknown("CheckFailed", "cannot check the backups: "+s.failure)
	case !s.covers(n):
		return unknown("NotChecked", "the backup store has not answered a check yet")
	case !r.within(s.answered, surveyValid):
		return unknown("NotChecked", "the backup store has not answered a check since "+shownTime(s.answered))
	}
	return model.Condition{}
}

func (r *Runner) scheduleFault(n model.Network, state backupState) model.Condition {
	s, every := state.survey, n.Desired.Backup.Every
	grace := max(every/10, time.Minute) // the next backup begins after every, and takes some time
	switch {
	case state.failure != "":
		return notRecent("BackupFailed", state.failure)
	case n.Status.LastWholeBackup.IsZero() && s.whole.Share == "" && s.failure == "" && r.within(n.Status.MadeAt, firstWithin):
		return notRecent(model.ReasonFirstBackup, "the first whole backup is not finished yet")
	case !s.covers(n): // see surveyFault
	case s.unusable.Damage != "":
		return damaged(s.unusable)
	case s.whole.Share == "":
		return notRecent("NoBackup", "the store has no restorable whole backup of this network")
	case model.Postdated(s.whole.At, r.o.Now()):
		return unknown("NotChecked", "the age of the newest backup is not known: it is dated "+shownTime(s.whole.At)+", which is in the future")
	case r.o.Now().Sub(s.whole.At) > every+grace:
		return notRecent("BackupOverdue", "no backup since "+shownTime(s.whole.At))
	}
	return model.Condition{}
}

func (r *Runner) continuousFault(n model.Network, state backupState) model.Condition {
	continuous, stored, committed := state.continuous, state.survey.continuous, n.Status.CommittedSeqno
	paused := n.Status.RunningState == model.RunningPaused
	copied := stored.Seqno
	if continuous.record.Share == stored.Share {
		copied = continuous.record.Seqno // it is more recent
	}
	switch {
	case stored.Damage != "":
		return damaged(stored)
	case continuous.failure != "":
		return notRecent("BackupFailed", continuous.failure)
	case !state.survey.covers(n): // see surveyFault
	case stored.Share == "":
		return notRecent("NoBackup", "the store has no continuous backup of this service")
	case r.continuousIsComplete(continuous, stored.Share), paused && committed > 0 && copied >= committed:
	case copied < committed && (paused || !continuous.completeAt.IsZero() || continuous.rotation.failure != ""):
		message := fmt.Sprintf("the continuous backup ends at transaction %d, and the ledger at %d", copied, committed)
		if continuous.rotation.failure != "" {
			message += ": cannot end the ledger file: " + continuous.rotation.failure
		}
		return notRecent("BackupBehind", message)
	default:
		return unknown("NotChecked", fmt.Sprintf("the continuous backup ends at transaction %d; it is not known to have all writes older than a minute", copied))
	}
	return model.Condition{}
}

func damaged(b model.BackupRecord) model.Condition {
	return notRecent("BackupDamaged", b.Share+" is damaged: "+b.Damage)
}

func notRecent(reason, message string) model.Condition {
	return model.Condition{Type: model.ConditionBackupRecent, Status: "False", Reason: reason, Message: message}
}

func unknown(reason, message string) model.Condition {
	return model.Condition{Type: model.ConditionBackupRecent, Status: "Unknown", Reason: reason, Message: message}
}

func shownTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func without(all []model.Condition, kind string) []model.Condition {
	return slices.DeleteFunc(slices.Clone(all), func(c model.Condition) bool { return c.Type == kind })
}

// replaceCondition sets a condition. It keeps Since if status and reason have not changed.
func replaceCondition(all []model.Condition, c model.Condition, now time.Time) []model.Condition {
	c.Since = now.UTC()
	for i, old := range all {
		if old.Type != c.Type {
			continue
		}
		if old.Status == c.Status && old.Reason == c.Reason {
			c.Since = old.Since
		}
		all[i] = c
		return all
	}
	return append(all, c)
}
