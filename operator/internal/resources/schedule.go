package resources

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	meters "synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
	"synod/operator/api/v1alpha1"
)

// deleteStalled is how long the removal of a backup may make no progress.
const deleteStalled = 2 * time.Minute

// schedules makes the backups of ScheduledBackups.
type schedules struct{ *Store }

// reconcile makes the backup that is due, and removes old ones. The name of a backup has the time at which it
// was due, so that there is only one. After a time without an operator, only the last one is made.
func (s *schedules) reconcile(ctx context.Context, key types.NamespacedName) (again time.Duration, err error) {
	o := new(v1alpha1.ScheduledBackup)
	if err := s.client.Get(ctx, key, o); err != nil {
		return 0, client.IgnoreNotFound(err)
	}
	next := o.Status
	plan, err := parseSchedule(o.Spec.Schedule)
	switch {
	case err != nil:
		next.NextTime, next.Message = nil, fmt.Sprintf("invalid schedule: %v: use minute, hour, day of the month, month and day of the week, such as 0 3 * * *", err)
		return 0, s.put(ctx, o, next)
	case o.Spec.Suspend:
		next.NextTime, next.Message = nil, "suspended"
		return 0, s.put(ctx, o, next)
	}
	now, since := s.now().UTC(), o.CreationTimestamp.UTC()
	if o.Status.LastTime != nil {
		since = o.Status.LastTime.UTC()
	}
	setBack := model.Postdated(since, now)
	if setBack {
		since = now
	}
	due, at := lastDue(plan, since, now)
	if setBack && o.Status.LastTime != nil { // the age of the last backup is not known
		due = now
	}
	if at.IsZero() {
		next.NextTime, next.Message = nil, "the schedule has no future time"
		return 0, s.put(ctx, o, next)
	}
	made, err := s.made(ctx, o)
	if err != nil {
		return 0, err
	}
	if next.NextTime == nil { // it was suspended or invalid
		next.Message = ""
	}
	wake := at
	if due.IsZero() && o.Status.LastTime == nil { // the first backup waits only until it could be restored
		if s.isOpen(ctx, o) {
			due = since
		} else {
			wake = now.Add(openEvery)
		}
	}
	if !due.IsZero() && s.isRecovering(ctx, o) {
		due, wake = time.Time{}, now.Add(openEvery)
	}
	if !due.IsZero() {
		next.Message = ""
		if i := slices.IndexFunc(made, func(b v1alpha1.Backup) bool { return b.Status.State != stateSucceeded && b.Status.State != stateFailed }); i >= 0 {
			next.Message = fmt.Sprintf("no backup at %s: the Backup %s has not ended", due.Format(time.RFC3339), made[i].Name)
		} else if err := s.create(ctx, o, due, made); err != nil {
			return 0, err
		}
		next.LastTime = ptr.To(metav1.NewTime(due))
	}
	next.NextTime = ptr.To(metav1.NewTime(at))
	if err := s.put(ctx, o, next); err != nil {
		return 0, err
	}
	if err := s.prune(ctx, o, made); err != nil {
		s.log.WarnContext(ctx, "failed to remove old backups", "schedule", key.String(), "err", err.Error())
	}
	return min(max(wake.Sub(s.now()), time.Millisecond), clockEvery), nil
}

// clockEvery bounds the time between two looks at a schedule, because a timer does not notice that the clock is set.
const clockEvery = 10 * time.Minute

// openEvery is the time between two checks whether a network can have its first backup.
const openEvery = 5 * time.Second

// isOpen reports whether the network of a schedule runs, and its members have their recovery shares.
func (s *schedules) isOpen(ctx context.Context, o *v1alpha1.ScheduledBackup) bool {
	n, _, err := s.NetworkAndOperation(ctx, identify(&o.ObjectMeta, o.Spec.Network))
	return err == nil && n.Status.RunningState == model.RunningActive && n.Status.ServiceStatus == string(tables.ServiceOpen)
}

// isRecovering reports whether members still have to open the network of a schedule again. It takes no writes until
// then, and they may refuse its ledger. Backups of it must not displace earlier ones.
func (s *schedules) isRecovering(ctx context.Context, o *v1alpha1.ScheduledBackup) bool {
	n, _, err := s.NetworkAndOperation(ctx, identify(&o.ObjectMeta, o.Spec.Network))
	status := tables.ServiceStatus(n.Status.ServiceStatus)
	return err == nil && (status == tables.ServiceRecovering || status == tables.ServiceWaitingForRecoveryShares)
}

// parseSchedule reads a cron expression.
func parseSchedule(text string) (cron.Schedule, error) {
	if strings.Contains(text, "=") && !strings.Contains(text, " ") { // the library would panic
		return nil, errors.New("it has a time zone and no times")
	}
	plan, err := cron.ParseStandard(text)
	if _, ok := plan.(cron.ConstantDelaySchedule); ok { // lastDue needs times that do not depend on a start
		return nil, errors.New("@every is not supported")
	}
	return plan, err
}

// lastDue returns the last time of a schedule after since that is not after now, and the next one. Both
// may be zero.
func lastDue(plan cron.Schedule, since, now time.Time) (due, next time.Time) {
	const longest = 366 * 24 * time.Hour
	if now.Sub(since) > longest {
		since = now.Add(-longest)
	}
	// Look only at the end of a long time: a schedule may have a time for each minute.
	for _, back := range []time.Duration{time.Hour, 31 * 24 * time.Hour, longest} {
		from := since
		if start := now.Add(-back); start.After(since) {
			from = start
		}
		for next = plan.Next(from); !next.IsZero() && !next.After(now); next = plan.Next(next) {
			due = next
		}
		if !due.IsZero() || !from.After(since) {
			return due, next
		}
	}
	return due, next
}

func (s *schedules) put(ctx context.Context, o *v1alpha1.ScheduledBackup, next v1alpha1.ScheduledBackupStatus) error {
	if next.Message == o.Status.Message && next.LastTime.Equal(o.Status.LastTime) && next.NextTime.Equal(o.Status.NextTime) {
		return nil
	}
	o.Status = next
	return s.client.Status().Update(ctx, o, owner)
}

// annotationNumber counts the Backups of a schedule. Their times may come from a wrong clock. Releases up to
// 0.4.0 do not set it.
const annotationNumber = v1alpha1.Group + "/number"

func numberOf(b v1alpha1.Backup) uint64 {
	number, err := strconv.ParseUint(b.Annotations[annotationNumber], 10, 32)
	if err != nil {
		return 0
	}
	return number
}

// create makes the Backup for a time, unless it is the first of made already.
func (s *schedules) create(ctx context.Context, o *v1alpha1.ScheduledBackup, due time.Time, made []v1alpha1.Backup) error {
	name, number := o.Name+"-"+due.Format("20060102-1504"), "1"
	if len(made) > 0 {
		if strings.HasPrefix(made[0].Name, name) {
			return nil
		}
		number = strconv.FormatUint(numberOf(made[0])+1, 10)
	}
	if slices.ContainsFunc(made, func(b v1alpha1.Backup) bool { return b.Name == name }) { // a wrong clock has shown this time before
		name += "-" + number
	}
	b := &v1alpha1.Backup{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: o.Namespace, Name: name, Annotations: map[string]string{annotationNumber: number},
			Labels: map[string]string{v1alpha1.LabelSchedule: o.Name, v1alpha1.LabelNetwork: o.Spec.Network},
		},
		Spec: o.Spec.BackupSpec,
	}
	if err := s.client.Create(ctx, b, owner); err != nil && !apierrors.IsAlreadyExists(err) {
		return explain("create backup", err)
	}
	return nil
}

// made returns the backups of a schedule, newest first.
func (s *schedules) made(ctx context.Context, o *v1alpha1.ScheduledBackup) ([]v1alpha1.Backup, error) {
	var all v1alpha1.BackupList
	if err := s.client.List(ctx, &all, client.InNamespace(o.Namespace), client.MatchingLabels{v1alpha1.LabelSchedule: o.Name}); err != nil {
		return nil, explain("list backups", err)
	}
	slices.SortFunc(all.Items, func(a, b v1alpha1.Backup) int {
		return cmp.Or(cmp.Compare(numberOf(b), numberOf(a)), b.CreationTimestamp.Compare(a.CreationTimestamp.Time))
	})
	return all.Items, nil
}

// prune removes the old backups of a schedule, in their stores too. Failed ones go with the successful
// ones of the same time. A backup that is damaged, or gone from its store, does not displace an older one.
func (s *schedules) prune(ctx context.Context, o *v1alpha1.ScheduledBackup, made []v1alpha1.Backup) error {
	if o.Spec.Keep == 0 || len(made) <= int(o.Spec.Keep) {
		return nil
	}
	n := new(v1alpha1.Network)
	err := s.client.Get(ctx, types.NamespacedName{Namespace: o.Namespace, Name: o.Spec.Network}, n)
	if err != nil {
		return client.IgnoreNotFound(err)
	}
	// A schedule can outlive its network. The backups of a new one with the name may lack the data of the deleted one.
	made = slices.DeleteFunc(slices.Clone(made), func(b v1alpha1.Backup) bool { return b.CreationTimestamp.Before(&n.CreationTimestamp) })
	var failed error
	var succeeded, restorable int32
	for i := range made {
		b := &made[i]
		switch b.Status.State {
		case stateSucceeded:
			succeeded++
			if restorable < o.Spec.Keep {
				e, err := s.look(ctx, b)
				gone := errors.Is(err, backupstore.ErrNotFound)
				if err != nil && !gone {
					return errors.Join(failed, fmt.Errorf("backup %s: %w", b.Name, err))
				}
				if !gone && e.Damage == "" {
					restorable++
				}
				if !gone || succeeded <= o.Spec.Keep {
					continue
				}
			}
			if err := s.remove(ctx, b); err != nil {
				failed = errors.Join(failed, fmt.Errorf("backup %s: %w", b.Name, err))
				continue
			}
		case stateFailed:
			if succeeded < o.Spec.Keep {
				continue
			}
		default:
			continue
		}
		failed = errors.Join(failed, client.IgnoreNotFound(s.client.Delete(ctx, b, client.Preconditions{UID: &b.UID})))
	}
	return failed
}

// look returns what the store of a backup knows about it.
func (s *schedules) look(ctx context.Context, b *v1alpha1.Backup) (backup.Entry, error) {
	ctx, cancel := context.WithTimeout(ctx, deleteStalled)
	defer cancel()
	st, err := s.stores.Open(targetAddress(b.Namespace, b.Status.Target))
	if err != nil {
		return backup.Entry{}, err
	}
	return backup.Look(ctx, StoreIn(st, b.Namespace), b.Status.Share)
}

// remove removes the files of a backup from its store.
func (s *schedules) remove(ctx context.Context, b *v1alpha1.Backup) error {
	ctx, cancel := meters.Watch(ctx, deleteStalled)
	defer cancel()
	st, err := s.stores.Open(targetAddress(b.Namespace, b.Status.Target))
	if err != nil {
		return err
	}
	if err := backup.Delete(ctx, StoreIn(st, b.Namespace), b.Status.Share); !errors.Is(err, backupstore.ErrNotFound) {
		return err
	}
	return nil
}
