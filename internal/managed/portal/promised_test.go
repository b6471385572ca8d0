package portal

import (
	"net/http/httptest"
	"strings"
	"testing"
)

// TestPromisedRoutesKeepTheirHandlers keeps the routes that scripts call: in a session, the portal
// answers them as it answers its own pages.
func TestPromisedRoutesKeepTheirHandlers(t *testing.T) {
	p, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	for _, route := range []string{
		"GET /", "GET /id/subscriptions/s", "GET /portal/",
		"GET /portal/v1/session", "POST /portal/v1/session", "DELETE /portal/v1/session", "POST /portal/v1/codes",
		"GET /portal/v1/summary", "GET /portal/v1/activity", "GET /portal/v1/events", "GET /portal/v1/operations/1",
		"GET /portal/v1/networks/bank", "GET /portal/v1/networks/bank/operations", "GET /portal/v1/networks/bank/backups",
		"GET /portal/v1/networks/bank/ledger", "GET /portal/v1/networks/bank/ledger/1", "GET /portal/v1/networks/bank/chunks/ledger_1",
		"GET /portal/v1/networks/bank/logs", "GET /portal/v1/networks/bank/node/primary/node/state", "POST /portal/v1/networks/bank/node/0/gov/x",
		"GET /portal/v1/arm/subscriptions", "PUT /portal/v1/arm/subscriptions/s/resourcegroups/g",
		// Since 0.2.0.
		"GET /portal/v1/challenge", "POST /portal/v1/invitation", "GET /portal/v1/ways", "POST /portal/v1/attempts",
		"POST /portal/v1/tickets", "GET /portal/v1/sessions", "DELETE /portal/v1/sessions/1",
		"GET /portal/v1/networks/bank/backups/bank-1", "GET /portal/v1/networks/bank/metrics", "GET /portal/v1/networks/bank/releases",
		"GET /portal/v1/networks/bank/governance", "GET /portal/v1/networks/bank/governance/export", "GET /portal/v1/networks/bank/governance/1",
		"GET /portal/v1/networks/bank/governance/1/preview", "POST /portal/v1/networks/bank/governance/preview",
		"GET /portal/v1/networks/bank/tables", "GET /portal/v1/networks/bank/tables/history", "GET /portal/v1/networks/bank/requests",
		"GET /portal/v1/networks/bank/versions", "GET /portal/v1/networks/bank/versions/bundle",
		"POST /portal/v1/networks/bank/tunnels", "POST /portal/v1/networks/bank/tunnels/1", "DELETE /portal/v1/networks/bank/tunnels/1",
		"GET /portal/v1/alerts", "PUT /portal/v1/alerts/rules", "DELETE /portal/v1/alerts/rules/r", "PUT /portal/v1/alerts/mail",
		"POST /portal/v1/alerts/silences", "DELETE /portal/v1/alerts/silences/1",
		"PUT /portal/v1/alerts/channels", "DELETE /portal/v1/alerts/channels/1", "POST /portal/v1/alerts/channels/1/test",
		// Since 0.3.0.
		"GET /portal/v1/audit-record", "POST /portal/v1/invitation/accept",
		// Since 0.4.0.
		"POST /portal/v1/key-codes", "POST /portal/v1/invitation/keys", "GET /portal/v1/margins",
		"GET /portal/v1/networks/bank/margins", "POST /portal/v1/networks/bank/margins",
		"GET /portal/v1/networks/bank/who-can-read", "GET /portal/v1/networks/bank/governance/votes",
		"GET /portal/v1/networks/bank/subscriptions", "POST /portal/v1/networks/bank/subscriptions", "DELETE /portal/v1/networks/bank/subscriptions/1",
		"POST /portal/v1/networks/bank/subscriptions/1/confirm", "POST /portal/v1/networks/bank/subscriptions/1/test",
		// Since 0.5.0.
		"GET /portal/v1/networks/bank/tasks",
	} {
		method, path, _ := strings.Cut(route, " ")
		_, pattern := p.mux.Handler(httptest.NewRequestWithContext(t.Context(), method, path, nil))
		takenForAnID := strings.Contains(route, "/governance/") && strings.HasSuffix(pattern, "}") && !strings.HasSuffix(route, "/1")
		if pattern == "" || pattern == "/portal/v1/" || takenForAnID {
			t.Errorf("%s has no handler. An earlier release promised it: keep it working beside whatever replaces it (docs/compatibility.md)", route)
		}
	}
}
