package gov

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A 1024-bit modulus, a point of P-256 (RFC 7517 appendix A.1) and things
// that are neither.
var (
	modulus = strings.Repeat("_", 170) + "8"
	point   = `"kty":"EC","crv":"P-256","x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4","y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"`
)

func rsaJWK(kid, more string) string {
	return `{"kty":"RSA","kid":"` + kid + `","n":"` + modulus + `","e":"AQAB"` + more + `}`
}

func jwks(keys ...string) json.RawMessage {
	return json.RawMessage(`{"keys":[` + strings.Join(keys, ",") + `]}`)
}

// keysBy lists "kid issuer constraint", and checks the form of each key.
func keysBy(t *testing.T, tx *kv.Tx) []string {
	t.Helper()
	var all []string
	err := tables.EachJSON(tx, tables.JWTSigningKeys, func(kid string, keys []tables.JWTKey) bool {
		for _, k := range keys {
			if len(k.PublicKey) < 80 {
				t.Errorf("%s: key of %d bytes", kid, len(k.PublicKey))
			}
			all = append(all, strings.TrimSpace(kid+" "+k.Issuer+" "+k.Constraint))
		}
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestSigningKeysAreStoredPerIssuer(t *testing.T) {
	store := kv.New()
	tx := store.Begin()
	defer tx.Release()
	check := func(what string, err error, want ...string) {
		t.Helper()
		if err != nil {
			t.Errorf("%s: %v", what, err)
		}
		if diff := cmp.Diff(want, keysBy(t, tx)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", what, diff)
		}
	}
	check("two issuers", setSigningKeys(t.Context(), tx, "https://a", jwks(rsaJWK("1", ""), `{"kid":"2",`+point+`}`)), "1 https://a", "2 https://a")
	check("same kid", setSigningKeys(t.Context(), tx, "https://x.b.org", jwks(rsaJWK("1", `,"issuer":"https://b.org/{tenantid}"`))),
		"1 https://a", "1 https://x.b.org https://b.org/{tenantid}", "2 https://a")
	check("replace", setSigningKeys(t.Context(), tx, "https://a", jwks(rsaJWK("3", ""), `{"kid":"1",`+point+`}`)),
		"1 https://a", "1 https://x.b.org https://b.org/{tenantid}", "3 https://a")

	// The same again writes nothing.
	if err := store.Commit(tx.WriteSet(), synod.TxID{View: 2, SeqNo: 1}); err != nil {
		t.Fatal(err)
	}
	tx.Release()
	tx = store.Begin()
	check("again", setSigningKeys(t.Context(), tx, "https://a", jwks(rsaJWK("3", ""), `{"kid":"1",`+point+`}`)),
		"1 https://a", "1 https://x.b.org https://b.org/{tenantid}", "3 https://a")
	if tx.Written() {
		t.Error("wrote what was there")
	}

	tx.Put(tables.JWTSigningKeyIssuer, []byte("o"), []byte("https://a"))
	tx.Put(tables.JWTSigningKeyV1, []byte("o"), []byte("der"))
	tx.Put(tables.JWTSigningKeyIssuer, []byte("p"), []byte("https://other"))
	tx.Put(tables.JWTSigningCerts, []byte("o"), []byte(`[{"cert":"","issuer":"https://a"},{"cert":"","issuer":"https://other"}]`))
	check("remove", removeSigningKeys(tx, "https://a"), "1 https://x.b.org https://b.org/{tenantid}")
	if tx.Has(tables.JWTSigningKeyV1, []byte("o")) || tx.Len(tables.JWTSigningKeyIssuer) != 1 {
		t.Error("keys of the oldest tables stay")
	}
	if got, _ := tx.Get(tables.JWTSigningCerts, []byte("o")); string(got) != `[{"cert":"","issuer":"https://other"}]` {
		t.Errorf("older table %s", got)
	}
	check("remove nothing", removeSigningKeys(tx, "https://nobody"), "1 https://x.b.org https://b.org/{tenantid}")

	who, err := identity.NewMember("x", "Secp256R1", time.Unix(1_750_000_000, 0))
	if err != nil {
		t.Fatal(err)
	}
	x5c := `{"kty":"RSA","kid":"c","x5c":["` + base64.StdEncoding.EncodeToString(who.CertDER) + `"]}`
	check("certificate", setSigningKeys(t.Context(), tx, "https://x.b.org", jwks(x5c)), "c https://x.b.org")
}

// A set may hold keys that are not known here (RFC 7517 §5).
var (
	okp    = `{"kty":"OKP","crv":"X25519","kid":"1","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}`
	ed     = strings.Replace(okp, "X25519", "Ed25519", 1)
	future = `{"kty":"ML-DSA","pub":"AQ","n":5}`
)

func TestUnknownKeyTypes(t *testing.T) {
	tx := kv.New().Begin()
	defer tx.Release()
	tx.Put(tables.JWTIssuers, []byte("https://a"), []byte(`{"auto_refresh":true}`))
	set := jwks(okp, future, rsaJWK("1", ""), `{"kid":"2",`+point+`}`)
	want := []string{"1 https://a", "2 https://a"}
	for name, put := range map[string]func(json.RawMessage) error{
		"members'": func(set json.RawMessage) error { return setSigningKeys(t.Context(), tx, "https://a", set) },
		"fetched":  func(set json.RawMessage) error { return RefreshSigningKeys(tx, "https://a", "", set) },
	} {
		if err := put(set); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if diff := cmp.Diff(want, keysBy(t, tx)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if err := put(jwks(okp)); err == nil || !strings.Contains(err.Error(), "no keys that verify tokens: JWKS kid 1: it has neither") {
			t.Errorf("%s, nothing else: %v", name, err)
		}
	}
	// An empty text says nothing, here as elsewhere.
	if err := RefreshSigningKeys(tx, "https://a", "", jwks(rsaJWK("empty", `,"issuer":"","use":"","alg":""`))); err != nil {
		t.Errorf("empty members: %v", err)
	}
	// Nobody can correct what a provider publishes: one bad key does not cost the others.
	set = jwks(rsaJWK("enc", `,"use":"enc"`), rsaJWK("wrap", `,"key_ops":["wrapKey"]`), rsaJWK("oaep", `,"alg":"RSA-OAEP-256"`),
		rsaJWK("", ""), `{"kid":"short","kty":"RSA","n":"AQAB","e":"AQAB"}`, `{"kid":5}`, rsaJWK("other", `,"issuer":"https://b"`),
		rsaJWK("3", `,"use":"sig","key_ops":["verify"],"alg":"RS256"`))
	if err := RefreshSigningKeys(tx, "https://a", "", set); err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff([]string{"3 https://a"}, keysBy(t, tx)); diff != "" {
		t.Error(diff)
	}
	if unused := UnusedKeys("https://a", "", set); len(unused) != 7 {
		t.Errorf("unused: %v", unused)
	}
}

// TestRefreshTakesTheEntraIssuerFromMetadata: one set of keys signs tokens of both versions, and
// names the issuer of v2.0. The metadata say which tokens are meant.
func TestRefreshTakesTheEntraIssuerFromMetadata(t *testing.T) {
	const tenant, personal = "fa15d692-e9c7-4460-a743-29f2956fd429", "9188040d-6c67-4c5b-b112-36a304b66dad"
	for _, tc := range []struct {
		name, issuer, published string
		want                    []string
	}{
		{"v2.0 of all", "https://login.microsoftonline.com/common/v2.0", "https://login.microsoftonline.com/{tenantid}/v2.0", []string{
			"all https://login.microsoftonline.com/{tenantid}/v2.0", "bare https://login.microsoftonline.com/{tenantid}/v2.0",
			"own https://login.microsoftonline.com/" + personal + "/v2.0",
		}},
		{"v1.0 of all", "https://login.microsoftonline.com/common", "https://sts.windows.net/{tenantid}/", []string{
			"all https://sts.windows.net/{tenantid}/", "bare https://sts.windows.net/{tenantid}/", "own https://sts.windows.net/" + personal + "/",
		}},
		{"v1.0 of one", "https://login.microsoftonline.com/" + tenant, "https://sts.windows.net/" + tenant + "/", []string{
			"all https://sts.windows.net/" + tenant + "/", "bare https://sts.windows.net/" + tenant + "/",
		}},
		{"v1.0 at its own host", "https://sts.windows.net/" + tenant + "/", "https://sts.windows.net/" + tenant + "/", []string{
			"all https://sts.windows.net/" + tenant + "/", "bare https://sts.windows.net/" + tenant + "/",
		}},
		{"US Government", "https://login.microsoftonline.us/" + tenant + "/v2.0", "https://login.microsoftonline.us/" + tenant + "/v2.0", []string{
			"all https://login.microsoftonline.us/" + tenant + "/v2.0", "bare https://login.microsoftonline.us/" + tenant + "/v2.0",
		}},
		{"China, v1.0", "https://login.partner.microsoftonline.cn/" + tenant, "https://sts.chinacloudapi.cn/" + tenant + "/", []string{
			"all https://sts.chinacloudapi.cn/" + tenant + "/", "bare https://sts.chinacloudapi.cn/" + tenant + "/",
		}},
	} {
		tx := kv.New().Begin()
		tx.Put(tables.JWTIssuers, []byte(tc.issuer), []byte(`{"auto_refresh":true}`))
		set := jwks(rsaJWK("all", `,"issuer":"https://login.microsoftonline.com/{tenantid}/v2.0"`), rsaJWK("bare", ""),
			rsaJWK("own", `,"issuer":"https://login.microsoftonline.com/`+personal+`/v2.0"`))
		if err := RefreshSigningKeys(tx, tc.issuer, tc.published, set); err != nil {
			t.Errorf("%s: %v", tc.name, err)
		}
		var got []string
		for _, k := range keysBy(t, tx) {
			got = append(got, strings.Replace(k, " "+tc.issuer, "", 1))
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tc.name, diff)
		}
		tx.Release()
	}
	for issuer, constraint := range map[string]string{
		"https://login.microsoftonline.us/t":     "https://login.microsoftonline.com/t/v2.0",
		"https://login.microsoftonline.com/t":    "https://sts.chinacloudapi.cn/t/",
		"https://evil.example":                   "https://sts.windows.net/t/",
		"https://evil@login.microsoftonline.com": "https://evil/",
	} {
		if mayConstrain(issuer, constraint) {
			t.Errorf("%s responds for %s", issuer, constraint)
		}
	}
}

func TestSigningKeysRefused(t *testing.T) {
	tx := kv.New().Begin()
	defer tx.Release()
	for name, tc := range map[string]struct{ jwks, want string }{
		"no JSON":            {`{`, "JWKS of issuer https://a: "},
		"no keys":            {`{"keys":[]}`, "has no keys"},
		"keys no list":       {`{"keys":3}`, "JWKS of issuer"},
		"no kid":             {string(jwks(`{"n":"AQAB","e":"AQAB"}`)), "Missing kid"},
		"nothing in it":      {string(jwks(`{"kid":"1"}`)), "neither an RSA, EC or Ed25519 public key nor x5c"},
		"other's constraint": {string(jwks(rsaJWK("1", `,"issuer":"https://b"`))), "fails validation against issuer https://a"},
		"child's constraint": {string(jwks(rsaJWK("1", `,"issuer":"https://x.a"`))), "fails validation"},
		"empty constraint":   {string(jwks(rsaJWK("1", `,"issuer":""`))), "fails validation"},
		"host's end alone":   {string(jwks(rsaJWK("1", `,"issuer":"https://"`))), "fails validation"},
		"short modulus":      {string(jwks(`{"kid":"1","n":"AQAB","e":"AQAB"}`)), "17 bits"},
		"even exponent":      {string(jwks(`{"kid":"1","n":"` + modulus + `","e":"Ag"}`)), "e must be odd"},
		"huge exponent":      {string(jwks(`{"kid":"1","n":"` + modulus + `","e":"AQAAAAAB"}`)), "e must be odd"},
		"no base64":          {string(jwks(`{"kid":"1","n":"**","e":"AQAB"}`)), "n: illegal base64"},
		"off the curve":      {string(jwks(`{"kid":"1","crv":"P-256","x":"AQ","y":"AQ"}`)), "JWKS kid 1: "},
		"long coordinate":    {string(jwks(`{"kid":"1","crv":"P-256","x":"` + modulus + `","y":"AQ"}`)), "want 32"},
		"unknown curve":      {string(jwks(`{"kid":"1","crv":"secp256k1","x":"AQ","y":"AQ"}`)), "unknown curve"},
		"no certificate":     {string(jwks(`{"kid":"1","x5c":["AQID"]}`)), "x5c: "},
		"good before bad":    {string(jwks(rsaJWK("1", ""), `{"kid":"2"}`)), "JWKS kid 2: "},
	} {
		err := setSigningKeys(t.Context(), tx, "https://a", json.RawMessage(tc.jwks))
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want an error with %q", name, err, tc.want)
		}
	}
	if tx.Written() {
		t.Error("a refused set left something")
	}
}

// Keys that a node fetched are taken as those that members propose, if members
// want them to be fetched.
func TestRefreshSigningKeys(t *testing.T) {
	store := kv.New()
	tx := store.Begin()
	defer tx.Release()
	const issuer = "https://x.b.org"
	row := func(text string) { tx.Put(tables.JWTIssuers, []byte(issuer), []byte(text)) }
	refresh := func(constraint string, keys ...string) error {
		return RefreshSigningKeys(tx, issuer, constraint, jwks(keys...))
	}
	if err := refresh("", rsaJWK("1", "")); err == nil || !strings.Contains(err.Error(), "is not a valid issuer") {
		t.Errorf("nobody: %v", err)
	}
	row(`{"issuer":"https://x.b.org"}`)
	if err := refresh("", rsaJWK("1", "")); err == nil || !strings.Contains(err.Error(), "does not have auto_refresh enabled") {
		t.Errorf("by hand: %v", err)
	}
	row(`{"issuer":"https://x.b.org","auto_refresh":true}`)
	for _, x := range []struct {
		constraint string
		keys, want []string
	}{
		{"", []string{rsaJWK("1", ""), rsaJWK("2", "")}, []string{"1 https://x.b.org", "2 https://x.b.org"}},
		{
			"https://b.org/t",
			[]string{rsaJWK("2", ""), rsaJWK("3", `,"issuer":"https://x.b.org/own"`)},
			[]string{"2 https://x.b.org https://b.org/t", "3 https://x.b.org https://x.b.org/own"},
		},
	} {
		if err := refresh(x.constraint, x.keys...); err != nil {
			t.Errorf("%v: %v", x.want, err)
		}
		if diff := cmp.Diff(x.want, keysBy(t, tx)); diff != "" {
			t.Error(diff)
		}
	}
	if err := store.Commit(tx.WriteSet(), synod.TxID{View: 2, SeqNo: 1}); err != nil {
		t.Fatal(err)
	}
	again := store.Begin()
	defer again.Release()
	if err := RefreshSigningKeys(again, issuer, "https://b.org/t", jwks(rsaJWK("3", `,"issuer":"https://x.b.org/own"`), rsaJWK("2", ""))); err != nil || again.Written() {
		t.Errorf("the same keys are written again: %v", err)
	}
	for name, err := range map[string]error{
		"a constraint of others": refresh("https://evil.org", rsaJWK("1", "")),
		"no keys":                refresh(""),
		"no set":                 RefreshSigningKeys(tx, issuer, "", json.RawMessage(`[]`)),
	} {
		if err == nil {
			t.Errorf("%s: taken", name)
		}
	}
}

func TestRowOfAKeyHasItsAlgorithm(t *testing.T) {
	for _, c := range []struct{ key, voted, fetched string }{
		{rsaJWK("1", `,"alg":"RS256"`), "", ""},
		{rsaJWK("1", `,"alg":"PS256"`), "PS256", "PS256"},
		{rsaJWK("1", `,"alg":"RS512"`), "RS512", "RS512"},
		{rsaJWK("1", `,"alg":"any"`), "", ""},
		{rsaJWK("1", ""), "", tables.AnyAlg},
		{ed, "", ""},
	} {
		tx := kv.New().Begin()
		tx.Put(tables.JWTIssuers, []byte("https://a"), []byte(`{"auto_refresh":true}`))
		check := func(how string, stored error, want string) {
			t.Helper()
			keys, _, err := tables.GetJSON[[]tables.JWTKey](tx, tables.JWTSigningKeys, []byte("1"))
			if stored != nil || err != nil || len(keys) != 1 || keys[0].Alg != want {
				t.Errorf("%s, %s: got %v, %v, %v, want one key for %q", c.key, how, keys, stored, err, want)
			}
		}
		check("voted", setSigningKeys(t.Context(), tx, "https://a", jwks(c.key)), c.voted)
		check("fetched", RefreshSigningKeys(tx, "https://a", "", jwks(c.key)), c.fetched)
		tx.Release()
	}
}

// Keys of different types may share a kid (RFC 7517 §4.5). Release 0.5.0 ignored Ed25519, and verified tokens with the other key.
func TestEd25519KeyDisplacesNoKeyWithItsID(t *testing.T) {
	const issuer = "https://a"
	other := rsaJWK("1", "")
	want, _, err := fetchedKeys(issuer, "", jwks(other))
	if err != nil {
		t.Fatal(err)
	}
	for _, set := range []json.RawMessage{jwks(ed, other), jwks(other, ed), jwks(ed, other, `{"kid":"1",`+point+`}`)} {
		got, _, err := fetchedKeys(issuer, "", set)
		if err != nil || !cmp.Equal(got, want) {
			t.Errorf("%s: got %v, %v, want the RSA key", set, got, err)
		}
	}
}
