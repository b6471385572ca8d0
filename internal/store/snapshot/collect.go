package snapshot

import (
	"errors"
	"slices"
	"time"

	"synod"
	"synod/internal/store/ledger"
)

// idleMin is how long a snapshot is kept after it was read, because clients fetch it in
// several ranges.
const idleMin = 5 * time.Minute

// busyMax is the maximum number of snapshots that are kept only because they are being
// read. Everybody can read them, and this must not fill the disk.
const busyMax = 3

// The limits of a node whose operator has chosen none. CCF keeps all snapshots, and its tools rely on that.
// So small snapshots stay, but large ones cannot fill the disk.
const (
	ownCountMin = 5
	ownSizeMax  = 1 << 30 // bytes
)

// Collect removes old committed snapshots from the main directory, and returns their paths.
// It keeps the newest keep snapshots. Of the others, it keeps the newest busyMax that are
// being read. If keep is 0, it removes only those that surplus returns.
func (d *Dir) Collect(keep int) (removed []string, err error) {
	found, err := d.list(d.cfg.Main, false)
	if err != nil {
		return nil, err
	}
	sortBest(found)
	unwanted := found[min(keep, len(found)):]
	if keep == 0 {
		unwanted = d.surplus(found)
	}
	busy := 0
	for _, old := range unwanted {
		if d.isProtected(old.Name) {
			continue
		}
		ok, err := d.removeUnless(busy < busyMax, old.Path)
		if err != nil {
			return removed, err
		}
		if ok {
			removed = append(removed, old.Path)
			d.disown(old.Name)
		} else {
			busy++
		}
	}
	if len(removed) > 0 {
		if err := d.cfg.FS.SyncDir(d.cfg.Main); err != nil {
			return removed, ioError("sync", d.cfg.Main, err)
		}
	}
	return removed, nil
}

// surplus returns the snapshots that exceed both ownCountMin and ownSizeMax. found is sorted, best first.
// Only the files that this Dir has published count. An operator has put the others there, perhaps as their only
// copy, and their names prove nothing.
func (d *Dir) surplus(found []Found) []Found {
	d.mu.Lock()
	defer d.mu.Unlock()
	own := slices.DeleteFunc(slices.Clone(found), func(f Found) bool { return !d.own[f.Name] })
	var size int64
	for i, f := range own {
		size += f.Size
		if i >= ownCountMin && size > d.ownSizeMax {
			return own[i:]
		}
	}
	return nil
}

// disown follows a removal. If the name appears again, an operator has brought the file back.
func (d *Dir) disown(name ledger.SnapshotName) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.own, name)
}

// Protect names the snapshot that has the only verified copy of the state before pruned ledger files. The Dir never
// removes it, until another one is named.
func (d *Dir) Protect(name ledger.SnapshotName) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.protected = name
}

func (d *Dir) isProtected(name ledger.SnapshotName) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.protected == name
}

// RemoveBefore removes the snapshots of states before a seqno, also if they are being read. It returns the paths of those
// that remain, because they are read-only or protected.
func (d *Dir) RemoveBefore(seqno synod.SeqNo) (remain []string, err error) {
	found, err := d.List()
	removed := false
	for _, old := range found {
		switch {
		case old.Name.SeqNo >= seqno:
		case old.ReadOnly || d.isProtected(old.Name):
			remain = append(remain, old.Path)
		default:
			_, failed := d.removeUnless(false, old.Path)
			removed, err = true, errors.Join(err, failed)
		}
	}
	if !removed || err != nil {
		return remain, err
	}
	if err := d.cfg.FS.SyncDir(d.cfg.Main); err != nil {
		return remain, ioError("sync", d.cfg.Main, err)
	}
	return remain, nil
}

// removeUnless removes a file. With spare, it keeps a file that is being read; see
// Dir.open. A process that has a removed file open can still read it.
func (d *Dir) removeUnless(spare bool, path string) (bool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if path == d.path(d.protected.String()) { // it has become protected since the caller looked
		return false, nil
	}
	u := d.use[path]
	busy := u.open > 0 || d.cfg.Now().Sub(u.last) < idleMin
	if spare && busy {
		return false, nil
	}
	if !busy {
		delete(d.use, path)
	}
	return true, d.remove(path)
}
