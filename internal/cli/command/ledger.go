package command

import (
	"fmt"
	"path/filepath"
	"strings"

	"synod/internal/verify/ledgercheck"
)

// WhoseLedger says which key has signed a ledger that passed its check, or that nobody knows.
func WhoseLedger(r *ledgercheck.Report) string {
	if r.Trusted == nil {
		return "the files are consistent, but it is not known whose they are: pass the service's certificate with --service-cert"
	}
	return "signed by the trusted key " + *r.Trusted
}

// UnsignedEntries names the entries after a ledger's last signature. r.Unsigned must not be 0.
func UnsignedEntries(r *ledgercheck.Report) string {
	last := uint64(r.Last.SeqNo)
	return fmt.Sprintf("entries %d to %d are unsigned: anybody could have written them", last-r.Unsigned+1, last)
}

// WarnOfUnreadFiles names the files that look like part of a ledger, but were not read. Otherwise a renamed last
// file would go unnoticed.
func WarnOfUnreadFiles(env *Env, r *ledgercheck.Report) {
	for _, path := range r.Skipped {
		if strings.HasPrefix(filepath.Base(path), "ledger_") {
			Warn(env, "not part of the ledger, and not read: %s", path)
		}
	}
}

// NoteFloor tells the user if a result was not compared with the trust file's floor.
func NoteFloor(env *Env, r *ledgercheck.Report) {
	if r.Floor != nil && r.Floor.Result != ledgercheck.FloorContained {
		_, _ = fmt.Fprintf(env.Stderr, "note: %s\n", r.Floor.Describe())
	}
}

// NotePruned tells the user for which entries a result relies on the service's record.
func NotePruned(env *Env, r *ledgercheck.Report) {
	if r.Pruned != nil {
		_, _ = fmt.Fprintf(env.Stderr, "note: %s\n", r.Pruned.Describe())
	}
}

// WarnOfUnchecked tells the user about signatures that the check of a ledger could not verify.
func WarnOfUnchecked(env *Env, r *ledgercheck.Report) {
	if !r.Unchecked.IsZero() {
		Warn(env, "%s", r.Unchecked.Describe())
	}
}

// NoteLedger tells the user on which part of a ledger a result rests.
func NoteLedger(env *Env, r *ledgercheck.Report) {
	_, _ = fmt.Fprintf(env.Stderr, "note: %s\n", WhoseLedger(r))
	NoteFloor(env, r)
	NotePruned(env, r)
	WarnOfUnchecked(env, r)
	if r.Unsigned > 0 {
		Warn(env, "%s. They are left out", UnsignedEntries(r))
	}
	WarnOfUnreadFiles(env, r)
}
