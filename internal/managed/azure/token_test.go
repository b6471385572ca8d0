package azure

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
)

const (
	tokensPath = "/providers/Microsoft.ConfidentialLedger/accessTokens"
	rolesPath  = "/providers/Microsoft.ConfidentialLedger/roleAssignments"
)

var (
	userAnn = Principal{Name: "oidc:issuer#ann", Others: []string{"email:ann@example.com", "group:ops"}}
	userBob = Principal{Name: "cert:bob"}
)

// wantAs is want for a user of the portal.
func (s *service) wantAs(t *testing.T, p Principal, status int, method, path, body string) response {
	t.Helper()
	w := httptest.NewRecorder()
	s.ServeHTTP(w, httptest.NewRequestWithContext(As(t.Context(), p), method, path+ownQuery, strings.NewReader(body)))
	if w.Code != status {
		t.Fatalf("%s %s as %s: %d instead of %d: %s", method, path, p.Name, w.Code, status, w.Body)
	}
	return response{w.Code, w.Header(), w.Body.String()}
}

func roleBody(principal, role, scope string) string {
	return jsonText(model.RoleAssignment{Principal: principal, Role: role, Scope: scope})
}

// assign gives a role, and returns the path of the assignment.
func (s *service) assign(t *testing.T, principal, role, scope string) string {
	t.Helper()
	return fmt.Sprint(rolesPath, "/", s.want(t, 201, "POST", rolesPath+ownQuery, roleBody(principal, role, scope)).field(t, "id"))
}

func (a response) bearer(t *testing.T) []string {
	t.Helper()
	return []string{"Authorization", fmt.Sprint("Bearer ", a.field(t, "token"))}
}

func TestAccessTokensAreLimitedListedAndAudited(t *testing.T) {
	s := newService(t, withIssuer)
	s.makeGroup(t)
	s.assign(t, "group:ops", "owner", sub)
	s.assign(t, userBob.Name, "reader", "/")
	body := `{"name":"CI","role":"operator","scope":"` + base + `/bank"}`
	s.wantAs(t, userAnn, 403, "POST", tokensPath, body) // the role of a group
	role := s.assign(t, "email:ann@example.com", "owner", sub)
	made := s.wantAs(t, userAnn, 201, "POST", tokensPath, body)
	token, id := made.bearer(t), fmt.Sprint(made.field(t, "id"))

	s.want(t, 201, "PUT", base+"/bank"+azure, createBody(), token...)
	s.want(t, 403, "PUT", base+"/bank2"+azure, createBody(), token...)
	if a := s.want(t, 403, "DELETE", base+"/bank"+azure, "", token...); !strings.Contains(a.body, "limited to operator on") {
		t.Errorf("the refusal does not name the limit: %s", a.body)
	}
	s.want(t, 403, "POST", tokensPath+ownQuery, body, token...)
	s.want(t, 403, "DELETE", tokensPath+"/"+id+ownQuery, "", token...)
	s.want(t, 403, "POST", rolesPath+ownQuery, roleBody("cert:eve", "reader", base+"/bank"), token...)

	listed := s.wantAs(t, userAnn, 200, "GET", tokensPath, "").body
	audit := s.want(t, 200, "GET", base+"/bank/audit"+ownQuery, "").body
	stored, err := s.Store.Tokens(t.Context(), "")
	if err != nil || strings.Contains(listed+audit+jsonText(stored), tokenPrefix) || !strings.Contains(listed, "usedAt") {
		t.Errorf("the list: %s, %v", listed, err)
	}
	for _, want := range []string{"accepted: token " + id + ", operator until", userAnn.Name + " (access token " + id + ")"} {
		if !strings.Contains(audit, want) {
			t.Errorf("the audit log lacks %q: %s", want, audit)
		}
	}

	// The token follows its owner's roles.
	s.want(t, 204, "DELETE", role+ownQuery, "")
	s.want(t, 403, "GET", base+"/bank"+azure, "", token...)
	s.assign(t, userAnn.Name, "member", "/")
	s.want(t, 200, "GET", base+"/bank"+azure, "", token...)
	s.want(t, 403, "PATCH", base+"/bank"+azure, "{}", token...)

	s.wantAs(t, userBob, 404, "DELETE", tokensPath+"/"+id, "")
	s.wantAs(t, userAnn, 204, "DELETE", tokensPath+"/"+id, "")
	s.want(t, 401, "GET", base+"/bank"+azure, "", token...)
}

func TestEndOfAccessTokens(t *testing.T) {
	s := newService(t)
	short := s.want(t, 201, "POST", tokensPath+ownQuery, `{"name":"a","days":1}`).bearer(t)
	long := s.want(t, 201, "POST", tokensPath+ownQuery, `{"name":"b"}`).bearer(t)
	s.want(t, 200, "GET", "/subscriptions"+azure, "", short...)
	s.want(t, 403, "PUT", groupPath+azure, `{"location":"local"}`, short...)
	s.Now = func() time.Time { return s.clock.now().Add(24 * time.Hour) }
	s.want(t, 401, "GET", "/subscriptions"+azure, "", short...)
	s.want(t, 200, "GET", "/subscriptions"+azure, "", long...)
	for _, static := range []string{"another", ""} {
		s.Auth.config.Token = static
		s.want(t, 401, "GET", "/subscriptions"+azure, "", long...)
	}
}

func TestInvalidAccessTokens(t *testing.T) {
	s := newService(t)
	for _, more := range []string{
		`"name":" "`, `"name":"a\nb"`, `"days":0`, `"days":367`, `"days":9223372036854775807`, `"role":"king"`, `"scope":""`, `"scope":"bank"`,
		`"scope":"/subscriptions/` + strings.Repeat("a", 1000) + `"`,
	} {
		s.want(t, 400, "POST", tokensPath+ownQuery, `{"name":"a",`+more+`}`)
	}
}

// withIssuer lets a server take roles for accounts. No test that uses it sends a token of this issuer.
func withIssuer(c *Config) { c.Auth.config.Issuer = "https://issuer.invalid" }

func TestRoleIsOnlyForSomebodyWhoCanSignIn(t *testing.T) {
	s := newService(t, func(c *Config) { c.Auth.config.ClientCertificates = false })
	for _, principal := range []string{"email:ann@example.com", "group:ops", "oidc:https://issuer.invalid#ann", "cert:ann"} {
		got := s.want(t, 400, "POST", rolesPath+ownQuery, roleBody(principal, "reader", "/")).body
		if !strings.Contains(got, "Invite the person") {
			t.Errorf("%s: got %s, want the way that works", principal, got)
		}
	}
	s.assign(t, "key:a1", "reader", "/")
	for want, server := range map[string]*service{`["key"]`: s, `["email","group","oidc","cert","key"]`: newService(t, withIssuer)} {
		got := server.want(t, 200, "GET", rolesPath+ownQuery, "").body
		if !strings.Contains(got, `"kinds":`+want) {
			t.Errorf("got %s, want the kinds %s", got, want)
		}
	}
}

func TestOwnersChangeRoles(t *testing.T) {
	s := newService(t, withIssuer)
	anns, bobs := s.assign(t, "group:ops", "owner", "/"), s.assign(t, userBob.Name, "owner", groupPath)
	s.wantAs(t, userBob, 201, "POST", rolesPath, roleBody("cert:eve", "reader", base+"/bank"))
	s.wantAs(t, userBob, 400, "POST", rolesPath, roleBody("eve", "reader", groupPath))
	s.wantAs(t, userBob, 403, "POST", rolesPath, roleBody("cert:eve", "reader", sub))
	s.wantAs(t, userBob, 403, "DELETE", anns, "")
	if seen := s.wantAs(t, userBob, 200, "GET", rolesPath, "").body; strings.Contains(seen, "group:ops") || !strings.Contains(seen, "cert:eve") || strings.Count(seen, "another owner") != 1 {
		t.Errorf("an owner of one group sees: %s", seen)
	}

	// A second owner is not enough to leave: that name may be mistyped.
	last := s.assign(t, userBob.Name, "owner", "/")
	s.wantAs(t, userAnn, 409, "DELETE", anns, "")
	s.wantAs(t, userBob, 204, "DELETE", bobs, "")
	s.wantAs(t, userBob, 204, "DELETE", anns, "")
	s.wantAs(t, userBob, 409, "DELETE", last, "")

	// Ann's request to remove Bob was allowed just before Bob removed her.
	err := s.Store.RemoveRoleAs(t.Context(), model.RoleAssignment{Principal: userBob.Name, Role: "owner", Scope: "/"}, userAnn.names())
	if !errors.Is(err, model.ErrOwnRole) {
		t.Errorf("two owners removed each other: %v", err)
	}
	s.wantAs(t, userBob, 200, "GET", rolesPath, "")
}

func TestAccessTokenWarnsAndIsRenewedAfterItsEnd(t *testing.T) {
	const day = 24 * time.Hour
	s := newService(t)
	s.makeGroup(t)
	s.assign(t, userBob.Name, "reader", "/")
	made := s.wantAs(t, userBob, 201, "POST", tokensPath, `{"name":"CI","days":90}`)
	token, id := made.bearer(t), fmt.Sprint(made.field(t, "id"))
	renew, advice := tokensPath+"/"+id+"/renew", "synod server tokens renew "+id
	warns := func(want bool) {
		t.Helper()
		got := s.want(t, 200, "GET", base+azure, "", token...).header.Get("x-synod-warning")
		if strings.Contains(got, advice) != want {
			t.Errorf("got the warning %q, want one: %t", got, want)
		}
	}
	s.clock.move(59 * day)
	warns(false)
	s.clock.move(day)
	warns(true)
	s.want(t, 403, "POST", renew+ownQuery, "{}", token...)

	s.clock.move(31 * day)
	s.want(t, 403, "POST", renew+ownQuery, "{}") // an owner of everything
	s.wantAs(t, userBob, 400, "POST", renew, `{"days":367}`)
	refusal := s.want(t, 401, "GET", base+azure, "", token...).body
	if !strings.Contains(refusal, advice) {
		t.Errorf("the refusal lacks the command: %s", refusal)
	}
	s.wantAs(t, userBob, 200, "POST", renew, "{}")
	warns(false)
	s.clock.move(90 * day)
	s.want(t, 401, "GET", base+azure, "", token...)
}
