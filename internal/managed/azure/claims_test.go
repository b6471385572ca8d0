package azure

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
)

func TestClaimsOfIssuersGiveNamesForRoles(t *testing.T) {
	for name, c := range map[string]struct{ claims, groupsClaim, names, via string }{
		"Entra":                 {`"tid":"t","oid":"o","email":"a@x"`, "groups", "#s,#o", ""},
		"Entra, verified":       {`"email":"a@x","xms_edov":true`, "groups", "#s,email:a@x", ""},
		"Entra, verified as 1":  {`"email":"a@x","xms_edov":"1"`, "groups", "#s,email:a@x", ""},
		"Okta, access token":    {`"jti":"AT.x","uid":"00u1"`, "groups", "#s,#00u1", ""},
		"uid of another issuer": {`"jti":"x","uid":"00u1"`, "groups", "#s", ""},
		"Entra, not verified":   {`"email":"a@x","xms_edov":false`, "groups", "#s", ""},
		"Entra, many groups":    {`"_claim_names":{"groups":"src1"}`, "groups", "#s", "too many"},
		"Entra, hasgroups":      {`"hasgroups":true`, "groups", "#s", "too many"},
		"oid of another issuer": {`"tid":"other","oid":"o"`, "groups", "#s", ""},
		"Okta":                  {`"groups":["Site Reliability"]`, "groups", "#s,group:Site Reliability", ""},
		"Keycloak, groups":      {`"groups":["/eu/ops"]`, "groups", "#s,group:/eu/ops", ""},
		"Keycloak, realm":       {`"realm_access":{"roles":["ops"]}`, "realm_access.roles", "#s,group:ops", ""},
		"Keycloak, client":      {`"resource_access":{"a.b":{"roles":["ops"]}}`, "resource_access.a.b.roles", "#s,group:ops", ""},
		"a name with dots":      {`"https://x.example/groups":["ops"]`, "https://x.example/groups", "#s,group:ops", ""},
		"GitHub":                {`"sub":"repo:o/r:environment:EU West","repository":"o/r"`, "repository", "#repo:o/r:environment:EU West,group:o/r", ""},
		"two lines":             {`"sub":"a\nb"`, "groups", "", ""},
		"as an access token":    {`"sub":"a (access token b)"`, "groups", "", ""},
	} {
		const iss = "https://login.test/t/v2.0"
		all := claims{"iss": iss, "sub": "s"}
		if err := json.Unmarshal([]byte("{"+c.claims+"}"), &all); err != nil {
			t.Fatal(err)
		}
		p, ok := all.principal("", c.groupsClaim)
		got := strings.ReplaceAll(strings.Join(p.names(), ","), "oidc:"+iss, "")
		if got != c.names || ok != (c.names != "") || !strings.Contains(p.Via, c.via) || (p.Via == "") != (c.via == "") {
			t.Errorf("%s: got %q by %q, want %q by %q", name, got, p.Via, c.names, c.via)
		}
		for _, principal := range p.names() {
			if err := (model.RoleAssignment{Principal: principal, Role: "reader", Scope: "/"}).Check(); ok && err != nil {
				t.Errorf("%s: got %v, want that %s can have a role", name, err, principal)
			}
		}
	}
}

func TestRefusalQuotesTheNameInItsCommand(t *testing.T) {
	for name, want := range map[string]string{"cert:ann-1": "add cert:ann-1 ", "oidc:i#auth0|1": "add 'oidc:i#auth0|1' ", "oidc:i#it's $(x)": `add 'oidc:i#it'\''s $(x)' `} {
		if got := ErrorOf(refusal(Principal{Name: name}, nil, model.Read, "read", "/")).Details[0].Message; !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// TestSignInAtOkta has an issuer that refuses a client ID in two places, and tells groups and whether
// an address is verified only at its UserInfo endpoint.
func TestSignInAtOkta(t *testing.T) {
	signer := newProvider(t)
	var okta *httptest.Server
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":%q,"token_endpoint":"%[1]s/token","userinfo_endpoint":"%[1]s/userinfo"}`, okta.URL, signer.URL+"/keys")
	})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		if _, _, basic := r.BasicAuth(); basic == (r.PostFormValue("client_id") != "") || r.PostFormValue("code") == "malformed" {
			http.Error(w, `{"error":"invalid_request","error_description":"Cannot supply multiple client credentials."}`, http.StatusUnauthorized)
			return
		}
		id := signer.token(t, claims{"iss": okta.URL, "sub": "ann", "aud": "portal", "nonce": "n", "email": "old@x", "exp": time.Now().Add(time.Hour).Unix()})
		_ = json.NewEncoder(w).Encode(claims{"id_token": id, "access_token": r.PostFormValue("code")})
	})
	mux.HandleFunc("GET /userinfo", func(w http.ResponseWriter, r *http.Request) {
		subject := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		_ = json.NewEncoder(w).Encode(claims{"sub": subject, "email": "ann@x", "email_verified": true, "groups": []string{"ops"}})
	})
	okta = httptest.NewUnstartedServer(mux)
	okta.Start()
	defer okta.Close()
	for _, c := range []struct{ secret, code, want, logs string }{
		{"secret", "ann", "[email:ann@x group:ops] <nil>", ""},
		{"", "ann", "[email:ann@x group:ops] <nil>", ""},
		{"secret", "bob", "[] <nil>", "another subject"},
		{"secret", "malformed", "invalid_request", "invalid_request"},
	} {
		auth, err := NewAuth(AuthConfig{Issuer: okta.URL, Audience: "api", SignIn: SignIn{ClientID: "portal", Secret: c.secret}, Now: time.Now, Client: okta.Client()})
		if err != nil {
			t.Fatal(err)
		}
		var log strings.Builder
		s := &Server{Config: Config{Auth: auth, Log: slog.New(slog.NewTextHandler(&log, nil))}}
		p, _, err := s.Returned(t.Context(), Attempt{Nonce: "n"}, c.code)
		if got := fmt.Sprint(p.Others, err); !strings.Contains(got, c.want) || !strings.Contains(log.String(), c.logs) {
			t.Errorf("%+v: got %s and the log %q", c, got, &log)
		}
	}
}

func TestGuessesOfAnIPv6NetworkCountTogether(t *testing.T) {
	for from, want := range map[string]string{"192.0.2.1:1": "192.0.2.1", "[::ffff:192.0.2.1]:1": "192.0.2.1", "[2001:db8:0:1::1]:1": "2001:db8:0:1::/64", "[2001:db8:0:1:a::2]:2": "2001:db8:0:1::/64"} {
		if got := addressOf(&http.Request{RemoteAddr: from}); got != want {
			t.Errorf("%s: got %s, want %s", from, got, want)
		}
	}
}
