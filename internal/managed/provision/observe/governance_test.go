package observe

import (
	"fmt"
	"net/http"
	"testing"

	"synod"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

func TestUpgradeEndsOnlyWithACommittedJoinPolicy(t *testing.T) {
	t.Parallel()
	for status, want := range map[synod.TxStatus]bool{synod.TxCommitted: false, synod.TxInvalid: true} {
		address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("x-ms-ccf-transaction-id", "4.119")
			if r.URL.Query().Get("transaction_id") == "4.119" {
				_, _ = fmt.Fprintf(w, `{"status":%q}`, status)
				return
			}
			_, _ = fmt.Fprint(w, `{}`)
		})
		w := NewWatcher("bank", &member.Operator{})
		t.Cleanup(w.Close)
		c, err := w.client(address, service, requestTimeout)
		if err != nil {
			t.Fatal(err)
		}
		o := plan.Observed{Upgrading: true}
		if err := w.ReadPolicy(t.Context(), c, &o); err != nil || o.Service.AllowedPending != want {
			t.Errorf("%s: pending is %v with the error %v, want %v", status, o.Service.AllowedPending, err, want)
		}
	}
}
