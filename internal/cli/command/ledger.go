package command

import (
	"fmt"
	"path/filepath"
	"strings"

	"synod/internal/cli/pemfile"
	"synod/internal/verify/ledgercheck"
)

// LedgerChecker returns the check of ledger files for the value of --service-cert. Without a file, that is
// ledgercheck.Inspect.
func LedgerChecker(serviceCert string) (ledgercheck.Checker, error) {
	if serviceCert == "" {
		return ledgercheck.Inspect, nil
	}
	keys, err := pemfile.ReadTrusted(serviceCert)
	return ledgercheck.Trusting(keys), err
}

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

// NoteLedger tells the user on which part of a ledger a result rests.
func NoteLedger(env *Env, r *ledgercheck.Report) {
	_, _ = fmt.Fprintf(env.Stderr, "note: %s\n", WhoseLedger(r))
	if r.Unsigned > 0 {
		Warn(env, "%s. They are left out", UnsignedEntries(r))
	}
	WarnOfUnreadFiles(env, r)
}
