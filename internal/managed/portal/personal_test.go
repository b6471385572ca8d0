package portal_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/portal"
)

func TestPersonalPortalChangesOnlyTheService(t *testing.T) {
	s := newService(t, nil)
	s.config.Personal = true
	front := httptest.NewServer(testkit.Must(portal.New(s.config)))
	defer front.Close()
	s.url = front.URL
	const network = "/portal/v1/networks/Net-1"

	view := s.want(http.StatusOK, "GET", network, "")
	if !strings.Contains(view, `"personal":true`) || !strings.Contains(view, `"write":"Needs a server`) || strings.Contains(view, `"govern"`) {
		t.Errorf("got %s, want a network on which the user can only read and govern", view)
	}
	const ballot = network + "/node/primary/gov/members/proposals:create"
	s.want(http.StatusOK, "POST", ballot, "signed", "Origin", s.url, "Content-Type", "application/cose")
	s.want(http.StatusForbidden, "POST", ballot, "signed", "Origin", "https://site.example", "Content-Type", "application/cose")
	s.want(http.StatusForbidden, "GET", network, "", "Sec-Fetch-Site", "same-site")

	const resource = "/portal/v1/arm/subscriptions/s/resourceGroups/g/providers/Microsoft.ConfidentialLedger/managedCCFs/Net-1"
	for _, request := range []string{
		"PUT " + resource, "DELETE " + resource, "POST " + resource + "/attach", "POST " + resource + "/invitations",
		"POST /portal/v1/session", "POST /portal/v1/codes", "POST /portal/v1/key-codes", "DELETE /portal/v1/sessions/any",
	} {
		method, path, _ := strings.Cut(request, " ")
		refusal := s.want(http.StatusForbidden, method, path, "{}", "Origin", s.url, "Content-Type", "application/json")
		if !strings.Contains(refusal, "NeedsServer") {
			t.Errorf("%s: got %s, want NeedsServer", request, refusal)
		}
	}
}
