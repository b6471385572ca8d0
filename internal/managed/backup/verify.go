package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/verify/ledgercheck"
)

// Fetch, Verify, Create and the Scrubber share the one verification in this file.

var (
	// ErrDamaged is wrapped by errors about a backup whose files do not match its manifest, or whose
	// ledger or snapshot does not verify.
	ErrDamaged = errors.New("the backup is damaged")
	// ErrUnexpected is wrapped by errors about a consistent ledger that is another service's, or an older one. That
	// alone is no damage, because a user may have passed the wrong certificate. See AsDamage.
	ErrUnexpected = errors.New("the backup does not have the expected ledger")
)

// Options say what a verification trusts. The zero value refuses every backup.
type Options struct {
	// Trusted are the keys of which one must have signed the end of the ledger. They never come from the store.
	// An earlier key that one of them endorses counts too, for the transactions that the recovery has kept.
	Trusted trusted.List
	// TrustFile verifies the ledger in the place of Trusted, if it is set.
	TrustFile *ledgercheck.TrustFile
	// WithoutKey allows an empty Trusted. The result then only shows that the files are consistent.
	WithoutKey bool
	// Contains and Sparse are those of ledgercheck.Options.
	Contains synod.TxID
	Sparse   bool
	// Around adds the caller's own options to the check of the ledger. It may be nil.
	Around func(ledgercheck.Checker) ledgercheck.Checker
	// First makes Fetch leave out the ledger files before this entry, for which Around has a checkpoint.
	First synod.SeqNo
	// ForRestore ignores the manifest's certificate, because a recovery takes the ledger's. In a backup that was
	// made during a recovery, the manifest already names the next service.
	ForRestore bool

	// moreFiles is that of ledgercheck.Options.
	moreFiles bool
	// save and saveEvery are Save and SaveEvery of ledgercheck.Options.
	save      func(*ledgercheck.Checkpoint) error
	saveEvery int64

	// opaqueSnapshots is for the tests of storage, which have no key to sign snapshots of each size.
	opaqueSnapshots bool
}

// Progress is how far a growing backup is verified. Whoever keeps it must see to it that the files
// before the checkpoint keep their digests.
type Progress struct {
	Checkpoint *ledgercheck.Checkpoint `json:"checkpoint"`
	Snapshot   File                    `json:"snapshot,omitzero"` // the ledger has proved it
}

// AsDamage is for callers that know whose backup it must be. It makes ErrUnexpected an ErrDamaged too.
func AsDamage(name string, err error) error {
	if errors.Is(err, ErrUnexpected) {
		return damageError(name, err)
	}
	return err
}

func damageError(name string, cause error) error {
	return fmt.Errorf("backup %s: %w: %w", name, ErrDamaged, cause)
}

// verifyIn copies files to dir, which beginDownload has prepared, and verifies the backup. files has the ledger
// files from the checkpoint of done on. After a success, done includes them.
func (m *Manifest) verifyIn(ctx context.Context, st backupstore.Store, dir string, files []File, done *Progress, o Options) (*Check, error) {
	err := m.checkPruned(files)
	if err != nil {
		return nil, damageError(m.Name, err)
	}
	report, err := m.verifyLedger(ctx, st, dir, files, done.Checkpoint, o)
	if err != nil {
		return nil, err
	}
	found := &Check{
		Manifest: Unsigned{Manifest: m}, Files: countOf(m.Earlier, m.Files), Bytes: m.SizeBytes(),
		Entries: report.Entries, Good: report.Good, Services: report.Services, Trusted: report.Trusted, Contains: o.Contains,
	}
	if err := m.compareService(found, o); err != nil {
		return nil, err
	}
	if report.Floor != nil && report.Floor.Result != ledgercheck.FloorContained {
		found.Warnings = append(found.Warnings, report.Floor.Describe())
	}
	if !report.Unchecked.IsZero() {
		found.Warnings = append(found.Warnings, report.Unchecked.Describe())
	}
	if found.noRecoveryShares() {
		found.Warnings = append(found.Warnings, "the backup has no recovery shares, so nobody could open a restored service: back up again after the service has opened")
	}
	for _, f := range m.Files {
		if !isSnapshot(f) || f == done.Snapshot || o.opaqueSnapshots {
			continue
		}
		proved, err := m.verifySnapshot(ctx, st, dir, files, f, found.Services)
		switch {
		case err != nil:
			return nil, err
		case proved:
			done.Snapshot = f
		default:
			found.Warnings = append(found.Warnings, f.Path+" has a valid receipt, but the ledger lacks its evidence: only a restore with the recovery shares can prove it")
		}
	}
	done.Checkpoint = report.Checkpoint
	return found, nil
}

// verifyLedger copies files to dir, and verifies the ledger files among them.
func (m *Manifest) verifyLedger(ctx context.Context, st backupstore.Store, dir string, files []File, from *ledgercheck.Checkpoint, o Options) (*ledgercheck.Report, error) {
	verify := ledgercheck.TrustingEarlier(o.Trusted)
	if o.TrustFile != nil {
		verify = o.TrustFile.Verify
	} else if len(o.Trusted) == 0 {
		if !o.WithoutKey {
			return nil, trusted.ErrEmpty
		}
		verify = ledgercheck.Inspect
	}
	if o.Around != nil {
		verify = o.Around(verify)
	}
	if err := m.download(ctx, st, files, dir); err != nil {
		return nil, err
	}
	options := ledgercheck.Options{From: from, Contains: o.Contains, Sparse: o.Sparse, MoreFiles: o.moreFiles, Save: o.save, SaveEvery: o.saveEvery}
	report, err := verify(ctx, options, filepath.Join(dir, ledgerDir))
	switch {
	case err == nil, isLocalFault(ctx, err):
		return report, err
	case errors.As(err, new(*ledgercheck.MissingTransaction)), o.Around != nil && errors.Is(err, ledgercheck.ErrNotContinued):
		return nil, fmt.Errorf("%w: %w", ErrUnexpected, err)
	case errors.As(err, new(*ledgercheck.Mismatch)):
		return nil, fmt.Errorf("%w: %s", ErrUnexpected, err.Error()) // its hint is for the files of a node
	}
	return nil, damageError(m.Name, err)
}

// isLocalFault reports whether an error says nothing about the backup: it is an interruption, or a failure of this
// machine's disk.
func isLocalFault(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.As(err, new(*os.PathError))
}

// compareService compares the manifest's certificate with the ledger's. A server finds the keys for a restore by
// the manifest's, so it refuses a backup whose manifest names the service of another network.
func (m *Manifest) compareService(found *Check, o Options) error {
	if o.ForRestore || m.Service == "" {
		return nil
	}
	named, err := trusted.Parse([]byte(m.Service))
	if err != nil {
		return damageError(m.Name, fmt.Errorf("the certificate in its manifest: %w", err))
	}
	if named.Fingerprint() == found.Service().KeyID {
		return nil
	}
	difference := fmt.Sprintf("the manifest names the key %s, but %s has signed the ledger", named.Fingerprint(), found.Service().KeyID)
	// The continuous backup of a recovered service begins with the files of the previous one.
	_, namedIsTrusted := o.Trusted.Match(named.Certificate())
	namedIsEndorsed := slices.ContainsFunc(ledgercheck.EarlierOf(o.Trusted), func(key trusted.Earlier) bool {
		return key.Fingerprint() == named.Fingerprint()
	})
	if namedIsTrusted || namedIsEndorsed || (found.Trusted == nil && m.Continuous) {
		found.Warnings = append(found.Warnings, difference+": the backup was made during a recovery, or its files were replaced")
		return nil
	}
	return fmt.Errorf("%w: %s", ErrUnexpected, difference)
}

// inScratch calls do with a new directory below scratch that is ready for downloads, and removes it.
func inScratch(scratch string, do func(dir string) error) error {
	dir, err := os.MkdirTemp(scratch, "synod-verify-")
	if err != nil {
		return err
	}
	err = beginDownload(dir, nil)
	if err == nil {
		err = do(dir)
	}
	return errors.Join(err, os.RemoveAll(dir))
}
