package ending

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/base/expiry"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/node/nodewire"
)

type object = map[string]any

// read asks a node that has these responses, by path.
func read(t *testing.T, responses object) ([]Warning, error) {
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("content-type", "application/json")
		if responses[r.URL.Path] == nil {
			w.WriteHeader(http.StatusNotFound)
		}
		_ = json.NewEncoder(w).Encode(responses[r.URL.Path]) //nolint:errcheck // the client notices
	}))
	defer node.Close()
	c := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw)))))
	defer c.Close()
	return Read(t.Context(), c, time.Now())
}

func TestIssuersAreAnnouncedAlsoByANodeOfCCF(t *testing.T) {
	lasting := func(days int) string {
		return testkit.Must(identity.NewUser("ca", identity.Secp256r1, time.Now().AddDate(0, 0, days-365))).CertPEM
	}
	fetched := func(bundle string) object { return object{"autoRefresh": true, "caCertBundleName": bundle} }
	all, err := read(t, object{
		"/gov/service/jwk": object{
			"caCertBundles": object{"ends": lasting(20), "mixed": lasting(-5) + lasting(200), "unused": lasting(20)},
			"issuers":       object{"a": fetched("ends"), "b": fetched("mixed"), "c": object{"caCertBundleName": "unused"}},
		},
		"/node/jwt_keys/refresh/metrics": nodewire.KeyRefreshes{Failing: map[string]int{"a": failuresMin - 1, "b": failuresMin}},
	})
	var got []string
	for _, w := range all {
		got = append(got, w.ID)
	}
	if err != nil || !slices.Equal(got, []string{"issuer b", "bundle ends"}) {
		t.Errorf("got %q and %v", got, err)
	}
}

func TestANodeCannotFloodOrEscape(t *testing.T) {
	groups := slices.Repeat([]expiry.Group{{What: "a user", End: time.Now()}}, 2*warningsMax)
	groups = append(groups, expiry.Group{What: "\x1b[2J\n" + strings.Repeat("x", 1<<20), Advice: "\r", End: time.Now(), DropsData: true})
	all, err := read(t, object{"/gov/service/jwk": object{}, "/node/expiry": nodewire.Expiring{Users: groups}})
	testkit.NoError(t, err)
	text := all[0].Text(time.Now())
	if len(all) != warningsMax || all[0].Reason != ReasonShippers || len(text) > 2*textMax || strings.ContainsAny(text, "\x1b\n\r") {
		t.Errorf("got %d warnings, the first with %d bytes: %.80q", len(all), len(text), text)
	}
}
