package backupjob

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// Names count in seconds, and scripts rely on their form. A backup that took a used name would replace the other
// backup, or delete it when it is canceled. So it takes the next free second.

const (
	// nameStep is the step of an operation whose message is the name of its backup.
	nameStep = "NameBackup"
	// nameAheadMax bounds the search for a free second, and how long a used one is remembered.
	nameAheadMax = 5 * time.Minute
)

// nameScope is where names must differ. Networks of several groups may have the same name and store.
type nameScope struct{ store, network string }

// Name returns the name that the backup of an operation gets, unless it is in use.
func Name(n model.Network, op model.Operation) string { return nameAt(n, op.StartedAt) }

func nameAt(n model.Network, at time.Time) string {
	return strings.ToLower(n.ID.Name) + "-" + at.UTC().Format(model.BackupNameTime)
}

// recordedName returns the name that an operation has chosen, or "".
func recordedName(n model.Network, op model.Operation) string {
	for _, step := range slices.Backward(op.Steps) {
		if step.Name == nameStep && strings.EqualFold(model.ParseBackupName(step.Message).Network, n.ID.Name) {
			return step.Message
		}
	}
	return ""
}

// chooseName returns the name for the backup of an operation. The caller records it as nameStep.
func (r *Runner) chooseName(ctx context.Context, st backupstore.Store, n model.Network, op model.Operation) (string, error) {
	recorded := recordedName(n, op)
	if recorded != "" {
		return recorded, nil
	}
	scope := scopeOf(st, n.ID)
	at := op.StartedAt.Truncate(time.Second)
	for range nameAheadMax / time.Second {
		at = r.reserveSecond(scope, at)
		name := nameAt(n, at)
		used, err := backup.NameInUse(ctx, st, name)
		if err != nil || !used {
			return name, err
		}
		at = at.Add(time.Second)
	}
	return "", fmt.Errorf("%s already has backups with all names from %s on: check the clock of this server", st, Name(n, op))
}

// reserveSecond returns the first second from began on that this process has not given to a name. The store alone
// cannot tell: it no longer has a deleted backup, and does not yet have one that begins at the same time.
func (r *Runner) reserveSecond(scope nameScope, began time.Time) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	// A time far ahead is from before the clock was set back.
	maps.DeleteFunc(r.named, func(_ nameScope, at time.Time) bool { return !r.within(at, nameAheadMax) })
	at := began
	last := r.named[scope]
	if !last.Before(began) {
		at = last.Add(time.Second)
	}
	r.named[scope] = at
	return at
}
