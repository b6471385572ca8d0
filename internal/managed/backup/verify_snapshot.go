package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
)

// errSnapshot is wrapped by errors about a snapshot that has its digest, and is still not one of the ledger.
var errSnapshot = errors.New("is no valid snapshot of this ledger")

// verifySnapshot verifies a snapshot against the backup's ledger, which is verified and has these services. proved is
// false if the ledger lacks the transaction that records the snapshot. That is no damage: the transaction may be in a
// file that was not complete yet, or a recovery may have dropped it. dir already has the files copied.
func (m *Manifest) verifySnapshot(ctx context.Context, st backupstore.Store, dir string, copied []File, f File, services []check.Service) (proved bool, err error) {
	name, _ := ledger.ParseSnapshotName(path.Base(f.Path))
	entries, err := m.readEntries(ctx, st, dir, copied, name.SeqNo, name.Evidence)
	if err != nil {
		return false, err
	}
	if !slices.Contains(copied, f) {
		err = m.download(ctx, st, []File{f}, dir)
	}
	if err != nil {
		return false, err
	}
	trust := snapshot.Trust{Name: name}
	for _, s := range services {
		if s.Since.SeqNo <= name.SeqNo {
			trust.Service = []byte(s.Certificate)
		}
	}
	proved, err = matchSnapshot(ctx, dir, f, trust, entries[name.SeqNo], entries[name.Evidence])
	if err != nil && !isLocalFault(ctx, err) {
		err = m.damagedFile(f, fmt.Errorf("%s %w: %w", f.Path, errSnapshot, err))
	}
	return proved, err
}

// matchSnapshot verifies the receipt of a snapshot in dir. last and evidence are the ledger's entries at the two
// sequence numbers in its name, or nil.
func matchSnapshot(ctx context.Context, dir string, f File, trust snapshot.Trust, last, evidence *ledger.Entry) (proved bool, err error) {
	if last == nil || trust.Service == nil {
		return false, fmt.Errorf("the ledger has no state at transaction %d", trust.Name.SeqNo)
	}
	file, err := os.Open(filepath.Clean(filepath.Join(dir, f.Path)))
	if err != nil {
		return false, err
	}
	defer file.Close()
	verify := func() (*snapshot.Proof, error) {
		return snapshot.Verify(progress.Begin(ctx, "verifying the snapshot", f.SizeBytes).ReaderAt(file), f.SizeBytes, trust)
	}
	proof, err := verify()
	switch {
	case err != nil:
		return false, err
	case proof.Leaf != last.Leaf():
		return false, fmt.Errorf("it follows another transaction than %s", last.TxID)
	case evidence == nil || evidence.TxID != proof.Evidence:
		return false, nil
	}
	// The receipt alone could be that of an application's transaction, whose user has chosen the claims.
	trust.Evidence = func(synod.SeqNo) ([]byte, error) { return evidence.Raw, nil }
	_, err = verify()
	return err == nil, err
}

// readEntries returns those of the wanted entries that the backup has. It copies their files to dir, unless
// they are among those copied.
func (m *Manifest) readEntries(ctx context.Context, st backupstore.Store, dir string, copied []File, wanted ...synod.SeqNo) (map[synod.SeqNo]*ledger.Entry, error) {
	files, _, err := m.contents(ctx, st, slices.Min(wanted))
	if err != nil {
		return nil, err
	}
	found := map[synod.SeqNo]*ledger.Entry{}
	for _, seqno := range wanted {
		for _, f := range files {
			n, ok := nodefiles.CommittedChunk(path.Base(f.Path))
			if !ok || seqno < n.Start || seqno > n.End {
				continue
			}
			if !slices.Contains(copied, f) {
				err = m.download(ctx, st, []File{f}, dir)
				copied = append(slices.Clip(copied), f)
			}
			if err != nil {
				return nil, err
			}
			found[seqno] = entryIn(ctx, filepath.Join(dir, f.Path), seqno)
			if found[seqno] == nil {
				return nil, fmt.Errorf("cannot read transaction %d from the copy of %s: check the disk of %s", seqno, f.Path, dir)
			}
		}
	}
	return found, nil
}

// entryIn returns an entry of a ledger file, or nil if it cannot be read.
func entryIn(ctx context.Context, file string, seqno synod.SeqNo) *ledger.Entry {
	info, err := os.Stat(file)
	if err != nil {
		return nil
	}
	f := nodefiles.FileAt(file, info)
	for e, err := range f.Excerpt(ctx, ledger.Excerpt{Before: seqno + 1, Count: 1}) {
		if err == nil && e.TxID.SeqNo == seqno {
			return e.Entry
		}
	}
	return nil
}
