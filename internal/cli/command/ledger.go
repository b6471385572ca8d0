package command

import (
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
