package managedcmd

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"synod/internal/lab/testkit"
)

func TestRepeatedAttachShowsTheHealthOfTheNewAttachment(t *testing.T) {
	const network = `{"name": "bank", "properties": {"revision": 2, "observedRevision": %d, "nodeCount": 3, "conditions": [
		{"type": "HistoryProven", "status": "True"}, {"type": "Degraded", "status": "True", "message": %q}]}}`
	var reads atomic.Int32
	trustFile := testkit.Repo("internal/cli/testdata/release-0.6.0/consortium/seat/trust.json")
	got := againstServer(t, "network attach bank --url https://192.0.2.1:8000 --policy "+trustFile, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/bank") {
			reads.Add(1)
		}
		if reads.Load() < 2 {
			_, _ = fmt.Fprintf(w, network, 1, "at the earlier address")
			return
		}
		_, _ = fmt.Fprintf(w, network, 2, "at the new address")
	})
	if !strings.Contains(got, "at the new address") || !strings.Contains(got, "bank: attached") {
		t.Errorf("got %q, want the health at the new address", got)
	}
}
