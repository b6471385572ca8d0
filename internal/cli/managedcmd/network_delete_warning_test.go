package managedcmd

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod/internal/managed/model"
)

func TestDeletionComparesTheBackupWithTheCurrentCommit(t *testing.T) {
	t.Parallel()
	backups := []model.BackupRecord{{Share: "audit-1", Seqno: 20}}
	for _, c := range []struct {
		name, state      string
		observed, commit uint64 // without a commit, the network responds with an error
		want             string
	}{
		{"nothing new", model.RunningActive, 20, 20, ""},
		{"nothing new, and not observed", model.RunningActive, 0, 20, ""},
		{"old observation", model.RunningActive, 20, 22, "has the transactions 21 to 22"},
		{"node that lags", model.RunningActive, 22, 20, "has the transactions 21 to 22"},
		{"no response", model.RunningActive, 20, 0, "cannot tell whether"},
		{"no response, and behind", model.RunningActive, 22, 0, "has the transactions 21 to 22"},
		{"paused", model.RunningPaused, 20, 0, ""},
		{"paused, and not observed", model.RunningPaused, 0, 0, "no node reports"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if c.commit == 0 || r.URL.Path != "/node/commit" {
					w.WriteHeader(http.StatusInternalServerError)
					return
				}
				w.Header().Set("Content-Type", "application/json")
				fmt.Fprintf(w, `{"transaction_id":"2.%d"}`, c.commit)
			}))
			defer node.Close()
			cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})
			props := &networkProperties{
				AppURI: node.URL, ServiceCertificate: serviceCertificate(cert),
				RunningState: c.state, Nodes: []model.NodeStatus{{Seqno: c.observed}},
			}
			got := newerThanBackups(t.Context(), "the ledger audit", props, backups)
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("got the warning %q, want %q", got, c.want)
			}
		})
	}
}
