package candidate

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"synod/client"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

func TestOpeningsOfEarlierRecoveriesAreReadOnce(t *testing.T) {
	earlier := fakeledger.New()
	present := earlier.Recovered()
	bodyFor := func(next string) []byte {
		return testkit.Must(client.ProposalBody((&Opening{Next: next, Previous: earlier.ID.Cert}).Action()))
	}
	dead, live := earlier.ID.Fingerprint(), present.ID.Fingerprint() // any 64 digits are an ID
	var reads atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.Contains(r.URL.Path, dead):
			reads.Add(1)
			_, _ = w.Write(bodyFor(earlier.ID.Cert))
		case strings.Contains(r.URL.Path, live):
			_, _ = w.Write(bodyFor(present.ID.Cert))
		default:
			_, _ = fmt.Fprintf(w, `{"value": [{"proposalId": %q, "proposalState": "Open"}, {"proposalId": %q, "proposalState": "Open"}]}`, dead, live)
		}
	}))
	server.TLS = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{present.ID.Node}}
	server.StartTLS()
	defer server.Close()
	cl := testkit.Must(client.Dial(server.URL, client.WithServiceCertificate([]byte(present.ID.Cert))))
	defer cl.Close()

	for range 3 {
		open := testkit.Must(openingsInState(t.Context(), cl, bodyFor(present.ID.Cert), client.ProposalOpen))
		if len(open) != 1 || open[0].ID != live || reads.Load() != 1 {
			t.Fatalf("got %v after %d reads of the dead proposal, want the live one after 1", open, reads.Load())
		}
	}
}
