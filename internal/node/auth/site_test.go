package auth_test

import (
	"strings"
	"testing"

	"synod/app"
	"synod/internal/store/tables"
)

// A page of another site cannot act as its reader, whose browser shows a certificate.
// CCF's clients, which are no browsers, and applications that let other sites' pages in
// notice nothing.
func TestCrossSitePageCannotUseClientCertificate(t *testing.T) {
	p := valid(t)
	tx := newTx(t, map[string]map[string]string{tables.UserCerts: {p.ID(): p.pem()}, tables.MemberCerts: {p.ID(): p.pem()}})
	for _, tc := range []struct {
		name, method, site, kind string
		passes                   bool
	}{
		{"a form", "POST", "cross-site", "application/x-www-form-urlencoded", false},
		{"a script that sends JSON as text", "POST", "cross-site", "text/plain;charset=UTF-8", false},
		{"a file", "POST", "cross-site", "Multipart/Form-Data; boundary=x", false},
		{"without a body", "POST", "cross-site", "", false},
		{"another port of the host", "POST", "same-site", "text/plain", false},
		{"a page that the application let in", "POST", "cross-site", "application/json", true},
		{"the same, by another method", "DELETE", "cross-site", "", true},
		{"a link", "GET", "cross-site", "", true},
		{"the application's own page", "POST", "same-origin", "text/plain", true},
		{"curl", "POST", "", "application/x-www-form-urlencoded", true},
		{"an older browser", "POST", "origin https://other.example", "text/plain", false},
		{"an older browser's frame without origin", "POST", "origin null", "text/plain", false},
		{"an older browser on the application's own page", "POST", "origin https://Synod.example:8000", "text/plain", true},
	} {
		r := &app.Request{Method: tc.method, ClientCert: p.der, Header: app.Header{{Name: "content-type", Value: tc.kind}}}
		r.Header = append(r.Header, app.Field{Name: "host", Value: "synod.example:8000"})
		if origin, ok := strings.CutPrefix(tc.site, "origin "); ok {
			r.Header = append(r.Header, app.Field{Name: "origin", Value: origin})
		} else if tc.site != "" {
			r.Header = append(r.Header, app.Field{Name: "sec-fetch-site", Value: tc.site})
		}
		for _, policy := range []app.Policy{app.UserCert, app.MemberCert, app.AnyCert} {
			caller, err, _ := try(t, tx, r, policy)
			if tc.passes != (caller != nil) || !tc.passes && !strings.Contains(strings.Join(reasons(err), ""), "another site") {
				t.Errorf("%s, %s: got %v, %v, want accepted: %t, or else a refusal for another site", tc.name, policy.Name(), caller, err, tc.passes)
			}
		}
		if caller, err, _ := try(t, tx, r, app.UserCert, app.NoAuth); err != nil || !tc.passes && caller.Policy != "no_auth" {
			t.Errorf("%s: where nobody has to be known: %v, %v", tc.name, caller, err)
		}
	}
}
