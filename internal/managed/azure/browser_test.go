package azure

import (
	"net/http/httptest"
	"strings"
	"testing"

	"synod/internal/managed/model"
)

// byCertificate sends a request on a connection where admin's certificate was shown.
func (s *service) byCertificate(t *testing.T, method, target, body string, headers ...string) response {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, "https://synod.example:8400"+target, strings.NewReader(body))
	r.TLS = shown("admin")
	for i := 0; i < len(headers); i += 2 {
		if headers[i] == "Host" {
			r.Host = headers[i+1]
		}
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return response{w.Code, w.Header(), w.Body.String()}
}

// A page of another site has its visitor's browser send requests with the client
// certificate that the browser holds. None of them does or tells anything, whatever
// the method, and whatever form a browser gives it; scripts notice nothing.
func TestRequestsFromOtherSitesAreRefused(t *testing.T) {
	s := newService(t, func(c *Config) {
		c.Auth.config.Serves = func(host string) bool { return host == "synod.example" }
	})
	if err := s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: "cert:admin", Role: "owner", Scope: "/"}); err != nil {
		t.Fatal(err)
	}
	s.makeGroup(t)
	const register, unregister = sub + "/providers/Microsoft.ConfidentialLedger/register?api-version=2021-04-01", sub + "/providers/Microsoft.ConfidentialLedger/unregister?api-version=2021-04-01"
	s.want(t, 200, "POST", register, "")
	foreign := map[string][]string{
		"a form":                  {"Origin", "https://other.example", "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate", "Content-Type", "application/x-www-form-urlencoded"},
		"a script":                {"Origin", "https://other.example", "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "no-cors"},
		"another port":            {"Origin", "https://synod.example:9000", "Sec-Fetch-Site", "same-site"},
		"an older browser":        {"Origin", "https://other.example"},
		"a page without origin":   {"Origin", "null"},
		"a sandboxed frame":       {"Origin", "null", "Sec-Fetch-Site", "cross-site"},
		"a name that leads here":  {"Host", "other.example:8400", "Origin", "https://other.example:8400", "Sec-Fetch-Site", "same-origin"},
		"the same, older browser": {"Host", "other.example:8400", "Origin", "https://other.example:8400"},
	}
	requests := [][3]string{
		{"POST", unregister, ""},
		{"POST", base + "/nw/restore" + azure, `{"fileShareName":"a","restoreRegion":"b","uri":"c"}`},
		{"GET", sub + "/providers/Microsoft.ConfidentialLedger/backups" + ownQuery, ""},
		{"DELETE", groupPath + "?api-version=2021-04-01", ""},
	}
	for name, headers := range foreign {
		for _, r := range requests {
			a := s.byCertificate(t, r[0], r[1], r[2], headers...)
			if a.status != 403 || a.code(t) != CodeOtherSite {
				t.Errorf("%s sends %s %s: %d %s", name, r[0], r[1], a.status, a.body)
			}
		}
	}
	noted := 0
	all, err := s.Store.Audit(t.Context(), model.AuditFilter{})
	for _, e := range all {
		if e.Principal == "cert:admin" && e.Result == "403 "+CodeOtherSite {
			noted++
		}
	}
	if err != nil || noted != len(foreign)*len(requests) {
		t.Errorf("%d refusals are in the audit log, %v", noted, err)
	}
	if a := s.want(t, 200, "GET", sub+"/providers/Microsoft.ConfidentialLedger?api-version=2021-04-01", ""); !strings.Contains(a.body, `"Registered"`) {
		t.Errorf("another site unregistered the provider: %s", a.body)
	}
	for name, headers := range map[string][]string{
		"curl and Azure's SDKs": nil,
		"curl -d ''":            {"Content-Type", "application/x-www-form-urlencoded"},
		"an address typed":      {"Sec-Fetch-Site", "none"},
		"a page of our own":     {"Origin", "https://synod.example:8400", "Sec-Fetch-Site", "same-origin"},
		"behind a proxy":        {"Host", "synod.example", "Origin", "https://synod.example:8400", "Sec-Fetch-Site", "same-origin"},
	} {
		if a := s.byCertificate(t, "POST", register, "", headers...); a.status != 200 {
			t.Errorf("%s: got %d %s, want 200", name, a.status, a.body)
		}
	}
	// A token is shown by a script only: no page has its visitor's browser send one.
	s.want(t, 200, "POST", register, "", "Origin", "https://other.example", "Sec-Fetch-Site", "cross-site")
}
