package statuscmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/consortium/todo"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

func TestNodeThatIsTooOldForTheApplicationIsNotHealthy(t *testing.T) {
	for _, tt := range []struct{ version, needs, want string }{
		{"synod-0.6.0", `["rows1"]`, degraded},
		{"synod-0.6.0", `["range"]`, healthy},
		{"synod-0.6.0", `no JSON`, unknown},
		{"synod-0.7.0", `["rows1"]`, healthy},
	} {
		responses := map[string]string{
			"/node/version":               fmt.Sprintf(`{"ccf_version":%q}`, tt.version),
			"/node/network/nodes":         `{"nodes":[]}`,
			"/gov/service/javascript-app": fmt.Sprintf(`{"endpoints":{"/x":{"GET":{"openapi":{"x-synod-needs":%s}}}}}`, tt.needs),
		}
		node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, responses[r.URL.Path])
		}))
		t.Cleanup(node.Close)
		s := survey{known: &todo.Input{}, report: report{Health: healthy}}
		s.client = testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw)))))
		s.askNodes(t.Context())
		s.client.Close()
		text := s.report.text()
		isNamed := strings.Contains(text, "needs Synod 0.7.0 or later, because it uses synod:db")
		if s.report.Health != tt.want || isNamed != (tt.want == degraded) {
			t.Errorf("%+v: got\n%s", tt, text)
		}
		if (len(s.report.Unknown) > 0) != (tt.want == unknown) {
			t.Errorf("%+v: got the unknown parts %v", tt, s.report.Unknown)
		}
		if s.known.HasOldNodes != (tt.version == "synod-0.6.0") {
			t.Errorf("%+v: the list of tasks is told the opposite about old nodes", tt)
		}
	}
}
