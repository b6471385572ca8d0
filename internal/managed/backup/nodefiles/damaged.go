package nodefiles

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"synod"
	"synod/internal/base/progress"
	snapshots "synod/internal/store/snapshot"
	"synod/internal/store/takeover"
)

// inspectMax is the number of bytes at the end of a ledger in which damage is searched. Each recovery and
// each resume waits for the search, and the other disks have the older entries too.
const inspectMax = 64 << 20

// Damaged reports whether a ledger directory may have entries that cannot be read: a file does not open, or
// one of the newest is not in the format, or differs from its signatures. A recovery would end
// there, and drop all later entries. A last entry that a crash has cut off is no damage. Nor is a gap, which a new
// node has until it has fetched the earlier files, or a missing directory, because a node may end before it makes one.
// A link to nothing may be a disk that is not mounted. A pruned ledger without the snapshot that it needs is damaged too.
func Damaged(ctx context.Context, dir string) bool { return damagedWithin(ctx, dir, inspectMax) }

func damagedWithin(ctx context.Context, dir string, left int64) bool {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return false
	}
	if _, err := despiteShortage(os.ReadDir, dir); err != nil {
		return true
	}
	meter := progress.Begin(ctx, "looking for damage", 0)
	// Without the snapshots of the same node beside the ledger, no file is known to be before one.
	snapshot, _ := takeover.NewestSnapshot(filepath.Join(filepath.Dir(dir), "snapshots"))
	needed, err := despiteShortage(func(dir string) (synod.SeqNo, error) { return snapshots.NeededIn(dir) }, dir)
	if err != nil || snapshot.SeqNo < needed {
		return true
	}
	for _, n := range newestFirst(dir) {
		f, err := despiteShortage(os.Open, filepath.Clean(filepath.Join(dir, n.String())))
		if err != nil {
			return true
		}
		info, err := f.Stat()
		bad := err != nil
		switch {
		case bad, left <= 0:
		case n.Committed && n.End <= snapshot.SeqNo && info.Size() > left: // a recovery does not replay this file
			bad = takeover.IsEndDamaged(f, info.Size(), n, left)
		default:
			bad = takeover.IsDamaged(f, info.Size(), n)
		}
		if f.Close() != nil || bad {
			return true
		}
		left -= info.Size()
		meter.Add(info.Size())
	}
	return false
}
