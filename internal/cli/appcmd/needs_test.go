package appcmd

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/serve"
)

// mockNode serves a node's ID, its version and a list of nodes. What is "" gets 404.
func mockNode(t *testing.T, id, version, nodes string) *httptest.Server {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/node/version" && version != "":
			fmt.Fprintf(w, `{"ccf_version":%q}`, version)
		case r.URL.Path == "/node/network/nodes/self":
			fmt.Fprintf(w, `{"node_id":%q}`, id)
		case r.URL.Path == "/node/network/nodes" && nodes != "":
			fmt.Fprintf(w, `{"nodes":[%s]}`, nodes)
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(s.Close)
	return s
}

func TestDeployRefusesWhileAnOldNodeServes(t *testing.T) {
	const (
		plain    = `{"metadata":{"endpoints":{}}}`
		database = `{"metadata":{"endpoints":{}},"modules":[{"name":"/synod/db.js"}]}`
		helpers  = `{"metadata":{"endpoints":{}},"modules":[{"name":"/synod/db.js","module":"ccf.rows1.json(1)"}]}`
		feed     = `{"metadata":{"endpoints":{"/x":{"get":{"openapi":{"x-synod-feed":{"maps":["a"],"event":"f"}}}}}}}`
		trusted  = `"node_id":"b","status":"Trusted"`
		old      = "synod-0.5.0"
		ccf      = "ccf-7.0.1"
		tooOld   = `runs "synod-0.5.0", and this release works only with Synod 0.6.0 or newer; nothing was proposed`
		accepted = "error: <nil>; no more"
	)
	for name, c := range map[string]struct{ bundle, asked, other, row, want string }{
		"new nodes":             {database, serve.Version, "synod-0.10.0", trusted, accepted},
		"last release":          {database, "synod-0.6.0", "synod-0.6.0", trusted, accepted},
		"helpers, last release": {helpers, serve.Version, "synod-0.6.0", trusted, "it uses synod:db. But node b runs synod-0.6.0"},
		"helpers, new nodes":    {helpers, serve.Version, serve.Version, trusted, accepted},
		"CCF without needs":     {plain, ccf, ccf, trusted, accepted},
		"silent, without needs": {plain, serve.Version, "", trusted, accepted},
		"CCF asked":             {feed, ccf, serve.Version, trusted, "runs ccf-7.0.1; nothing was proposed"},
		"CCF":                   {database, serve.Version, ccf, trusted, "node b runs ccf-7.0.1"},
		"old node asked":        {plain, old, serve.Version, trusted, tooOld},
		"other old node":        {plain, serve.Version, old, trusted, "node b " + tooOld},
		"old read replica":      {database, serve.Version, old, trusted + `,"reader":true`, "node b " + tooOld},
		"retired":               {database, serve.Version, old, `"node_id":"b","status":"Retired"`, accepted},
		"silent":                {database, serve.Version, "", trusted, "Cannot learn the version of node b"},
		"silent, but managed":   {database, serve.Version, "", trusted + `,"node_data":{"release":"synod-0.5.0-ab"}`, `node b runs "synod-0.5.0-ab"`},
		"load balancer":         {database, serve.Version, serve.Version, `"node_id":"c","status":"Trusted"`, "Cannot learn the version of node c"},
		"unreadable list":       {database, serve.Version, old, "", "Cannot learn the version of the other nodes"},
	} {
		t.Run(name, func(t *testing.T) {
			other := mockNode(t, "b", c.other, "")
			nodes := fmt.Sprintf(`{"node_id":"a","status":"Trusted"},{%s,"rpc_interfaces":{"main":{"published_address":%q}}}`, c.row, other.Listener.Addr())
			asked := mockNode(t, "a", c.asked, nodes)
			cl := testkit.Must(client.Dial(asked.URL, client.WithServiceCertificate([]byte(identity.CertPEM(asked.Certificate().Raw)))))
			defer cl.Close()
			var warnings strings.Builder
			err := checkNeeds(t.Context(), &warnings, cl, json.RawMessage(c.bundle))
			got := fmt.Sprintf("error: %v; %sno more", err, &warnings)
			if !strings.Contains(got, c.want) || (err != nil) != strings.Contains(c.want, "runs") {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
