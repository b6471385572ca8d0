package observe

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// The node responds as one of 0.3.0 does, after members have marked the operator.
func TestOldNodesAreReportedWhileTheyRun(t *testing.T) {
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, ok := map[string]string{
			"/node/version":        `{"application":"javascript"}`,
			"/gov/service/members": `{"value":[{},{"memberData":{"is_operator":true,"hidden_from_applications":true}}]}`,
		}[r.URL.Path]
		if !ok {
			w.WriteHeader(http.StatusNotFound)
			body = `{"error":{"code":"ResourceNotFound","message":"Unknown path."}}`
		}
		_, _ = io.WriteString(w, body)
	}))
	defer node.Close()
	certificate := identity.CertPEM(node.Certificate().Raw)
	c, err := client.Dial(node.URL, client.WithServiceCertificate([]byte(certificate)))
	testkit.NoError(t, err)
	w := NewWatcher("net", nil)
	w.clients[node.URL] = c
	defer w.Close()
	for _, alive := range []bool{true, false} {
		o := &plan.Observed{
			Service: plan.Service{Certificate: certificate},
			Nodes:   []plan.NodeView{{Node: driver.Node{NodeID: "old", Address: node.URL, Alive: alive}, Status: tables.NodeTrusted}},
		}
		testkit.NoError(t, w.ReadTrust(t.Context(), c, o, "key"))
		if got := o.Trust; got.OldNodes != alive || got.OperatorVisible || got.Succession == nil || !got.Succession.Unsupported {
			t.Errorf("got %+v, want a marked operator, no support for successions, and old nodes: %t", got, alive)
		}
	}
}
