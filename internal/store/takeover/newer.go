package takeover

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/wholefile"
)

// NewerSnapshot adds the newest usable snapshot of some other directories to the directory to, unless that has one
// that is as new. A snapshot is usable if the service with this certificate has signed it, and the ledger in
// ledgerDir records it: keepers and verifying clients accept no recovery from another.
//
// A pruned ledger is of no use without a snapshot at or after snapshot.Needed. So the one in to then counts only if it
// is usable. If the present identity has none, as after two recoveries in a row, one of an earlier identity serves.
func NewerSnapshot(ctx context.Context, to, ledgerDir, certificate string, others []string) error {
	own, err := NewestSnapshot(to)
	if err != nil {
		return err
	}
	needed, err := snapshot.NeededIn(ledgerDir)
	if err != nil {
		return err
	}
	newer := candidates(own.SeqNo+1, others...)
	if needed > 0 {
		newer = candidates(needed, append([]string{to}, others...)...)
	}
	for _, c := range newer {
		if c.usable(ctx, ledgerDir, certificate) {
			return c.addTo(ctx, to)
		}
	}
	if needed == 0 {
		return nil
	}
	// On hardware, only the snapshot from which the last recovery began will do. The ledger's own node has kept that.
	for _, c := range append(candidates(needed, to), candidates(needed, others...)...) {
		if c.usableAfterRecoveries(ctx, ledgerDir, certificate) {
			return c.addTo(ctx, to)
		}
	}
	return nil // the node refuses to start, and says why
}

// candidate is a snapshot of another node.
type candidate struct {
	name ledger.SnapshotName
	path string
}

// candidates returns the committed snapshots from a seqno on, newest first, and then in the order of the directories.
func candidates(from synod.SeqNo, dirs ...string) (found []candidate) {
	for _, dir := range dirs {
		entries, _ := os.ReadDir(dir) // the recovery does not depend on these disks
		for _, e := range entries {
			name, ok := ledger.ParseSnapshotName(e.Name())
			if ok && name.Committed && name.SeqNo >= from && e.Type().IsRegular() {
				found = append(found, candidate{name, filepath.Join(dir, e.Name())})
			}
		}
	}
	slices.SortStableFunc(found, func(a, b candidate) int { return cmp.Compare(b.name.SeqNo, a.name.SeqNo) })
	return found
}

// addTo puts a usable snapshot into a directory. Another file with its name there was tried first, so it is damaged.
func (c candidate) addTo(ctx context.Context, dir string) error {
	path := filepath.Join(dir, filepath.Base(c.path))
	if path == c.path {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return wholefile.Gather(ctx, dir, []wholefile.Source{{Path: c.path, Immutable: true}})
}

func (c candidate) usable(ctx context.Context, ledgerDir, certificate string) bool {
	evidence := signedEntry(ledgerDir, c.name.Evidence)
	return evidence != nil && c.passes(ctx, func(file io.ReaderAt, size int64) bool {
		_, err := snapshot.Verify(file, size, snapshot.Origin{Service: certificate, Evidence: evidence}.Trust(c.name))
		return err == nil
	})
}

// usableAfterRecoveries reports whether an earlier identity has signed the snapshot, and the ledger records it.
func (c candidate) usableAfterRecoveries(ctx context.Context, ledgerDir, certificate string) bool {
	return c.passes(ctx, func(file io.ReaderAt, size int64) bool {
		origin, err := snapshot.FindOrigin(file, size, c.name, certificate, []string{ledgerDir})
		return err == nil && origin.Evidence != nil
	})
}

// passes is false if the file cannot be opened.
func (c candidate) passes(ctx context.Context, test func(file io.ReaderAt, size int64) bool) bool {
	f, err := hostfile.Open(c.path, os.O_RDONLY)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // only read
	info, err := f.Stat()
	if err != nil {
		return false
	}
	return test(progress.Begin(ctx, "verifying the snapshot", info.Size()).ReaderAt(f), info.Size())
}

// signedEntry returns an entry of a ledger directory. It returns nil unless a signature follows the entry, because a
// recovery would drop it. Every file but the newest ends with a signature.
func signedEntry(dir string, seqno synod.SeqNo) *ledger.Entry {
	chunks, _, err := ledger.List(dir)
	if err != nil {
		return nil
	}
	for _, c := range slices.Backward(chunks) {
		if c.Recovery || c.First > seqno {
			continue
		}
		signature := lastEntry(c, (*ledger.Entry).IsSignature)
		if signature == nil || signature.TxID.SeqNo <= seqno {
			return nil
		}
		return lastEntry(c, func(e *ledger.Entry) bool { return e.TxID.SeqNo == seqno && !e.Pruned })
	}
	return nil
}
