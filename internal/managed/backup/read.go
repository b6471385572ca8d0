package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"synod/internal/base/ctxtime"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/verify/ledgercheck"
)

// Fetch copies a backup to dir/ledger and dir/snapshots, and verifies it: each file against the manifest,
// then the ledger and the snapshot. The two directories must be empty, missing, or those of an [Interrupted]
// Fetch, which then continues.
//
// The error wraps ErrNotFound if the backup does not exist, ErrDamaged if it does not verify, and
// both if a file is missing. After ErrDamaged or ErrUnexpected, Fetch removes the copied files.
func Fetch(ctx context.Context, st backupstore.Store, name, dir string, o Options) (*Check, error) {
	m, err := Read(ctx, st, name)
	if err != nil {
		return nil, err
	}
	if o.First > 1 && m.Last < o.First {
		return nil, fmt.Errorf("%w: it ends at transaction %d, before the checkpoint: %w", ErrUnexpected, m.Last, ledgercheck.ErrNotContinued)
	}
	files, _, err := m.contents(ctx, st, max(o.First, 1))
	if err != nil {
		return nil, err
	}
	if err := beginDownload(dir, files); err != nil {
		return nil, err
	}
	whole := *m
	if o.First <= 1 {
		whole.Files, whole.Earlier = files, nil
	}
	found, err := whole.verifyIn(ctx, st, dir, files, &Progress{}, o)
	switch {
	case errors.Is(err, ErrDamaged), errors.Is(err, ErrUnexpected):
		return nil, errors.Join(err, dropDownload(dir))
	case err != nil:
		return nil, err
	}
	if o.First <= 1 { // otherwise some pieces may be left out, and no node can use the files
		err = m.joinPieces(ctx, dir)
	}
	if err != nil {
		return nil, err
	}
	return found, endDownload(dir)
}

// open opens a file of the backup.
func (m *Manifest) open(ctx context.Context, st backupstore.Store, f File) (io.ReadCloser, error) {
	r, err := st.Get(ctx, m.key(f.Path))
	if errors.Is(err, backupstore.ErrNotFound) {
		return nil, m.damagedFile(f, fmt.Errorf("%s is missing: %w", f.Path, err))
	}
	return r, err
}

// copyFile writes a file of the backup to w, and checks it against the manifest.
func (m *Manifest) copyFile(ctx context.Context, st backupstore.Store, f File, w io.Writer) error {
	r, err := m.open(ctx, st, f)
	if err != nil {
		return err
	}
	defer r.Close()
	return m.checkFile(ctx, f, r, w)
}

// checkFile copies r to w, and returns an error if this was not the file f.
func (m *Manifest) checkFile(ctx context.Context, f File, r io.Reader, w io.Writer) error {
	same, err := f.matches(ctx, r, w)
	if err != nil {
		return fmt.Errorf("fetch %s: %w", f.Path, err)
	}
	if !same {
		return m.damagedFile(f, fmt.Errorf("the size or SHA-256 of %s is wrong (SHA-256 in the manifest: %s)", f.Path, f.SHA256))
	}
	return nil
}

// matches copies at most the file's size from r to w, and reports whether r was this file.
func (f File) matches(ctx context.Context, r io.Reader, w io.Writer) (bool, error) {
	h := sha256.New()
	n, err := io.Copy(io.MultiWriter(w, h), io.LimitReader(ctxtime.Reader(ctx, r), f.SizeBytes))
	if err != nil {
		return false, err
	}
	more, err := io.Copy(io.Discard, io.LimitReader(r, 1))
	return n == f.SizeBytes && more == 0 && hex.EncodeToString(h.Sum(nil)) == f.SHA256, err
}

// Verify verifies a backup as Fetch does, in a temporary directory below scratch, and removes the
// copy. A scratch of "" stands for the system's directory for temporary files.
func Verify(ctx context.Context, st backupstore.Store, name, scratch string, o Options) (*Check, error) {
	dir, err := os.MkdirTemp(scratch, "synod-verify-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	return Fetch(ctx, st, name, dir, o)
}
