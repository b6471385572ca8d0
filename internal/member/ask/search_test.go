package ask

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/readers"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

// dialBusy returns a client of a node with a million transactions, whose view 3 begins at 950,000.
func dialBusy(t *testing.T) *client.Client {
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
	history := []transaction{
		{idOf(10), []readers.Write{body("old"), end("old")}},
		{idOf(930_000), []readers.Write{body("before"), end("before")}},
		{idOf(945_000), []readers.Write{{Map: tables.Members, Key: []byte("m"), Deleted: true}}},
		{idOf(980_000), []readers.Write{body("across")}},
		{idOf(980_001), []readers.Write{end("across")}},
		{idOf(999_000), []readers.Write{body("new"), end("new")}},
		{idOf(1_000_001), []readers.Write{{Map: tables.COSESignatures}}},
	}
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("x-ms-ccf-transaction-id", "3.1000000")
		if r.URL.Path != "/node/changes" {
			_, _ = fmt.Fprint(w, `{"value":[],"view_history":["1.1","2.1","3.950000"]}`)
			return
		}
		since, _ := synod.ParseTxID(r.Header.Get("last-event-id")) // zero for the start
		if !since.IsZero() && since != idOf(since.SeqNo) {
			http.Error(w, "no such transaction", http.StatusGone)
			return
		}
		w.Header().Set("content-type", "text/event-stream")
		for _, tx := range history {
			if tx.id.SeqNo > since.SeqNo {
				_, _ = fmt.Fprintf(w, "id: %s\ndata: %s\n\n", tx.id, testkit.Must(json.Marshal(map[string]any{"writes": tx.writes})))
			}
		}
	}))
	t.Cleanup(node.Close)
	c := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw)))))
	t.Cleanup(func() { c.Close() })
	return c
}

func TestSearchFindsTheNewestProposalsFirst(t *testing.T) {
	t.Parallel()
	c := dialBusy(t)
	for _, tt := range []struct {
		length       synod.SeqNo
		wanted, want string
	}{
		{quickLength, "", "before (outdated), across, new, only the newest 100000 of 1000000 transactions were read"},
		{0, "", "old, before, across, new"},
		{0, "new", "new"},
		{0, "across", "across, new"},
		{0, "before", "old, before, across, new"}, // for the members of its time
	} {
		found, err := EndedProposals(t.Context(), c, Limits{Time: time.Minute, Length: tt.length}, func(p *Ended) bool { return p.ID == tt.wanted })
		var got []string
		for _, p := range found {
			if p.Outdated {
				p.ID += " (outdated)"
			}
			got = append(got, p.ID)
		}
		if err != nil {
			got = append(got, err.Error())
		}
		if strings.Join(got, ", ") != tt.want {
			t.Errorf("%q within %d: got %q, want %q", tt.wanted, tt.length, got, tt.want)
		}
	}
}
