package report

import (
	"errors"

	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/verify/ledgercheck"
)

// LedgerHint returns advice for a ledger that does not verify. It returns false for errors
// that do not concern the ledger.
func LedgerHint(err error) (string, bool) {
	var bytesError *ledger.CorruptError
	var entryError *check.Error
	var mismatch *ledgercheck.Mismatch
	var unproven *ledgercheck.Unproven
	switch {
	case errors.As(err, &unproven):
		return unproven.Hint, true
	case errors.As(err, &bytesError):
		return bytesError.Hint, true
	case errors.As(err, &entryError):
		return entryError.Hint(), true
	case errors.As(err, &mismatch):
		return mismatch.Hint, true
	}
	return "", false
}
