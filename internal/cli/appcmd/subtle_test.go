package appcmd

import (
	"fmt"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/serve"
)

const (
	subtleOfToday = `{"metadata":{"endpoints":{}},"modules":[{"name":"synod/web/subtle.js","module":"ccf.symmetric??inJavaScript"}]}`
	subtleOf030   = `{"metadata":{"endpoints":{}},"modules":[{"name":"/synod/web/subtle.js","module":"gcm(material)"}]}`
)

func TestDeployWarnsWhereSubtleIsNotConstantTime(t *testing.T) {
	for name, c := range map[string]struct{ bundle, other, want string }{
		"new nodes":  {subtleOfToday, serve.Version, ""},
		"CCF":        {subtleOfToday, "ccf-7.0.1", "warning: node b runs ccf-7.0.1. There, " + subtleInJavaScript},
		"silent":     {subtleOfToday, "", "warning: cannot learn the version of node b"},
		"old bundle": {subtleOf030, serve.Version, "warning: an earlier release built this bundle"},
	} {
		t.Run(name, func(t *testing.T) {
			other := mockNode(t, "b", c.other, "")
			nodes := fmt.Sprintf(`{"node_id":"b","status":"Trusted","rpc_interfaces":{"main":{"published_address":%q}}}`, other.Listener.Addr())
			asked := mockNode(t, "a", serve.Version, nodes)
			cl := testkit.Must(client.Dial(asked.URL, client.WithServiceCertificate([]byte(identity.CertPEM(asked.Certificate().Raw)))))
			defer cl.Close()
			var said strings.Builder
			testkit.NoError(t, checkNeeds(t.Context(), &said, cl, []byte(c.bundle)))
			got := said.String()
			if !strings.HasPrefix(got, c.want) || strings.Count(got, "\n") != min(1, len(c.want)) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestBuildSaysWhereSubtleIsNotConstantTime(t *testing.T) {
	for bundleJSON, want := range map[string]string{subtleOfToday: "note: on CCF", subtleOf030: "Build it again"} {
		var said strings.Builder
		testkit.NoError(t, noteNeeds(&said, []byte(bundleJSON)))
		if !strings.Contains(said.String(), want) {
			t.Errorf("got %q, want %q in it", &said, want)
		}
	}
}
