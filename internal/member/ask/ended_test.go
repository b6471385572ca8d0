package ask

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/consortium/readers"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

// dialBusy returns a client of a node with a million transactions, whose view 3 begins at 950,000.
// It lacks the ledger files before first.
func dialBusy(t *testing.T, first synod.SeqNo) *client.Client {
	t.Helper()
	idOf := func(seqno synod.SeqNo) synod.TxID {
		if seqno < 950_000 {
			return synod.TxID{View: 2, SeqNo: seqno}
		}
		return synod.TxID{View: 3, SeqNo: seqno}
	}
	body := func(id string) readers.Write {
		return readers.Write{Map: tables.Proposals, Key: []byte(id), Value: []byte(`{"actions":[{"name":"trigger_snapshot"}]}`)}
	}
	end := func(id string) readers.Write {
		return readers.Write{Map: tables.ProposalsInfo, Key: []byte(id), Value: []byte(`{"proposer_id":"m","state":"Rejected","ballots":{}}`)}
	}
	history := []struct {
		id     synod.TxID
		writes []readers.Write
	}{
		{idOf(10), []readers.Write{body("old"), end("old")}},
		{idOf(930_000), []readers.Write{body("before"), end("before")}},
		{idOf(945_000), []readers.Write{{Map: tables.Members, Key: []byte("m"), Deleted: true}}},
		{idOf(980_000), []readers.Write{body("across")}},
		{idOf(980_001), []readers.Write{end("across")}},
		{idOf(999_000), []readers.Write{body("new"), end("new")}},
	}
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("x-ms-ccf-transaction-id", "3.1000000")
		if r.URL.Path != "/node/changes" {
			_, _ = fmt.Fprintf(w, `{"value":[],"view_history":["1.1","2.1","3.950000"],"ledger_first_seqno":%d}`, first)
			return
		}
		since, _ := synod.ParseTxID(r.Header.Get("last-event-id")) // zero for the start
		if !since.IsZero() && since != idOf(since.SeqNo) {
			http.Error(w, "no such transaction", http.StatusGone)
			return
		}
		if since.SeqNo+1 < first {
			http.Error(w, `{"error":{"code":"ResourceNotFound","message":"a file is missing"}}`, http.StatusNotFound)
			return
		}
		if strings.Contains(r.URL.Query().Get("maps"), tables.COSESignatures) {
			t.Error("the feed has the signatures, so the node would read each transaction")
		}
		w.Header().Set("content-type", "text/event-stream")
		for _, tx := range history {
			if tx.id.SeqNo > since.SeqNo {
				_, _ = fmt.Fprintf(w, "id: %s\ndata: %s\n\n", tx.id, testkit.Must(json.Marshal(map[string]any{"writes": tx.writes})))
			}
		}
		_, _ = fmt.Fprint(w, "id: 3.1000001\n\n")
	}))
	t.Cleanup(node.Close)
	c := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw)))))
	t.Cleanup(func() { c.Close() })
	return c
}

func TestMissingFileHidesOnlyOldProposals(t *testing.T) {
	t.Parallel()
	for first, want := range map[synod.SeqNo]struct{ found, after string }{
		1:       {"old, before, across, new", ""},
		500:     {"before (outdated), across, new", "after transaction 900000 were read"},
		990_000: {"new", "after transaction 989999 were read"},
	} {
		found, err := EndedProposals(t.Context(), dialBusy(t, first), func(*Ended) bool { return true })
		var got []string
		for _, p := range found {
			if p.Outdated {
				p.ID += " (outdated)"
			}
			got = append(got, p.ID)
		}
		if strings.Join(got, ", ") != want.found {
			t.Errorf("files from %d: got %q, want %q", first, got, want.found)
		}
		saysWhy := err != nil && strings.Contains(err.Error(), "a file is missing") && strings.Contains(err.Error(), want.after)
		if want.after == "" && err != nil || want.after != "" && !saysWhy {
			t.Errorf("files from %d: got the error %v, want %q", first, err, want.after)
		}
	}
}
