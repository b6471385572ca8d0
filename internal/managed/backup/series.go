package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"synod/internal/base/progress"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/backup/backupstore"
)

// A series is a directory with the files that successive backups of one service share. Stores have no locks,
// and several processes may delete backups. So these rules keep them apart:
//
//   - A backup writes its claim on the series before anything else. Delete removes the manifest first,
//     and the claim last.
//   - A backup joins a series only if, after its claim, it finds the manifest of the previous one. So
//     Delete sees either claim, and nobody joins a series without claims.
//   - Ledger files and lists go with the whole series, when it has no other claim. Only those that pruned files have
//     replaced in all other backups go earlier: see erased.go.
//   - A snapshot goes if each other claim has a manifest, and none of these names it.

const (
	sharedDir    = backupstore.SharedDir
	claimDir     = backupstore.ClaimDir
	unsharedName = backupstore.UnsharedName
)

var seriesForm = regexp.MustCompile(`^[0-9a-f]{32}-[0-9a-f]{16}$`)

func seriesDir(series string) string { return sharedDir + series + "/" }

// seriesPrefix returns how the names of a network's series begin.
func seriesPrefix(network string) string {
	return sha256hex.Sum([]byte(strings.ToLower(network)))[:32] + "-"
}

func newSeries(network string) string {
	var id [8]byte
	rand.Read(id[:])
	return seriesPrefix(network) + hex.EncodeToString(id[:])
}

// BaseKey returns where a store may have the [Base] of a network. It goes with the network's last series.
func BaseKey(network string) string { return baseKey(seriesPrefix(network)) }

func baseKey(series string) string {
	network, _, _ := strings.Cut(series, "-")
	return sharedDir + "bases/" + network
}

// Unshare keeps later backups from sharing the files of one that has failed a check. The mark is in the store,
// because the check may run anywhere. A forged one only costs a copy.
func Unshare(ctx context.Context, st backupstore.Store, name string) error {
	m, err := Read(ctx, st, name)
	switch {
	case errors.Is(err, backupstore.ErrNotFound), errors.Is(err, ErrDamaged), err == nil && m.Series == "":
		return nil // this says nothing about shared files
	case err == nil:
		text := strings.NewReader(name + " has failed a check\n")
		err = st.Put(ctx, m.key(unsharedName), text, text.Size())
	}
	if err != nil {
		return fmt.Errorf("the next backup may share the files of %s; run synod backup test on it: %w", name, err)
	}
	return nil
}

// claim says that a backup uses the files of a series.
type claim struct{ series, backup string }

func (c claim) key() string { return claimDir + c.series + "." + c.backup }

func (c claim) put(ctx context.Context, st backupstore.Store) error {
	text := strings.NewReader(c.backup + " uses " + seriesDir(c.series) + "\n")
	return st.Put(ctx, c.key(), text, text.Size())
}

// claims returns the claims of a store for which keep is true.
func claims(ctx context.Context, st backupstore.Store, keep func(claim) bool) (found []claim, err error) {
	objects, err := st.List(ctx, claimDir)
	for _, o := range objects {
		var c claim
		c.series, c.backup, _ = strings.Cut(strings.TrimPrefix(o.Key, claimDir), ".")
		if seriesForm.MatchString(c.series) && keep(c) {
			found = append(found, c)
		}
	}
	return found, err
}

// Delete removes a backup, and the shared files that no other backup needs. It removes the manifest
// first, so that an interrupted Delete leaves no backup that looks complete. It can be repeated.
// If the error wraps ErrLocked, nothing was removed.
func Delete(ctx context.Context, st backupstore.Store, name string) error {
	if err := CheckName(name); err != nil {
		return err
	}
	objects, err := st.List(ctx, name+"/")
	if err != nil {
		return err
	}
	own, err := claims(ctx, st, func(c claim) bool { return c.backup == name })
	if err != nil {
		return err
	}
	if len(objects) == 0 && len(own) == 0 {
		backupstore.AbortUploads(ctx, st, name+"/")
		return fmt.Errorf("backup %s: %w", name, backupstore.ErrNotFound)
	}
	isManifest := func(o backupstore.Object) bool { return o.Key == name+"/"+manifestName }
	if slices.ContainsFunc(objects, isManifest) {
		if err := checkUnlocked(ctx, st, name, objects, own); err != nil {
			return err
		}
	} else {
		for _, c := range own {
			backupstore.AbortUploads(ctx, st, seriesDir(c.series))
		}
	}
	if err := st.Delete(ctx, name+"/"+manifestName); err != nil {
		return err
	}
	backupstore.AbortUploads(ctx, st, name+"/")
	if err := deleteAll(ctx, st, objects); err != nil {
		return err
	}
	for _, c := range own {
		if err := c.release(ctx, st); err != nil {
			return err
		}
	}
	return nil
}

// NameInUse reports whether a store has anything under a name: a backup, the claim of one that is being made, or
// what is left of one, such as its mark of damage.
func NameInUse(ctx context.Context, st backupstore.Store, name string) (bool, error) {
	objects, err := st.List(ctx, name+"/")
	if err != nil || len(objects) > 0 {
		return len(objects) > 0, err
	}
	found, err := claims(ctx, st, func(c claim) bool { return c.backup == name })
	return len(found) > 0, err
}

// DropPartial removes what a failed Create has left. It does nothing if the backup is complete.
func DropPartial(ctx context.Context, st backupstore.Store, name string) error {
	_, err := Read(ctx, st, name)
	if errors.Is(err, backupstore.ErrNotFound) {
		err = Delete(ctx, st, name)
	}
	if errors.Is(err, backupstore.ErrNotFound) {
		return nil
	}
	return err
}

// dropStale removes the claims of backups that have failed, which would keep the series and its snapshots for
// ever. c is the claim of the running backup, and a series has only one.
func (c claim) dropStale(ctx context.Context, st backupstore.Store) error {
	names, err := st.Dirs(ctx)
	if err != nil {
		return err
	}
	stale, err := claims(ctx, st, func(o claim) bool { return o.series == c.series && o != c && !slices.Contains(names, o.backup) })
	for _, o := range stale {
		if _, err := Read(ctx, st, o.backup); errors.Is(err, backupstore.ErrNotFound) {
			_ = st.Delete(ctx, o.key()) //nolint:errcheck // the store may retain it: the next backup retries
		}
	}
	return err
}

// release removes the claim of a backup that has no manifest, and the files that only this backup has needed.
func (c claim) release(ctx context.Context, st backupstore.Store) error {
	isOther := func(o claim) bool { return o.series == c.series && o != c }
	// Before the claims, so that it has no snapshot of a backup that begins after them.
	snapshots, err := st.List(ctx, seriesDir(c.series)+snapshotDir+"/")
	if err != nil {
		return err
	}
	others, err := claims(ctx, st, isOther)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		if err := dropUnused(ctx, st, snapshots, others); err != nil {
			return err
		}
		if err := dropOutdated(ctx, st, others); err != nil {
			return err
		}
		if err := st.Delete(ctx, c.key()); err != nil {
			return err
		}
		// If the others were deleted at the same time, they have seen this claim and left the series.
		if others, err = claims(ctx, st, isOther); err != nil || len(others) > 0 {
			return err
		}
	}
	backupstore.AbortUploads(ctx, st, seriesDir(c.series))
	objects, err := st.List(ctx, seriesDir(c.series))
	if err != nil {
		return err
	}
	if err := deleteAll(ctx, st, objects); err != nil {
		return err
	}
	others, err = claims(ctx, st, func(o claim) bool { return o != c && baseKey(o.series) == baseKey(c.series) })
	if err == nil && len(others) == 0 {
		err = st.Delete(ctx, baseKey(c.series))
	}
	if err != nil {
		return err
	}
	return st.Delete(ctx, c.key())
}

// dropUnused removes the snapshots of a series that none of its backups needs.
func dropUnused(ctx context.Context, st backupstore.Store, snapshots []backupstore.Object, users []claim) error {
	used := map[string]bool{}
	var newest File
	for _, c := range users {
		m, err := Read(ctx, st, c.backup)
		if errors.Is(err, backupstore.ErrNotFound) || errors.Is(err, ErrDamaged) || errors.Is(err, backupstore.ErrArchived) {
			return nil // the backup may be running, or of a later release: it may need any of them
		}
		if err != nil {
			return err
		}
		for _, f := range m.Files {
			used[m.key(f.Path)] = true
		}
		if f, at := m.snapshot(); m.Series == c.series && at > snapshotAt(newest.Path) {
			newest = f
		}
	}
	// The next backup may store a newer one again, under the same key.
	return deleteUnlocked(ctx, st, slices.DeleteFunc(snapshots, func(o backupstore.Object) bool {
		return used[o.Key] || snapshotAt(o.Key) >= snapshotAt(newest.Path)
	}))
}

// DropSnapshots removes the snapshots that Append has replaced in a backup. The last of them stays: a restore
// may be reading it.
func DropSnapshots(ctx context.Context, st backupstore.Store, m *Manifest) error {
	objects, err := st.List(ctx, m.Name+"/"+snapshotDir+"/")
	if err != nil {
		return err
	}
	_, at := m.snapshot()
	objects = slices.DeleteFunc(objects, func(o backupstore.Object) bool {
		return snapshotAt(o.Key) >= at || slices.ContainsFunc(m.Files, func(f File) bool { return m.key(f.Path) == o.Key })
	})
	slices.SortFunc(objects, func(a, b backupstore.Object) int { return cmp.Compare(snapshotAt(a.Key), snapshotAt(b.Key)) })
	return deleteUnlocked(ctx, st, objects[:max(len(objects)-1, 0)])
}

func deleteAll(ctx context.Context, st backupstore.Store, objects []backupstore.Object) error {
	if len(objects) == 0 {
		return nil
	}
	var total int64
	for _, o := range objects {
		total += o.SizeBytes
	}
	meter := progress.Begin(ctx, "deleting files", total)
	for _, o := range objects {
		if err := st.Delete(ctx, o.Key); err != nil {
			return err
		}
		meter.Add(o.SizeBytes)
	}
	return nil
}
