package records

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/trust/evidence"
)

func TestAskDecidesOnceAndNeverWithoutAResponse(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/broken" {
			panic(http.ErrAbortHandler)
		}
		_, _ = w.Write([]byte("x"))
	}))
	defer server.Close()
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	cl := testkit.Must(client.Dial(server.URL, client.WithServiceCertificate(certificate), client.WithoutProxy(), client.WithRetries(0)))
	defer cl.Close()
	for last, want := range map[string]string{"/second": "xx", "/broken": ""} {
		runs := 0
		got, err := Ask(t.Context(), cl, func(node *evidence.Gatherer) (string, error) {
			runs++
			first, _ := node.Get("/first")
			second, _ := node.Get(last)
			return string(first) + string(second), nil
		})
		if got != want || (err != nil) != (want == "") || runs != 1 {
			t.Errorf("%s: got %q and the error %v after %d runs, want %q after one", last, got, err, runs, want)
		}
	}
}
