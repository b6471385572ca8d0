package takeover

import (
	"cmp"
	"context"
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
func NewerSnapshot(ctx context.Context, to, ledgerDir, certificate string, others []string) error {
	own, err := NewestSnapshot(to)
	if err != nil {
		return err
	}
	var newer []candidate
	for _, dir := range others {
		entries, _ := os.ReadDir(dir) // the recovery does not depend on these disks
		for _, e := range entries {
			name, ok := ledger.ParseSnapshotName(e.Name())
			if ok && name.Committed && name.SeqNo > own.SeqNo && e.Type().IsRegular() {
				newer = append(newer, candidate{name, filepath.Join(dir, e.Name())})
			}
		}
	}
	slices.SortFunc(newer, func(a, b candidate) int { return cmp.Compare(b.name.SeqNo, a.name.SeqNo) })
	for _, c := range newer {
		if c.usable(ctx, ledgerDir, certificate) {
			return wholefile.Gather(ctx, to, []wholefile.Source{{Path: c.path, Immutable: true}})
		}
	}
	return nil
}

// candidate is a snapshot of another node.
type candidate struct {
	name ledger.SnapshotName
	path string
}

func (c candidate) usable(ctx context.Context, ledgerDir, certificate string) bool {
	evidence := signedEntry(ledgerDir, c.name.Evidence)
	if evidence == nil {
		return false
	}
	f, err := hostfile.Open(c.path, os.O_RDONLY)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // only read
	info, err := f.Stat()
	if err != nil {
		return false
	}
	file := progress.Begin(ctx, "verifying the snapshot", info.Size()).ReaderAt(f)
	_, err = snapshot.Verify(file, info.Size(), snapshot.Origin{Service: certificate, Evidence: evidence}.Trust(c.name))
	return err == nil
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
		return lastEntry(c, func(e *ledger.Entry) bool { return e.TxID.SeqNo == seqno })
	}
	return nil
}
