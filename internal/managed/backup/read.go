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
	"synod/internal/store/check"
	"synod/internal/verify/ledgercheck"
)

// ErrDamaged is wrapped by errors about a backup whose files do not match its manifest, or whose
// ledger does not verify.
var ErrDamaged = errors.New("the backup is damaged")

// Check is the result of verifying a backup.
type Check struct {
	Manifest *Manifest
	Files    int
	Bytes    int64
	Entries  uint64     // number of ledger entries
	Good     synod.TxID // last transaction that a valid signature covers; a recovery continues from it
	Services []check.Service
}

// ServiceCertificate returns the certificate of the last service in the ledger, PEM; "" if the
// ledger contains none.
func (c *Check) ServiceCertificate() string {
	if len(c.Services) == 0 {
		return ""
	}
	return c.Services[len(c.Services)-1].Certificate
}

// SignedBy returns the key ID of the last service in the ledger if it has signed the ledger, or "".
// Anybody can append an entry that only names a service.
func (c *Check) SignedBy() string {
	if n := len(c.Services); n > 0 && c.Services[n-1].Since.SeqNo <= c.Good.SeqNo {
		return c.Services[n-1].KeyID
	}
	return ""
}

// PreviousCertificates returns the certificates of all earlier services in the ledger, oldest
// first, PEM.
func (c *Check) PreviousCertificates() []string {
	var all []string
	for i := range len(c.Services) - 1 {
		all = append(all, c.Services[i].Certificate)
	}
	return all
}

// Verifier verifies a ledger. It is Sparse or Full.
type Verifier func(ctx context.Context, dirs ...string) (*ledgercheck.Report, error)

// Full checks every signature of a ledger.
func Full(ctx context.Context, dirs ...string) (*ledgercheck.Report, error) {
	return ledgercheck.Inspect(ctx, ledgercheck.Options{}, dirs...)
}

// Sparse checks the last signature of each identity.
func Sparse(ctx context.Context, dirs ...string) (*ledgercheck.Report, error) {
	return ledgercheck.Inspect(ctx, ledgercheck.Options{Sparse: true}, dirs...)
}

// Fetch copies a backup to dir/ledger and dir/snapshots, and verifies it: each file against the manifest,
// then the ledger. The two directories must be empty, missing, or those of an [Interrupted] Fetch, which
// then continues.
//
// The error wraps ErrNotFound if the backup does not exist, ErrDamaged if it does not verify, and
// both if a file is missing. After ErrDamaged, Fetch removes the copied files.
func Fetch(ctx context.Context, st Store, name, dir string, verify Verifier) (found *Check, err error) {
	m, err := Read(ctx, st, name)
	if err != nil {
		return nil, err
	}
	files, _, err := m.contents(ctx, st, 1)
	if err != nil {
		return nil, err
	}
	if err := beginDownload(dir, files); err != nil {
		return nil, err
	}
	var report *ledgercheck.Report
	if err = m.download(ctx, st, files, dir); err == nil {
		report, err = verify(ctx, filepath.Join(dir, ledgerDir))
		err = m.ledgerError(ctx, err)
	}
	switch {
	case errors.Is(err, ErrDamaged):
		return nil, errors.Join(err, dropDownload(dir))
	case err != nil:
		return nil, err
	}
	whole := *m
	whole.Files, whole.Earlier = files, nil
	return checkOf(&whole, len(files), report), endDownload(dir)
}

func checkOf(m *Manifest, files int, r *ledgercheck.Report) *Check {
	return &Check{Manifest: m, Files: files, Bytes: m.SizeBytes(), Entries: r.Entries, Good: r.Good, Services: r.Services}
}

// ledgerError explains an error of package check. An interruption says nothing about the backup, nor does a failure
// of this machine's disk.
func (m *Manifest) ledgerError(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil || errors.As(err, new(*os.PathError)) {
		return err
	}
	return fmt.Errorf("backup %s: %w: %w", m.Name, ErrDamaged, err)
}

// open opens a file of the backup.
func (m *Manifest) open(ctx context.Context, st Store, f File) (io.ReadCloser, error) {
	r, err := st.Get(ctx, m.key(f.Path))
	if errors.Is(err, ErrNotFound) {
		return nil, m.damagedFile(f, fmt.Errorf("%s is missing: %w", f.Path, err))
	}
	return r, err
}

// copyFile writes a file of the backup to w, and checks it against the manifest.
func (m *Manifest) copyFile(ctx context.Context, st Store, f File, w io.Writer) error {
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
	n, err := io.Copy(io.MultiWriter(w, h), io.LimitReader(&contextReader{ctx, r}, f.SizeBytes))
	if err != nil {
		return false, err
	}
	more, err := io.Copy(io.Discard, io.LimitReader(r, 1))
	return n == f.SizeBytes && more == 0 && hex.EncodeToString(h.Sum(nil)) == f.SHA256, err
}

// Verify verifies a backup as Fetch does, in a temporary directory below scratch, and removes the
// copy. A scratch of "" stands for the system's directory for temporary files.
func Verify(ctx context.Context, st Store, name, scratch string, verify Verifier) (*Check, error) {
	dir, err := os.MkdirTemp(scratch, "synod-verify-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	return Fetch(ctx, st, name, dir, verify)
}
