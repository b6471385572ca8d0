package auth_test

import (
	"fmt"
	"strings"
	"testing"

	"synod/app"
	"synod/internal/node/auth"
	"synod/internal/store/tables"
)

// One session sees each of the settings in turn, so a remembered row would show.
func TestTokenForAnotherApplicationIsRefused(t *testing.T) {
	cache := &auth.Cache{}
	for _, c := range []struct {
		settings, claim string
		accepted        bool
	}{
		{`{"audiences":["notes","mail"]}`, `,"aud":"notes"`, true},
		{`{"audiences":["mail"]}`, `,"aud":"notes"`, false},
		{`{"audiences":["notes"]}`, `,"aud":["shop","notes"]`, true},
		{`{"audiences":["notes"]}`, `,"aud":"Notes"`, false},
		{`{"audiences":["notes"]}`, `,"aud":"*"`, false},
		{`{"audiences":["notes"]}`, `,"aud":{"notes":1}`, false},
		{`{"audiences":["notes"]}`, `,"AUD":"notes"`, false},
		{`{"audiences":["notes"]}`, ``, false},
		{`{"audiences":"notes"}`, `,"aud":"notes"`, true},
		{`{"audiences":[]}`, `,"aud":"notes"`, false},
		{`{"audiences":7}`, `,"aud":7`, false},
		{`{"audiences":["*"]}`, ``, true},
		{`{"auto_refresh":false}`, `,"aud":"shop"`, true}, // as CCF's tools register an issuer
	} {
		tx := newTx(t, map[string]map[string]string{
			tables.JWTSigningKeys: {"k": row(t, tables.JWTKey{Issuer: "https://a", PublicKey: spki(t, rsaKey())})},
			tables.JWTIssuers:     {"https://a": c.settings},
		})
		token := issue(t, rsaKey(), `{"alg":"RS256","kid":"k"}`, fmt.Sprintf(`{"iss":"https://a","exp":%d%s}`, now.Unix()+60, c.claim))
		_, err, _ := tryWith(t, cache, tx, withToken(token), app.JWT)
		why := strings.Join(reasons(err), "")
		if c.accepted != (err == nil) || c.accepted == strings.Contains(why, "for another service") {
			t.Errorf("issuer %s, claims %s: got %v %s, want accepted: %t", c.settings, c.claim, err, why, c.accepted)
		}
	}
}
