package report_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"synod"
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

func TestSameServiceAcceptsALedgerThatEndsAtAnyFile(t *testing.T) {
	chunks, _, err := check.List("../../store/ledger/testdata/ledger")
	if err != nil {
		t.Fatal(err)
	}
	var from *check.Checkpoint
	dir := t.TempDir()
	for _, c := range chunks {
		content, err := os.ReadFile(c.File)
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, filepath.Base(c.File)), content, 0o600)); err != nil {
			t.Fatal(err)
		}
		var r *check.Report
		if r, from, err = check.ContinueSparse(t.Context(), from, dir); err != nil {
			t.Fatal(err)
		}
		if err := report.SameService(r, []byte(r.Services[len(r.Services)-1].Certificate)); err != nil {
			t.Errorf("%s: %v", c.File, err)
		}
	}
}

// A recovery from an older copy gives the seqnos of lost transactions to others.
func TestReachesComparesTheView(t *testing.T) {
	var from *check.Checkpoint
	for _, run := range []string{"whole", "from a checkpoint", "from a checkpoint without views"} {
		old := run == "from a checkpoint without views"
		if old {
			from.Views = nil
		}
		r, next, err := check.Continue(t.Context(), from, "../../store/ledger/testdata/ledger")
		if err != nil {
			t.Fatal(err)
		}
		for text, want := range map[string]bool{
			"2.1": !old, "2.114": !old, "4.115": !old, "6.146": true, "6.157": true,
			"2.115": false, "4.114": false, "3.115": false, "2.150": false, "7.157": false,
		} {
			id, err := synod.ParseTxID(text)
			if err != nil {
				t.Fatal(err)
			}
			if err := report.Reaches(r, id); (err == nil) != want {
				t.Errorf("%s, %s: got %v, want accepted: %v", run, id, err, want)
			}
		}
		from = next
	}
}
