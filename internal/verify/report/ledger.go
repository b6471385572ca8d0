package report

import (
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
)

// Mismatch is the error for a valid ledger that is not the expected one.
type Mismatch struct {
	Text string
	Hint string // the possible reason
}

// Error returns the text.
func (m *Mismatch) Error() string { return m.Text }

// SameService checks that the ledger's current service has the key of a PEM certificate, and has signed.
// The error is a *Mismatch, or concerns the certificate.
func SameService(r *check.Report, certPEM []byte) error {
	cert, err := identity.ParseCertPEM(certPEM)
	if err != nil {
		return err
	}
	want := identity.ServiceKID(cert.PublicKey)
	for i, s := range r.Services {
		if s.KeyID != want {
			continue
		}
		if r.Good.SeqNo <= s.Since.SeqNo { // anybody can append an entry that names a certificate
			return &Mismatch{
				fmt.Sprintf("the ledger names the certificate at %s, but has no signature of that service", s.Since),
				"the files end too early, or are forged: try another copy of the ledger",
			}
		}
		if i == len(r.Services)-1 {
			return nil
		}
		return &Mismatch{
			fmt.Sprintf("the certificate belongs to an earlier identity of this service, from %s to %s", s.Since, r.Services[i+1].Since),
			"the service was recovered since then: use its present certificate",
		}
	}
	return &Mismatch{"the certificate does not belong to this ledger's service", "check that the ledger and the certificate are from the same service"}
}

// Reaches checks that the signed part of the ledger has a transaction. Otherwise the error is a
// *Mismatch. Every ledger reaches seqno 0.
func Reaches(r *check.Report, least synod.TxID) error {
	if least.SeqNo == 0 {
		return nil
	}
	if r.Good.SeqNo < least.SeqNo {
		return &Mismatch{
			fmt.Sprintf("the ledger is signed only up to %s, but %s was expected", r.Good, least),
			"entries at its end were removed, or this is an older copy. A download has only complete files: the action trigger_ledger_chunk completes one",
		}
	}
	for _, first := range slices.Backward(r.Views) {
		if first.SeqNo > least.SeqNo {
			continue
		}
		if first.View == least.View {
			return nil
		}
		return &Mismatch{
			fmt.Sprintf("the ledger has transaction %d.%d in the place of %s", first.View, least.SeqNo, least),
			"that transaction was never committed, or a recovery has lost it",
		}
	}
	return &Mismatch{fmt.Sprintf("the checkpoint does not record the view of entry %d", least.SeqNo), "verify the whole ledger, with a new checkpoint file"}
}

// LedgerHint returns advice for a ledger that does not verify. It returns false for errors
// that do not concern the ledger.
func LedgerHint(err error) (string, bool) {
	var bytesError *ledger.CorruptError
	var entryError *check.Error
	var mismatch *Mismatch
	switch {
	case errors.As(err, &bytesError):
		return bytesError.Hint, true
	case errors.As(err, &entryError):
		return entryError.Hint(), true
	case errors.As(err, &mismatch):
		return mismatch.Hint, true
	}
	return "", false
}
