package backupjob

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// The names and times of backups come from a clock that may have been wrong. So the numbers in their manifests decide
// which is the newest. A process reads the number of each backup once.

// numbersOf returns the numbers of those of a network's backups whose manifests can be read. The result is read-only.
// unsent counts the manifests that the store may still send later.
func (r *Runner) numbersOf(ctx context.Context, st backupstore.Store, id model.NetworkID, names []string) (numbers map[string]uint32, unsent uint32) {
	r.mu.Lock()
	known := r.numbers[scopeOf(st, id)]
	r.mu.Unlock()
	numbers = map[string]uint32{}
	for _, name := range names {
		number, ok := known[name]
		if !ok || model.ParseBackupName(name).Key != "" { // a continuous backup gets a new number when it grows
			m, err := backup.Read(ctx, st, name)
			if err != nil {
				if !errors.Is(err, backupstore.ErrNotFound) && !errors.Is(err, backup.ErrDamaged) {
					unsent++
				}
				continue // one bad backup must not stop the next ones
			}
			number = m.Number
			progress.Report(ctx, progress.Status{Step: "finding the newest backup"})
		}
		numbers[name] = number
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.numbers[scopeOf(st, id)] = numbers
	return numbers, unsent
}

// numbering returns backup.About.Number for a backup of a network.
func (r *Runner) numbering(ctx context.Context, st backupstore.Store, id model.NetworkID, name string) func() (uint32, error) {
	return func() (next uint32, err error) {
		names, err := namesOf(ctx, st, id)
		if err != nil {
			return 0, err
		}
		next = 1
		others := slices.DeleteFunc(names, func(other string) bool { return other == name })
		numbers, unsent := r.numbersOf(ctx, st, id, others)
		if unsent > 0 && len(numbers) == 0 {
			return 0, nil // a backup without a number expires by its time, but one with a low number first
		}
		step := 1 + unsent // those may be the newest
		for _, number := range numbers {
			next = max(next, number, number+step) // a forged number must not make it wrap around
		}
		return next, nil
	}
}

// wholeNewestFirst returns the backups among names that are not continuous. names are those of namesOf.
func (r *Runner) wholeNewestFirst(ctx context.Context, st backupstore.Store, id model.NetworkID, names []string) []string {
	whole := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return model.ParseBackupName(name).Key != "" })
	known, _ := r.numbersOf(ctx, st, id, whole)
	numbers := maps.Clone(known)
	// Of a backup whose manifest cannot be read, only the name says that it follows another one.
	var before uint32
	for _, name := range slices.Backward(whole) {
		_, ok := numbers[name]
		if !ok && !model.Postdated(model.ParseBackupName(name).Began, r.o.Now()) {
			numbers[name] = before
		}
		before = numbers[name]
	}
	slices.SortStableFunc(whole, func(a, b string) int { return cmp.Compare(numbers[b], numbers[a]) })
	return whole
}

func scopeOf(st backupstore.Store, id model.NetworkID) nameScope {
	return nameScope{st.String(), strings.ToLower(id.Name)}
}
