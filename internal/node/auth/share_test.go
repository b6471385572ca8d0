package auth_test

import (
	"bytes"
	"testing"

	"synod/app"
	"synod/internal/crypto/cose"
	"synod/internal/node/auth"
	"synod/internal/store/tables"
)

func TestOnlyAdmittedIdentitiesGetTheirOwnShare(t *testing.T) {
	token := func(claims string) *app.Caller { return &app.Caller{JWT: &app.JWTIdentity{Payload: []byte(claims)}} }
	withCert := func(cert string, c *app.Caller) *app.Caller {
		return &app.Caller{AllOf: map[string]*app.Caller{"any_cert": {Cert: []byte(cert)}, "jwt": c}}
	}
	alice := token(`{"iss":"i","sub":"alice"}`)
	cache, seen := &auth.Cache{}, map[string]bool{}
	for _, equal := range [][]*app.Caller{
		{nil, {Policy: "no_auth"}, {Cert: []byte("1")}, {Cert: []byte("2")}},
		{{ID: "user", Cert: []byte("1")}, {ID: "user", COSE: &app.COSEIdentity{}}},
		{{ID: "other"}},
		{alice, token(`{"iss":"i","sub":"alice","exp":2}`), withCert("1", alice), withCert("2", alice)},
		{token(`{"iss":"i","sub":"bob"}`)},
		{token(`{"iss":"j","sub":"alice"}`)},
		{token(`{"iss":"i","jti":"1"}`), token(`{"iss":"i","jti":"2"}`)},
		{{Custom: "alice"}},
		{{Custom: []int{1}}, {Custom: []int{2}}},
	} {
		want := cache.Share(equal[0])
		if seen[want] {
			t.Errorf("%+v has the share %q of another caller", equal[0], want)
		}
		seen[want] = true
		for _, c := range equal {
			if got := cache.Share(c); got != want {
				t.Errorf("%+v: got %q, want %q", c, got, want)
			}
		}
	}
}

func TestOnlyNewSignaturesAreExpensive(t *testing.T) {
	key, cache := rsaKey(), &auth.Cache{}
	known := withToken(issue(t, key, `{"alg":"RS256","kid":"k"}`, `{"iss":"i","exp":9999999999}`))
	tx := newTx(t, map[string]map[string]string{tables.JWTSigningKeys: {"k": row(t, tables.JWTKey{Issuer: "i", PublicKey: spki(t, key)})}})
	if _, err, _ := tryWith(t, cache, tx, known, app.JWT); err != nil {
		t.Fatal(err)
	}
	policies := []app.Policy{app.UserCert, app.AllOf(app.AnyCert, app.JWT), app.UserCOSE}
	for req, want := range map[*app.Request]bool{{}: false, known: false, withToken("a.b.c"): true, withBody(nil): true} {
		if got := cache.IsExpensive(req, policies); got != want {
			t.Errorf("%v: got %t, want %t", req.Header, got, want)
		}
	}
}

func TestVerifiedMessageCountsOnlyForItsBytesAndKey(t *testing.T) {
	user, cache := valid(t), &auth.Cache{}
	req := signed(t, user, user.ID(), cose.GovHeader{}, "payload")
	forged := withBody(bytes.Replace(req.Body, []byte("payload"), []byte("forgery"), 1))
	for i, step := range []struct {
		req      *app.Request
		cert     string
		accepted bool
	}{{req, user.pem(), true}, {req, user.pem(), true}, {forged, user.pem(), false}, {forged, user.pem(), false}, {req, valid(t).pem(), false}} {
		tx := newTx(t, map[string]map[string]string{tables.UserCerts: {user.ID(): step.cert}})
		if _, err, _ := tryWith(t, cache, tx, step.req, app.UserCOSE); (err == nil) != step.accepted {
			t.Errorf("step %d: got %v", i, err)
		}
	}
}
