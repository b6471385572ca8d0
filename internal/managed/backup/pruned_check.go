package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
)

// checkReplacement returns an error unless a node's pruned file is what remains of the backup's verified file. So it lacks
// no vote, and the checkpoint of the base holds for it too. Verifying it by its signatures would read the whole backup again.
func (m *Manifest) checkReplacement(ctx context.Context, st backupstore.Store, p replacement, pruned *os.File, scratch string) error {
	name, _ := nodefiles.CommittedChunk(p.pruned.Name)
	wanted := sha256.New()
	err := inScratch(scratch, func(dir string) error {
		err := m.downloadFile(ctx, st, p.verified, filepath.Join(dir, p.verified.Path), io.Discard)
		if err != nil {
			return err
		}
		verified, err := os.Open(filepath.Clean(filepath.Join(dir, p.verified.Path)))
		if err != nil {
			return err
		}
		err = ledger.WritePruned(ctx, wanted, verified, p.verified.SizeBytes, chunkOf(p.verified), name.Pruned)
		return errors.Join(err, verified.Close())
	})
	if err != nil {
		return err
	}
	want := File{SizeBytes: p.pruned.SizeBytes, SHA256: hex.EncodeToString(wanted.Sum(nil))}
	same, err := want.matches(ctx, io.NewSectionReader(pruned, 0, p.pruned.SizeBytes), io.Discard)
	if err == nil && !same {
		return fmt.Errorf("it is not what remains of %s in the previous backup, so a vote may be left out: replace the primary, and back up again", p.verified.Path)
	}
	return err
}
