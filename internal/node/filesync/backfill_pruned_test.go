package filesync

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
)

// prunedHolder serves the past, pruned up to a seqno. change gets each pruned file.
func prunedHolder(t *testing.T, upTo synod.SeqNo, change func([]byte, ledger.Name) []byte) *holder {
	t.Helper()
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(past)))
	testkit.NoError(t, ledgertest.Prune(dir, upTo))
	return newHolder(t, func(w http.ResponseWriter, r *http.Request, file string) bool {
		name, _ := ledger.ParseName(file)
		name = name.PrunedTo(upTo)
		b, _ := os.ReadFile(filepath.Join(dir, name.String()))
		if redirecting("/node/ledger_chunk/"+name.String())(w, r, file) {
			return true
		}
		if name.Pruned != 0 {
			b = change(b, name)
		}
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(b))
		return true
	})
}

func TestBackfillTakesOnlyCompletePrunedFiles(t *testing.T) {
	tier.Check(t)
	const horizon = 100
	files, begun := pastFiles(t)
	unchanged := func(b []byte, _ ledger.Name) []byte { return b }
	withoutAVote := func(b []byte, name ledger.Name) []byte {
		entries := testkit.Must(ledgertest.Remaining(b, name))
		vote := slices.IndexFunc(entries, func(e *ledger.Entry) bool { return !e.IsSignature() && e.TxID.SeqNo <= name.Pruned })
		if vote < 0 {
			return b
		}
		return ledgertest.Forge(b, name, slices.Delete(entries, vote, vote+1))
	}
	for says, bad := range map[string]*holder{
		"is left out":                  prunedHolder(t, horizon, withoutAVote),
		"beyond the service's horizon": prunedHolder(t, begun.seqno, unchanged),
	} {
		var said bytes.Buffer
		b := newcomer(t, &said, files, bad, prunedHolder(t, horizon, unchanged))
		b.Store = testkit.Must(ledgertest.StateAt(past, horizon))
		// The node that has provided the last file would be asked first.
		for at := begun; at.seqno > 0; b.last = "" {
			b.said = map[string]string{}
			var err error
			at, err = b.fetch(t.Context(), at, 1)
			testkit.NoError(t, err)
		}
		if b.Ledger.Oldest() != 1 || b.Ledger.PrunedTo() != horizon || b.Ledger.First() != horizon+1 || !strings.Contains(said.String(), says) {
			t.Errorf("%s: the ledger begins at %d, and is pruned to %d:\n%s", says, b.Ledger.Oldest(), b.Ledger.PrunedTo(), &said)
		}
		testkit.NoError(t, ledger.Walk(past, ledger.WalkOptions{}, func(_ ledger.Place, e *ledger.Entry) error {
			_, err := b.Ledger.Read(e.TxID.SeqNo, e.TxID.SeqNo, 0)
			if e.Kept() || e.TxID.SeqNo > horizon {
				return err
			}
			return nil
		}))
	}
}
