package observe

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/node/nodewire/erasure"
	"synod/internal/store/tables"
)

// A backup needs the origin when no primary responds. A recovery that has not opened adds no file to a backup.
func TestRetentionKeepsTheOriginOfTheLastOpenService(t *testing.T) {
	t.Parallel()
	var address, service string
	address, service = provisiontest.NewNode(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"service_status":"Open","service_certificate":%q,"current_service_create_txid":"6.135","retention":{"horizon":15}}`, service)
	})
	w := NewWatcher("bank", &member.Operator{})
	defer w.Close()
	c := testkit.Must(w.client(address, service, requestTimeout))
	o := provisiontest.Scene("0 Pvt")
	testkit.NoError(t, w.readNetwork(t.Context(), c, &o))
	o.Nodes[0].Address, o.Service.Primary, o.Erases = address, o.Nodes[0].NodeID, erasure.Entries
	w.ReadHistory(t.Context(), &o)
	if got := o.Retention.OrZero(); got.Origin != 135 || !strings.HasPrefix(got.Obstacles, "Entries written up to transaction 15") {
		t.Errorf("got %+v, want the origin 135, and a node that has not erased its entries", got)
	}
	o.Service.Status, o.Service.Origin = tables.ServiceRecovering, 200
	w.ReadHistory(t.Context(), &o)
	if got := o.Retention.OrZero().Origin; got != 135 {
		t.Errorf("during the next recovery: got %d, want 135", got)
	}
}
