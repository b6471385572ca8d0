package propdiff

import (
	"slices"
	"strings"
	"testing"

	"synod/internal/store/tables"
)

// TestFactsShowUserDataVerbatim: voters see the data of a user as the application will.
func TestFactsShowUserDataVerbatim(t *testing.T) {
	got := Facts([]Change{{
		Table: tables.Users, Key: "u",
		Old: []byte(`{"user_data":{"role":"admin","homeTown":"Basel"}}`),
		New: []byte(`{"user_data":{"role":"Admin","homeTown":"Basel","cert":"no_auth","may":["Pay"]}}`),
	}}, nil)
	want := []Fact{
		{What: "User u: data, cert", New: "no_auth"},
		{What: "User u: data, may", New: `["Pay"]`},
		{What: "User u: data, role", Old: "admin", New: "Admin"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// TestOwnDataHidesNoChange: to a script, the text "no" and an empty object are true.
func TestOwnDataHidesNoChange(t *testing.T) {
	for _, c := range []struct {
		before, after string
		want          Fact
	}{
		{`{"admin":false}`, `{"admin":"no"}`, Fact{What: "User u: data, admin", Old: "no", New: `"no"`}},
		{`{"limit":1}`, `{"limit":"1"}`, Fact{What: "User u: data, limit", Old: "1", New: `"1"`}},
		{`{"role":""}`, `{"role":"empty"}`, Fact{What: "User u: data, role", Old: "empty", New: `"empty"`}},
		{`{"role":"a"}`, `{"role":"a "}`, Fact{What: "User u: data, role", Old: "a", New: `"a "`}},
		{`{}`, `{"admin":{}}`, Fact{What: "User u: data, admin", New: "{}"}},
		{`{"a":{"b":1}}`, `{"a":{"b":1},"a, b":1}`, Fact{What: `User u: data, "a, b"`, New: "1"}},
	} {
		row := func(data string) []byte { return []byte(`{"user_data":` + data + `}`) }
		got := Facts([]Change{{Table: tables.Users, Key: "u", Old: row(c.before), New: row(c.after)}}, nil)
		if !slices.Equal(got, []Fact{c.want}) {
			t.Errorf("%s to %s: got %+v, want %+v", c.before, c.after, got, c.want)
		}
	}
}

// Voters see what they give up with COSE-only signatures.
func TestFactsWarnOfCOSEOnlySignatures(t *testing.T) {
	got := Facts([]Change{{Table: tables.LedgerSignatures, Key: string(tables.UnitKey()), New: []byte(`{"cose_only":true}`)}}, nil)
	if len(got) != 1 || got[0].New != "yes" || !strings.HasPrefix(got[0].What, "Ledger signatures: COSE only") || !strings.Contains(got[0].What, "does not show which node signed") {
		t.Errorf("got %+v", got)
	}
}

func TestFactsShowValuesAsTheyAreWritten(t *testing.T) {
	long := strings.Repeat("a", 80)
	for _, c := range []struct {
		table, key, before, after string
		want                      Fact
	}{
		{tables.Endpoints, "GET /a", `{"js_function":"pay"}`, `{"js_function":"Pay"}`, Fact{What: "GET /a: function", Old: "pay", New: "Pay", Action: "set_js_app"}},
		{tables.Endpoints, "GET /a", `{"mode":"readonly"}`, `{"mode":"readonly","Mode":"x"}`, Fact{What: `GET /a: "Mode"`, New: "x", Action: "set_js_app"}},
		{tables.JWTIssuers, long + "/X", `{"ca_cert_bundle_name":"jwt"}`, `{"ca_cert_bundle_name":"` + long + `Z"}`, Fact{What: "Tokens from " + long + "/X: ca cert bundle name", Old: "jwt", New: long + "Z"}},
		{"public:own", "k", `{"Role":"admin"}`, `{"Role":"Admin"}`, Fact{What: "Table public:own, k: value, Role", Old: "admin", New: "Admin"}},
		{"public:own", "k", `{"cert":9007199254740992}`, `{"cert":9007199254740993}`, Fact{What: "Table public:own, k: value, cert", Old: "9007199254740992", New: "9007199254740993"}},
		{"public:own", "k", "\xff\x01", "\xff\x02", Fact{What: "Table public:own, k", Old: "0xff01", New: "0xff02"}},
		{"public:own", "k", `"a"`, `"a\u3164"`, Fact{What: "Table public:own, k: value", Old: "a", New: "a⟨U+3164⟩"}},
		{tables.NodeJoinPolicy, string(tables.UnitKey()), "a", "b", Fact{What: "Node join policy", Old: "a", New: "b", Text: true}},
	} {
		got := Facts([]Change{{Table: c.table, Key: c.key, Old: []byte(c.before), New: []byte(c.after)}}, nil)
		if !slices.Equal(got, []Fact{c.want}) {
			t.Errorf("%s to %s: got %+v, want %+v", c.before, c.after, got, c.want)
		}
	}
}

func TestTwoRowsNeverLookLikeOne(t *testing.T) {
	digest := strings.Repeat("a", 64)
	pair := func(table, a, b string) []Change {
		return []Change{{Table: table, Key: a, New: []byte("1")}, {Table: table, Key: b, New: []byte("1")}}
	}
	for name, changes := range map[string][]Change{
		"users with one name":        pair(tables.Users, "a", "b"),
		"shortened digests":          pair(tables.SNPHostData, digest, digest[:30]+"b"+digest[31:]),
		"a module without its slash": pair(tables.Modules, "/app.js", "app.js"),
		"bytes and their hex":        pair("public:own", "\xff", "0xff"),
		"an invisible character":     pair(tables.JWTIssuers, "\u200b", "⟨U+200B⟩"),
		"the empty key":              pair("public:own", "", string(tables.UnitKey())),
		"two fields for data":        {{Table: tables.Users, Key: "u", New: []byte(`{"user_data":{"a":1},"node_data":{"a":2}}`)}},
		"an invisible field":         {{Table: tables.Users, Key: "u", New: []byte(`{"user_data":{"\u200b":1,"⟨U+200B⟩":2}}`)}},
	} {
		if got := Facts(changes, map[string]string{"a": "Ann", "b": "Ann"}); len(got) != 2 || got[0].What == got[1].What {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
