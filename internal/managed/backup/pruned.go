package backup

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
)

// If members have voted for retention, the nodes replace old ledger files by pruned ones, which cannot be replayed. A
// snapshot is then the only copy of the earlier state. So a backup with a pruned file has a snapshot at or after the last
// pruned entry, and the entry that records this snapshot. Without that entry, members would get a warning at the
// restore, and keepers and verifying clients would not accept it.

// Erased says that a copy has no transaction of an application up to an entry, and no row that one of them has deleted.
type Erased struct {
	SeqNo synod.SeqNo `json:"seqno"`
	Time  int64       `json:"time,omitempty"` // of that entry, in seconds since 1970; 0 if it is not known
}

// checkPruned returns an error if a backup lacks the snapshot that some of its files need.
func (m *Manifest) checkPruned(files []File) error {
	pruned := m.Pruned
	for _, f := range files {
		pruned = max(pruned, chunkOf(f).Pruned)
	}
	_, at := m.snapshot()
	switch {
	case m.Erased.SeqNo > pruned:
		return fmt.Errorf("its manifest says that it is erased up to transaction %d, but it is pruned only up to %d", m.Erased.SeqNo, pruned)
	case pruned > 0 && (at < pruned || at > m.Last):
		return fmt.Errorf("it is pruned up to transaction %d and has no snapshot between there and its end, so nothing can restore the state", pruned)
	}
	return nil
}

// isErased reports whether a ledger file lacks all transactions of applications up to an entry.
func isErased(n ledger.Name, upTo synod.SeqNo) bool {
	return n.Start > upTo || n.Pruned >= min(n.End, upTo)
}

// oldestSnapshot returns the entry at or after which the backup's snapshot must be. origin is that of About. On hardware, a
// node refuses most snapshots from before the last recovery, and a pruned ledger cannot stand in for them.
func (m *Manifest) oldestSnapshot(origin synod.SeqNo) synod.SeqNo {
	if m.Pruned == 0 || origin > m.Last {
		return m.Pruned
	}
	return max(m.Pruned, origin)
}

// planSnapshot returns the snapshot that a backup should get, or nil. The backup has all its ledger files. With renew,
// it should have the source's newest one; isNewest reports whether it then has.
func (m *Manifest) planSnapshot(ctx context.Context, src nodefiles.Source, origin synod.SeqNo, renew bool) (taken *nodefiles.File, isNewest bool, err error) {
	_, at := m.snapshot()
	oldest := m.oldestSnapshot(origin)
	needed := at < oldest
	if !needed && !renew && !m.SnapshotDue() {
		return nil, false, nil
	}
	newest, err := src.Snapshot(ctx)
	if err != nil {
		return nil, false, fmt.Errorf("find the newest snapshot: %w", err)
	}
	var name ledger.SnapshotName
	if newest != nil {
		name, _ = ledger.ParseSnapshotName(newest.Name)
	}
	reach := name.SeqNo
	if m.Pruned > 0 {
		reach = name.Evidence
	}
	switch {
	case needed && name.SeqNo < m.Pruned:
		return nil, false, fmt.Errorf("the ledger is pruned up to transaction %d, and the nodes have no snapshot from there on, so nothing could restore the state: "+
			"keep the earlier backups, and see the nodes' logs", m.Pruned)
	case needed && name.SeqNo < oldest:
		return nil, false, fmt.Errorf("%w: the pruned ledger needs a snapshot from after the recovery at transaction %d, and the nodes have none yet: back up again while the network serves",
			nodefiles.ErrChanged, origin)
	case needed && reach > m.Last:
		return nil, false, fmt.Errorf("%w: the pruned ledger needs %s, but the complete ledger files end at transaction %d, before its evidence: back up again while the network serves",
			nodefiles.ErrChanged, newest.Name, m.Last)
	case name.SeqNo > at && reach <= m.Last:
		return newest, true, nil
	}
	return nil, name.SeqNo == at, nil
}

// checkSigned returns a check of a snapshot's copy against the certificate of the service. Append verifies no other file,
// but a bad snapshot must not replace the only good one.
func checkSigned(ctx context.Context, f nodefiles.File, service string) func(*os.File) error {
	return func(file *os.File) error {
		name, _ := ledger.ParseSnapshotName(f.Name)
		read := progress.Begin(ctx, "verifying the snapshot", f.SizeBytes).ReaderAt(file)
		_, err := snapshot.Verify(read, f.SizeBytes, snapshot.Trust{Service: []byte(service), Name: name})
		if err != nil && !isLocalFault(ctx, err) {
			return fmt.Errorf("it %w, which is pruned and needs one: %w", errSnapshot, err)
		}
		return err
	}
}

// hasErased reports whether the backup's files, with new ones, lack all transactions of applications up to an entry.
func (m *Manifest) hasErased(ctx context.Context, st backupstore.Store, news []nodefiles.File, upTo synod.SeqNo) (bool, error) {
	files, _, err := m.contents(ctx, st, m.Erased.SeqNo+1)
	if err != nil {
		return false, err
	}
	for _, f := range news {
		files = append(files, File{Path: ledgerDir + "/" + f.Name})
	}
	keeps := func(f File) bool { return !isSnapshot(f) && !isErased(chunkOf(f), upTo) }
	return m.Pruned >= upTo && !slices.ContainsFunc(files, keeps), nil
}

// replacePruned gives a new backup the pruned files of a source in the place of those of its base. It returns the size of
// what it had to send. The other files stay shared, or each move of the horizon would cost a copy of the whole ledger.
func (m *Manifest) replacePruned(ctx context.Context, st backupstore.Store, src nodefiles.Source, scratch string) (added int64, err error) {
	theirs, err := src.Ledger(ctx, m.Erased.SeqNo+1)
	if err != nil {
		return 0, fmt.Errorf("list the nodes' ledger files: %w", err)
	}
	own, _, err := m.contents(ctx, st, m.Erased.SeqNo+1)
	if err != nil {
		return 0, err
	}
	pairs := morePruned(own, theirs)
	if len(pairs) == 0 {
		return 0, nil
	}
	c := copier{st: st}
	for _, p := range pairs {
		c.totalBytes += p.pruned.SizeBytes
	}
	c.meter = progress.Begin(ctx, "copying the pruned files", c.totalBytes)
	replaced := map[File]File{}
	for _, p := range pairs {
		f := item{path: ledgerDir + "/" + p.pruned.Name, File: p.pruned}
		f.check = func(file *os.File) error { return m.checkReplacement(ctx, st, p, file, scratch) }
		sum, err := c.put(ctx, m.key(f.path), f)
		if err != nil {
			return 0, fmt.Errorf("copy %s: %w", f.path, err)
		}
		replaced[p.verified] = File{Path: f.path, SizeBytes: f.SizeBytes, SHA256: sum}
		m.Pruned = max(m.Pruned, chunkOf(replaced[p.verified]).Pruned)
	}
	return c.sentBytes, m.swap(ctx, st, chunkOf(pairs[0].verified).Start, replaced)
}

// replacement is a file of a backup, and the nodes' file that has fewer of its entries.
type replacement struct {
	verified File
	pruned   nodefiles.File
}

// morePruned returns the files of a backup that the nodes have pruned further, in order.
func morePruned(own []File, theirs []nodefiles.File) (pairs []replacement) {
	byStart := map[synod.SeqNo]nodefiles.File{}
	for _, f := range theirs {
		n, _ := nodefiles.CommittedChunk(f.Name)
		byStart[n.Start] = f
	}
	for _, f := range own {
		has := chunkOf(f)
		other, _ := nodefiles.CommittedChunk(byStart[has.Start].Name)
		if other.End == has.End && other.Pruned > has.Pruned {
			pairs = append(pairs, replacement{f, byStart[has.Start]})
		}
	}
	return pairs
}

// swap replaces ledger files from an entry on. Lists never change, so it writes new ones from there on.
func (m *Manifest) swap(ctx context.Context, st backupstore.Store, from synod.SeqNo, replaced map[File]File) error {
	parts := [][]File{m.Files}
	for m.Earlier != nil && m.Earlier.Last >= from {
		l, _, err := m.readList(ctx, st, m.Earlier)
		if err != nil {
			return err
		}
		parts = append(parts, l.Files)
		m.Earlier = l.Earlier
	}
	slices.Reverse(parts)
	var chunks, snapshots []File
	for _, f := range slices.Concat(parts...) {
		by, ok := replaced[f]
		switch {
		case path.Dir(f.Path) == snapshotDir:
			snapshots = append(snapshots, f)
		case ok:
			chunks = append(chunks, by)
		default:
			chunks = append(chunks, f)
		}
	}
	chunks, err := m.fold(ctx, st, chunks)
	m.Files = slices.Concat(chunks, snapshots)
	return err
}
