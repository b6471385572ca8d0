package report_test

import (
	"errors"
	"testing"

	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/verify/report"
)

func TestSameServiceNeedsASignatureOfThatService(t *testing.T) {
	const dir = "../../store/ledger/testdata/ledger"
	whole, err := check.Directory(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	last, end := whole.Services[len(whole.Services)-1], errors.New("end")
	unsigned, err := check.Replay(t.Context(), func(e *ledger.Entry, _ *check.Verifier) error {
		if e.TxID.SeqNo > last.Since.SeqNo {
			return end
		}
		return nil
	}, dir)
	if !errors.Is(err, end) {
		t.Fatal(err)
	}
	if err := report.SameService(whole, []byte(last.Certificate)); err != nil {
		t.Error(err)
	}
	if err := report.SameService(unsigned, []byte(last.Certificate)); !errors.As(err, new(*report.Mismatch)) {
		t.Errorf("got %v for a ledger that only names the certificate, want a mismatch", err)
	}
}
