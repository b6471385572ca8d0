package management

import (
	"net/http"
	"testing"

	"synod/internal/lab/testkit"
	"synod/operator/internal/apiserver"
)

// If the portal's certificate covers a network's name, a browser sends its requests for that network over the
// connection to the portal. Only the status 421 makes it connect again.
func TestPortalRefusesRequestsForANetwork(t *testing.T) {
	s := newService(t, apiserver.Start(t), `{"hosts": ["portal.example"], "publicUrl": "https://public.example"}`)
	browser := s.web.Transport.(*http.Transport).Clone()
	browser.ForceAttemptHTTP2 = true
	browser.TLSClientConfig.ServerName = "portal.example"
	t.Cleanup(browser.CloseIdleConnections)
	for host, want := range map[string]int{"bank.example": 421, "Bank.example:443": 421, "portal.example": 200, "PUBLIC.example:443": 200} {
		r := testkit.Must(http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+s.info.Listens+"/healthz", http.NoBody))
		r.Host = host
		resp, err := browser.RoundTrip(r)
		testkit.NoError(t, err)
		testkit.NoError(t, resp.Body.Close())
		if resp.StatusCode != want {
			t.Errorf("a request for %s over %s: got %d, want %d", host, resp.Proto, resp.StatusCode, want)
		}
	}
}
