package backupjob

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"synod"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
)

// Restores spread a network's data: to its copies, and from the network that it was restored from. The search of an
// erasure takes the backups of a deleted predecessor for the network's own, because nobody else would erase them. All
// other relatives have other owners. So the server only looks at them, and tells no name.

// family is a network, with the other networks of which the server has a record.
type family struct {
	n        model.Network
	existing []model.Network
	deleted  []model.Deleted
	last     []model.Network // see Options.LastRecords
}

func (r *Runner) familyOf(ctx context.Context, n model.Network) (f family, err error) {
	f.n = n
	f.existing, err = r.o.Store.Networks(ctx, model.Filter{})
	f.existing = slices.DeleteFunc(slices.Clone(f.existing), func(other model.Network) bool { return other.ID.Key() == n.ID.Key() })
	if err == nil && r.o.Deleted != nil {
		f.deleted, err = r.o.Deleted(ctx)
	}
	if err == nil && r.o.LastRecords != nil {
		f.last, err = r.o.LastRecords(ctx)
	}
	return f, err
}

func (f family) hasExistingSource() bool {
	return slices.ContainsFunc(f.existing, func(other model.Network) bool { return f.n.Status.Continues(other.Status) })
}

// isFromAbroad reports whether the network was restored from one of which the server has no record.
func (f family) isFromAbroad() bool {
	hasDeletedSource := slices.ContainsFunc(f.deleted, func(d model.Deleted) bool { return f.n.Status.Continues(d.Status) })
	return len(f.n.Status.Inherited) > 0 && !hasDeletedSource && !f.hasExistingSource()
}

// owner tells the search which backups count as the network's own.
func (f family) owner() backup.Owner {
	n := f.n
	names := []string{n.ID.Name}
	if n.Desired.RestoreFrom != nil && !f.hasExistingSource() {
		names = append(names, model.ParseBackupName(n.Desired.RestoreFrom.Share).Network)
	}
	for _, d := range f.deleted {
		if n.Status.Continues(d.Status) {
			names = append(names, d.ID.Name)
		}
	}
	return backup.Owner{
		Network: n.ID.ResourceID(),
		Named: func(name string) bool {
			network := model.ParseBackupName(name).Network
			return network != "" && slices.ContainsFunc(names, func(own string) bool { return strings.EqualFold(own, network) })
		},
		Shared: func(service string) (synod.SeqNo, bool) {
			upTo, counts := n.Status.SharedWith(model.ServiceKey(service), f.deleted)
			return synod.SeqNo(upTo), counts
		},
	}
}

// elsewhere names the places outside the searched stores that may have the network's data from up to an entry.
func (r *Runner) elsewhere(ctx context.Context, f family, stores []searched, upTo uint64) (places []string, err error) {
	if upTo == 0 {
		return nil, nil
	}
	inOtherStore, err := r.otherStoresMayHave(ctx, f, stores, upTo)
	if inOtherStore {
		places = append(places, "backups in a store that neither the network nor the server's configuration names")
	}
	if f.n.IsAttached() {
		places = append(places, "the other parties' backups, those from before the network was attached, and the ledgers that hosts have set aside")
	}
	if slices.ContainsFunc(f.existing, func(other model.Network) bool { return r.relativeMayHave(ctx, f.n, other, true, upTo) }) {
		places = append(places, "another network that a restore has given the same history")
	}
	deleted := slices.Clone(f.last)
	for _, d := range f.deleted {
		deleted = append(deleted, d.Network)
	}
	if slices.ContainsFunc(deleted, func(other model.Network) bool { return r.deletedMayHave(ctx, f.n, other, upTo) }) {
		places = append(places, "the backups or disks of a deleted network with the same history")
	}
	return places, err
}

// deletedMayHave is relativeMayHave for a deleted network. No search of its own looks at its kept disks, its
// unfinished backups, or what its buckets keep.
func (r *Runner) deletedMayHave(ctx context.Context, n, other model.Network, upTo uint64) bool {
	if sharedUpTo(n, other) == 0 {
		return false
	}
	if r.relativeMayHave(ctx, n, other, false, upTo) {
		return true
	}
	if other.ID.Key() == n.ID.Key() {
		return false // n's own search has looked at all else under this name
	}
	var has bool
	stores, err := r.searchedStores(other)
	retaining, ok := r.o.Driver.(driver.Retaining)
	if ok && err == nil {
		has, err = retaining.HasOtherCopies(ctx, r.o.Key(other.ID))
	}
	return has || err != nil || slices.ContainsFunc(stores, func(st searched) bool {
		found, err := backup.FindRemains(ctx, st.Store, relativeOwner(n, other), backup.Erased{SeqNo: synod.SeqNo(upTo)})
		return err != nil || found.Holder != "" || r.mayHide(ctx, other, st, found)
	})
}

// relativeOwner selects the backups of another network, and tells how much of n's history each has.
func relativeOwner(n, other model.Network) backup.Owner {
	return backup.Owner{
		Network: other.ID.ResourceID(),
		Named:   func(name string) bool { return strings.EqualFold(model.ParseBackupName(name).Network, other.ID.Name) },
		Shared: func(service string) (synod.SeqNo, bool) {
			key := model.ServiceKey(service)
			if !slices.Contains(other.Status.OwnServices(), key) {
				return 0, false
			}
			return synod.SeqNo(sharedByKey(n, other, key)), true
		},
	}
}

// sharedByKey returns the last entry of n's ledger that a backup of another network has, if this key has signed it.
func sharedByKey(n, other model.Network, key string) uint64 {
	if n.Status.HasHad(key) {
		return n.Status.SharedUpTo(key)
	}
	return min(sharedUpTo(n, other), other.Status.SharedUpTo(key))
}

// sharedUpTo returns the last entry that the ledgers of two networks both have.
func sharedUpTo(n, other model.Network) (shared uint64) {
	for _, key := range other.Status.Lineage() {
		if n.Status.HasHad(key) {
			shared = max(shared, min(n.Status.SharedUpTo(key), other.Status.SharedUpTo(key)))
		}
	}
	return shared
}

// otherStoresMayHave goes by the server's records of the backups that it has made, or has restored the network from.
func (r *Runner) otherStoresMayHave(ctx context.Context, f family, stores []searched, upTo uint64) (bool, error) {
	isSearched := func(address string) bool {
		return slices.ContainsFunc(stores, func(st searched) bool { return sameStore(st.address, address) })
	}
	made, err := r.recentlyMade(ctx, f.n) // a pod has no other record
	if err != nil {
		return false, err
	}
	made = slices.DeleteFunc(made, func(b model.BackupRecord) bool { return isSearched(b.Target) })
	files, err := filepath.Glob(filepath.Join(r.baseDir(f.n.ID), madePrefix+"*.json"))
	if err != nil {
		return false, err
	}
	var inFiles []model.BackupRecord
	for _, file := range files {
		if slices.ContainsFunc(stores, func(st searched) bool { return file == r.madePath(f.n.ID, st) }) {
			continue
		}
		recorded, err := readMade(file)
		if err != nil {
			return false, err
		}
		for _, b := range recorded { // an operation's record lacks how far the backup is erased
			made = slices.DeleteFunc(made, func(other model.BackupRecord) bool { return other.Share == b.Share })
		}
		inFiles = append(inFiles, recorded...)
	}
	if from := f.n.Desired.RestoreFrom; from != nil && from.Share != "" && !isSearched(from.Target) {
		b, err := r.Find(ctx, from.Target, from.Share)
		if !errors.Is(err, model.ErrNotFound) {
			made = append(made, b) // after another error, b is zero, and so counts
		}
	}
	return slices.ContainsFunc(slices.Concat(made, inFiles), func(b model.BackupRecord) bool {
		shared, counts := f.n.Status.SharedWith(b.Service, f.deleted)
		return counts && min(b.Erased, shared) < upTo
	}), nil
}

// relativeMayHave reports whether another network's nodes or backups may have n's data from up to an entry. Backups that
// cannot be read may.
func (r *Runner) relativeMayHave(ctx context.Context, n, other model.Network, hasNodes bool, upTo uint64) bool {
	shared := sharedUpTo(n, other)
	if shared == 0 {
		return false
	}
	// Only the network's own search sees its kept disks, its unfinished backups and what its buckets hide.
	isClean := slices.Contains([]string{reasonErased, reasonElsewhere}, other.Condition(model.ConditionHistoryErased).Reason)
	if hasNodes && (!isClean || min(shared, other.Status.Retention.OrZero().Erased) < upTo) {
		return true
	}
	backups, err := r.backupsOf(ctx, other)
	return err != nil || slices.ContainsFunc(backups, func(m *backup.Manifest) bool {
		return min(sharedByKey(n, other, model.ServiceKey(m.Service)), uint64(m.Erased.SeqNo)) < upTo
	})
}

// backupsOf returns the backups that a network has made in its own store and in the named ones.
func (r *Runner) backupsOf(ctx context.Context, n model.Network) (all []*backup.Manifest, err error) {
	stores, err := r.searchedStores(n)
	if err != nil {
		return nil, err
	}
	for _, st := range stores {
		names, err := namesOf(ctx, st, n.ID)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			m, err := backup.Read(ctx, st, name)
			switch {
			case errors.Is(err, backupstore.ErrNotFound):
			case err != nil:
				return nil, err
			case slices.Contains(n.Status.OwnServices(), model.ServiceKey(m.Service)):
				all = append(all, m)
			}
		}
	}
	return all, nil
}
