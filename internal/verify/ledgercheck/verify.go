package ledgercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
)

// Options adapt a verification. The zero value verifies every signature from the first entry on.
type Options struct {
	// From is the checkpoint of an earlier run. The files that it covers are not read, and need not exist.
	From *Checkpoint
	// Part limits the run to a range of entries. Do not set it together with From.
	Part *Part
	// Contains is a transaction that must be among the signed entries, unless it is zero.
	Contains synod.TxID
	// Sparse compares every signed root with the entries, but verifies only the last signature of each identity,
	// which covers the earlier ones. It is faster, and misses only an invalid signature that the service itself has
	// signed over. If anything is wrong, the result is that of a full run.
	Sparse bool
	// MoreFiles says that another run continues from the report's Checkpoint, with later files. The record for pruned
	// files may then come in those, and that run fails without it. Do not set it together with Visit or Save.
	MoreFiles bool

	// Visit gets the signed entries in order, after the verification. Of a damaged ledger, it gets those that are
	// signed before the fault. After a *Mismatch it gets none, and none of pruned files without their record. An entry that
	// retention has removed has Pruned set, and no writes. Its error ends the call.
	Visit func(Entry) error
	// VisitUnsigned makes Visit get the unsigned entries too.
	VisitUnsigned bool

	// Save gets a checkpoint at intervals, at an interruption, and after a success. Its error ends the call. Do not set it
	// together with Part.
	//
	// With Save, Visit cannot wait for the end of the verification. It gets the entries of committed files as the run
	// advances, so discard its results after an error.
	Save func(*Checkpoint) error
	// SaveEvery is the number of bytes that are read between two calls of Save. Zero stands for 64 MiB.
	SaveEvery int64
	// VisitState returns what Visit has made of the entries so far. A run with Save and Visit needs it. The caller
	// restores that state from From.Visited.
	VisitState func() ([]byte, error)

	// TrustFile.Verify sets these.
	demands     *demands
	successions *Successions
	// earlier are those of the trusted keys that count only for some transactions.
	earlier []trusted.Earlier
}

// Verify verifies that one of the trusted identities has signed the ledger in the directories.
//
// The report shows how far the verification came, even with an error. It is nil if nothing could be read.
// The error is a *check.Error for an entry that fails, a *ledger.CorruptError for missing entries and for bytes
// that are not in the format, a *Mismatch, an *Unproven, or a read error.
func Verify(ctx context.Context, keys trusted.List, o Options, dirs ...string) (*Report, error) {
	if len(keys) == 0 {
		return nil, trusted.ErrEmpty
	}
	return run(ctx, keys, o, dirs)
}

// Inspect is like Verify, but takes the keys that the ledger itself names. The report's Trusted is nil.
func Inspect(ctx context.Context, o Options, dirs ...string) (*Report, error) {
	return run(ctx, nil, o, dirs)
}

// Checker is Inspect, TrustFile.Verify, or the result of Trusting. Code that works with all takes one, so that its caller must choose.
type Checker func(ctx context.Context, o Options, dirs ...string) (*Report, error)

// Trusting returns Verify for these identities.
func Trusting(keys trusted.List) Checker {
	return func(ctx context.Context, o Options, dirs ...string) (*Report, error) {
		return Verify(ctx, keys, o, dirs...)
	}
}

func run(ctx context.Context, keys trusted.List, o Options, dirs []string) (*Report, error) {
	if !o.From.HasEntries() {
		o.From = nil
	}
	d, err := newReader(ctx, keys, o, dirs)
	if err != nil {
		return nil, err
	}
	err = d.read()
	if o.Sparse && ctx.Err() == nil && (err != nil || d.signatures.doubt) {
		o.Sparse = false
		return run(ctx, keys, o, dirs)
	}
	// A damaged ledger is visited up to its fault, so that part must meet a trust file's demands too.
	unmet := d.endWasKept()
	if unmet == nil {
		unmet = d.meetsDemands()
	}
	pruned, unproven := d.provePruned()
	d.report.Pruned = pruned
	if o.MoreFiles {
		unproven = nil
	}
	if err == nil {
		err = cmp.Or(d.reachesCheckpoint(), unmet, d.sameService(), d.committedIsSigned(), unproven, d.tally.knowsViewOf(o.Contains), d.report.Contains(o.Contains))
	}
	if o.Save != nil {
		err = d.saveLast(err)
	} else if o.Visit != nil && ctx.Err() == nil && unmet == nil && unproven == nil && !errors.As(err, new(*Mismatch)) {
		visitErr := d.visitRest()
		err = cmp.Or(err, visitErr)
	}
	d.report.Checkpoint = d.nextCheckpoint(err)
	return d.report, err
}

// Mismatch is the error for a consistent ledger that is not the expected one.
type Mismatch struct {
	Text string
	Hint string // the possible reason
}

// Error returns the text.
func (m *Mismatch) Error() string { return m.Text }

// MissingTransaction is the Mismatch of a ledger that lacks Options.Contains.
type MissingTransaction struct{ *Mismatch }

// Unwrap returns the Mismatch.
func (m *MissingTransaction) Unwrap() error { return m.Mismatch }

// sameService checks that a trusted key has signed, and that no other service follows it.
func (d *reader) sameService() error {
	if d.keys == nil {
		return nil
	}
	good := d.report.Good
	for _, s := range d.verifier.Services() {
		switch isTrusted := d.trusts(s); {
		case good.IsZero() && isTrusted: // anybody can write an entry that names a certificate
			return &Mismatch{
				fmt.Sprintf("the ledger names the certificate at %s, but has no signature of that service", s.Since),
				"the files end too early, or are forged: try another copy of the ledger",
			}
		case !good.IsZero() && !isTrusted && s.Since.SeqNo > good.SeqNo:
			return &Mismatch{
				fmt.Sprintf("the certificate belongs to an earlier identity of this service: it has signed up to %s, and %s names another key", good, s.Since),
				"if the service was recovered since then, use its present certificate. Otherwise the later entries are forged",
			}
		}
	}
	if good.IsZero() && d.midway {
		return &Mismatch{
			"no signature in these files is by the certificate's key",
			"add the later files, or use the certificate that the service had when it wrote these. Otherwise they are of another service",
		}
	}
	if good.IsZero() {
		return &Mismatch{"the certificate does not belong to this ledger's service", "check that the ledger and the certificate are from the same service"}
	}
	return nil
}

// trusts reports whether the user trusts the key in a service's certificate.
func (d *reader) trusts(s check.Service) bool {
	cert, err := s.ParseCertificate()
	if err != nil {
		return false
	}
	_, ok := d.keys.Match(cert)
	return ok
}

// committedIsSigned refuses unsigned entries in a committed file, as a recovery does. A node commits a file only
// after the signature at its end, so somebody has rewritten such a file.
func (d *reader) committedIsSigned() error {
	r := d.report
	for _, c := range r.Chunks {
		if c.Committed && c.Last > r.Good.SeqNo {
			return &ledger.CorruptError{
				File:   c.File,
				Reason: fmt.Sprintf("entries %d to %d are unsigned, but a committed file ends with a signature of the service", max(c.First, r.Good.SeqNo+1), c.Last),
				Hint:   "the file was rewritten or renamed: restore it from a backup or another node. The files of early versions of CCF verify only together with later ones",
			}
		}
	}
	return nil
}

// Contains checks that the signed part of the ledger has a transaction. Otherwise the error is a
// *Mismatch.
func (r *Signed) Contains(least synod.TxID) error {
	if least == (synod.TxID{}) {
		return nil
	}
	if r.Good.SeqNo < least.SeqNo {
		return &MissingTransaction{&Mismatch{
			fmt.Sprintf("the ledger is signed only up to %s, but %s was expected", r.Good, least),
			"entries at its end were removed, or this is an older copy: run synod ledger download again",
		}}
	}
	for _, first := range slices.Backward(r.Views) {
		if first.SeqNo > least.SeqNo {
			continue
		}
		if first.View == least.View {
			return nil
		}
		return &MissingTransaction{&Mismatch{
			fmt.Sprintf("the ledger has transaction %d.%d in the place of %s", first.View, least.SeqNo, least),
			"that transaction was never committed, or a recovery has lost it",
		}}
	}
	return &Mismatch{fmt.Sprintf("the checkpoint does not record the view of entry %d", least.SeqNo), "verify the whole ledger, with a new checkpoint file"}
}
