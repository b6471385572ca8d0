package decisions

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// listing is a node that lists the governance of the recorded ledger, in short pages.
type listing struct {
	places    []nodewire.LedgerPlace
	written   [][]nodewire.GovernanceTable
	committed int
	isOld     bool // it has no list
}

func newListing(t *testing.T) (*listing, *client.Client) {
	t.Helper()
	l := &listing{}
	testkit.NoError(t, ledger.Walk(recorded, ledger.WalkOptions{Uncommitted: true}, func(_ ledger.Place, e *ledger.Entry) error {
		digest := e.WriteSetDigest()
		var written []nodewire.GovernanceTable
		for _, m := range testkit.Must(kv.DecodeDomain(append([]byte{}, e.PublicMaps...), true)) {
			table := nodewire.GovernanceTable{Name: []byte(m.Name), Deleted: m.Removes}
			for _, w := range m.Writes {
				table.Written = append(table.Written, nodewire.GovernanceRow{Key: w.Key, Value: w.Value})
			}
			if tables.IsOfGovernance(m.Name) {
				written = append(written, table)
			}
		}
		l.places = append(l.places, nodewire.LedgerPlace{TxID: e.TxID, WriteSetDigest: digest[:]})
		l.written = append(l.written, written)
		if e.IsSignature() {
			l.committed = len(l.places)
		}
		return nil
	}))
	node := httptest.NewTLSServer(l)
	t.Cleanup(node.Close)
	c := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw))), client.WithRetries(0)))
	t.Cleanup(c.Close)
	return l, c
}

func (l *listing) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if l.isOld {
		http.NotFound(w, r)
		return
	}
	after, _ := strconv.Atoi(r.URL.Query().Get("after"))
	upTo := min(after+7, l.committed)
	page := nodewire.GovernancePage{Complete: upTo == l.committed}
	if after > 0 && after <= l.committed {
		page.After = &l.places[after-1]
	}
	for i := after; i < upTo; i++ {
		page.UpTo = &l.places[i]
		if l.written[i] != nil {
			page.Transactions = append(page.Transactions, nodewire.GovernanceTransaction{TxID: l.places[i].TxID, Tables: l.written[i]})
		}
	}
	_ = json.NewEncoder(w).Encode(page)
}

func TestListAndFilesContinueEachOther(t *testing.T) {
	whole := newStore(t, filepath.Join(t.TempDir(), "index"))
	update(t, whole, "", recorded)
	want := all(t, whole)
	files := func() (nodefiles.Source, error) {
		return nodefiles.Dirs{Ledgers: []string{recorded}, Unfinished: true}, nil
	}
	noFiles := func() (nodefiles.Source, error) { return nil, errors.New("the files were read") }
	l, c := newListing(t)
	end := l.committed
	s := newStore(t, filepath.Join(t.TempDir(), "index"))
	reaches := func(service string, from func() (nodefiles.Source, error), seqno int) {
		t.Helper()
		testkit.NoError(t, s.Refresh(t.Context(), "bank", service, c, from))
		got := testkit.Must(s.cursor(t.Context(), "bank")).id.SeqNo
		if got != synod.SeqNo(seqno) || seqno == end && all(t, s) != want { //nolint:gosec // it is positive
			t.Fatalf("got an index up to %d, want that of the files up to %d", got, seqno)
		}
	}
	l.committed = end / 2
	reaches("", noFiles, end/2)
	l.isOld = true
	reaches("", files, end)
	l.isOld = false
	reaches("", noFiles, end)           // the node is behind
	reaches("restored", noFiles, end/2) // another service has a shorter ledger
	l.places[end/2-1].WriteSetDigest = []byte("another history with the same ID")
	l.committed = end
	reaches("restored", noFiles, end)
}
