package backup

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"synod"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
)

// The backups of a series can be pruned to different entries. A file that has transactions which all of them lack is
// outdated. No later backup stores it again, because each builds on one of these.

// erasedIn returns up to which entry an object has no transaction of an application, and no row that one has deleted. ok is false
// if it has none at all.
func erasedIn(key string) (upTo synod.SeqNo, ok bool) {
	n, isChunk := nodefiles.CommittedChunk(path.Base(key))
	if isChunk {
		return max(n.Start-1, n.Pruned), n.Pruned < n.End
	}
	at := snapshotAt(key)
	return at, at > 0
}

func isOutdated(key string, erased synod.SeqNo) bool {
	upTo, ok := erasedIn(key)
	return ok && upTo < erased
}

// dropOutdated removes the outdated files of a series. users are all its claims.
func dropOutdated(ctx context.Context, st backupstore.Store, users []claim) error {
	var all []*Manifest
	for _, c := range users {
		m, err := Read(ctx, st, c.backup)
		if errors.Is(err, backupstore.ErrNotFound) || errors.Is(err, ErrDamaged) || errors.Is(err, backupstore.ErrArchived) {
			return nil // the backup may be running, and may have begun with the files of one that is gone
		}
		if err != nil {
			return err
		}
		if m.Series != c.series || m.Erased.SeqNo == 0 {
			return nil
		}
		all = append(all, m)
	}
	return dropOutdatedOf(ctx, st, all)
}

// dropOutdatedOf is dropOutdated for the backups that have their files in one directory. It leaves locked files for a later call.
func dropOutdatedOf(ctx context.Context, st backupstore.Store, users []*Manifest) error {
	if len(users) == 0 {
		return nil
	}
	erased := users[0].Erased.SeqNo
	for _, m := range users {
		erased = min(erased, m.Erased.SeqNo)
	}
	objects, err := st.List(ctx, users[0].key(""))
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(objects, func(o backupstore.Object) bool { return isOutdated(o.Key, erased) }) {
		return nil
	}
	// A manifest that is wrong about its own files must not cost them.
	used := map[string]bool{}
	for _, m := range users {
		files, lists, err := m.contents(ctx, st, 1)
		if err != nil {
			return err
		}
		for _, f := range slices.Concat(files, lists) {
			used[m.key(f.Path)] = true
		}
	}
	objects = slices.DeleteFunc(objects, func(o backupstore.Object) bool { return used[o.Key] })
	lists, err := outdatedLists(ctx, st, objects, erased)
	if err != nil {
		return err
	}
	files := slices.DeleteFunc(objects, func(o backupstore.Object) bool { return !isOutdated(o.Key, erased) })
	return deleteUnlocked(ctx, st, slices.Concat(lists, files))
}

// outdatedLists returns the lists among some objects that lead to an outdated file. They have only names, but each move
// of the horizon leaves new ones. Any other list may be that of a failed backup, which the next one is storing again.
func outdatedLists(ctx context.Context, st backupstore.Store, objects []backupstore.Object, erased synod.SeqNo) (outdated []backupstore.Object, err error) {
	later := map[string][]backupstore.Object{} // by the name of the list before them
	for _, o := range objects {
		if path.Base(path.Dir(o.Key)) != listDir {
			continue
		}
		l, err := peekList(ctx, st, o.Key)
		switch {
		case err != nil:
			return nil, err
		case slices.ContainsFunc(l.Files, func(f File) bool { return isOutdated(f.Path, erased) }):
			outdated = append(outdated, o)
		case l.Earlier != nil:
			name := path.Base(l.Earlier.path())
			later[name] = append(later[name], o)
		}
	}
	for i := 0; i < len(outdated); i++ {
		name := path.Base(outdated[i].Key)
		outdated = append(outdated, later[name]...)
		delete(later, name)
	}
	return outdated, nil
}

// peekList reads a list that no manifest leads to. It is empty if it is gone or damaged.
func peekList(ctx context.Context, st backupstore.Store, key string) (list, error) {
	r, err := st.Get(ctx, key)
	if errors.Is(err, backupstore.ErrNotFound) {
		return list{}, nil
	}
	if err != nil {
		return list{}, err
	}
	defer r.Close() //nolint:errcheck // only read
	text, err := io.ReadAll(io.LimitReader(r, listLimit))
	var l list
	_ = json.Unmarshal(text, &l) // what cannot be read stays
	return l, err
}

// Owner tells Erase which backups of a store have the data of a network.
type Owner struct {
	Network string                 // as in its manifests
	Named   func(name string) bool // the backup may be the network's
	// Shared returns whether the backups of a service are the network's, and up to which entry they have its present history.
	// It gets the certificate in a manifest, or "" for files that no manifest explains.
	Shared func(service string) (upTo synod.SeqNo, isOwn bool)
}

// Remains says how far a network's data in a store is erased.
type Remains struct {
	Erased Erased
	// Holder names the backup or file that has the next transactions, for people. It is "" if nothing has.
	Holder string
	// Objects is the number of objects that were looked at.
	Objects int
	// MayHide says why the store may keep deleted objects that no list shows, or is "".
	MayHide string
}

func (r *Remains) lower(to Erased, holder string) {
	if to.SeqNo < r.Erased.SeqNo {
		r.Erased = to
		r.Holder = holder
	}
}

// FindRemains finds out how far a store is erased, at most up to wanted. Unfinished backups count, and what a bucket keeps
// after its deletion. It believes what the store says, and changes nothing.
func FindRemains(ctx context.Context, st backupstore.Store, owner Owner, wanted Erased) (Remains, error) {
	return walkRemains(ctx, st, owner, wanted, false)
}

// Erase is FindRemains, but removes the network's outdated files, which a running backup or a lock may have kept.
func Erase(ctx context.Context, st backupstore.Store, owner Owner, wanted Erased) (Remains, error) {
	return walkRemains(ctx, st, owner, wanted, true)
}

func walkRemains(ctx context.Context, st backupstore.Store, owner Owner, wanted Erased, removes bool) (Remains, error) {
	found := Remains{Erased: wanted}
	seen, err := backupstore.WidestView(ctx, st)
	if err != nil {
		return found, err
	}
	found.MayHide = seen.MayHide
	dirs := []string{sharedDir + seriesPrefix(owner.Network)}
	var foreign, explained []string
	for _, name := range seen.TopDirs {
		if CheckName(name) != nil || !owner.Named(name) {
			continue
		}
		found.Objects++
		m, holder, err := readAnyVersion(ctx, st, name, seen.HasVersions)
		switch {
		case errors.Is(err, backupstore.ErrNotFound), errors.Is(err, ErrDamaged) && !errors.Is(err, ErrLaterFormat): // its files tell
			dirs = append(dirs, name+"/")
			continue
		case err != nil:
			return found, err
		}
		shared, isOwn := owner.Shared(m.Service)
		if !isOwn {
			foreign = append(foreign, m.key(""))
			continue
		}
		found.lower(m.Erased, holder)
		found.lower(Erased{SeqNo: shared}, holder)
		explained = append(explained, m.key(""))
		dirs = append(dirs, m.key(""))
	}
	if found.Erased.SeqNo == 0 {
		return found, nil
	}
	dirs = slices.DeleteFunc(dirs, func(dir string) bool {
		return dir != sharedDir+seriesPrefix(owner.Network) && isSeriesOf(dir, owner.Network)
	})
	if removes {
		// A failure shows below, as a file that stays. The credentials need not allow deletion.
		_ = dropAllOutdated(ctx, st, owner, dirs)
	}
	unexplained, _ := owner.Shared("")
	// holds returns up to which entry an object is erased. has is false if the object does not matter.
	holds := func(key string) (upTo synod.SeqNo, has bool) {
		upTo, has = erasedIn(key)
		isIn := func(dir string) bool { return strings.HasPrefix(key, dir) }
		if !slices.ContainsFunc(explained, isIn) {
			upTo = min(upTo, unexplained)
		}
		return upTo, has && upTo < wanted.SeqNo && !slices.ContainsFunc(foreign, isIn)
	}
	for _, dir := range dirs {
		objects, err := seen.List(ctx, dir)
		if err != nil {
			return found, err
		}
		uploads, err := backupstore.UploadsIn(ctx, st, dir)
		if err != nil {
			return found, err
		}
		found.Objects += len(objects) + len(uploads)
		for _, o := range objects {
			upTo, has := holds(o.Key)
			if has {
				found.lower(Erased{SeqNo: upTo}, "the file "+o.Key+", which no backup lists, but the store keeps")
			}
		}
		for _, u := range uploads {
			upTo, has := holds(u.Key)
			if has && u.Idle && removes {
				err = u.Abort()
				has = err != nil
			}
			if has {
				found.lower(Erased{SeqNo: upTo}, "an unfinished copy of the file "+u.Key)
			}
		}
	}
	return found, nil
}

func isSeriesOf(dir, network string) bool {
	return strings.HasPrefix(dir, sharedDir+seriesPrefix(network))
}

// readAnyVersion is Read, also for a backup that a bucket keeps after its deletion. It names the backup for people.
func readAnyVersion(ctx context.Context, st backupstore.Store, name string, hasVersions bool) (m *Manifest, shown string, err error) {
	m, err = Read(ctx, st, name)
	if !errors.Is(err, backupstore.ErrNotFound) || !hasVersions {
		return m, "the backup " + name, err
	}
	last, err := LastVersion(ctx, st, name)
	return last.Manifest, "the deleted backup " + name + ", which the bucket keeps as an earlier version", err
}

// dropAllOutdated removes the outdated files of a network's series, and of its backups in dirs that share none.
func dropAllOutdated(ctx context.Context, st backupstore.Store, owner Owner, dirs []string) error {
	all, err := claims(ctx, st, func(c claim) bool { return strings.HasPrefix(c.series, seriesPrefix(owner.Network)) })
	if err != nil {
		return err
	}
	users := map[string][]claim{}
	for _, c := range all {
		users[c.series] = append(users[c.series], c)
	}
	for _, some := range users {
		err = errors.Join(err, dropOutdated(ctx, st, some))
	}
	for _, dir := range dirs {
		m, unread := Read(ctx, st, strings.TrimSuffix(dir, "/"))
		if unread == nil && m.Series == "" {
			err = errors.Join(err, dropOutdatedOf(ctx, st, []*Manifest{m}))
		}
	}
	return err
}
