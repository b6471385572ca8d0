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

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// joinPieces makes one ledger file of the pieces that Fetch has copied to dir. All nodes of a service must have the same
// files, and a node that gets these entries by consensus would not end a file where a piece ends.
func (m *Manifest) joinPieces(ctx context.Context, dir string) error {
	pieces := m.pieces()
	if len(pieces) < 2 {
		return nil
	}
	meter := progress.Begin(ctx, "joining the last files", 0)
	entries := func(do func(raw []byte) error) error {
		for _, f := range pieces {
			file, err := os.Open(filepath.Clean(filepath.Join(dir, f.Path)))
			if err != nil {
				return err
			}
			n := chunkOf(f)
			err = scanEntries(meter.ReaderAt(file), f.SizeBytes, n.Start, n, do)
			err = errors.Join(err, file.Close())
			if err != nil {
				return err
			}
		}
		return nil
	}
	name := ledger.Name{Start: m.Open, End: m.Last, Committed: true}
	err := wholefile.InPlace(filepath.Join(dir, ledgerDir, name.String()), os.O_WRONLY|os.O_TRUNC, 0o600, func(out *os.File) error {
		return ledger.WriteChunk(out, entries)
	})
	for _, f := range pieces {
		if err == nil {
			err = wholefile.Remove(filepath.Join(dir, f.Path))
		}
	}
	return err
}

// compareWithPart returns ErrCut unless a ledger file of the nodes has the entries of the piece f.
func (f File) compareWithPart(ctx context.Context, other nodefiles.File) error {
	part := chunkOf(f)
	whole, _ := ledger.ParseName(other.Name)
	if whole.Start > part.Start {
		return ErrCut
	}
	meter := progress.Begin(ctx, "comparing the previous backup with the ledger", 0)
	r, err := other.OpenCounted(ctx, metered{meter})
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // only read
	h := sha256.New()
	err = ledger.WriteChunk(h, func(do func(raw []byte) error) error {
		return scanEntries(meter.ReaderAt(r), other.SizeBytes, whole.Start, part, do)
	})
	if err != nil {
		return fmt.Errorf("read %s: %w", other.Name, err)
	}
	if hex.EncodeToString(h.Sum(nil)) != f.SHA256 {
		return ErrCut
	}
	return nil
}

// scanEntries calls do for the wanted entries of a ledger file that begins with the entry start.
func scanEntries(r io.ReaderAt, size int64, start synod.SeqNo, wanted ledger.Name, do func(raw []byte) error) error {
	s, err := ledger.NewScanner(r, size, start)
	var e ledger.Entry
	for seqno := start; err == nil && seqno <= wanted.End; seqno++ {
		_, err = s.NextInto(&e)
		if err == nil && seqno >= wanted.Start {
			err = do(e.Raw)
		}
	}
	return err
}
