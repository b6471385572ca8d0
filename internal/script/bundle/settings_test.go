package bundle

import (
	"fmt"
	"strings"
	"testing"
)

func TestOriginsGoIntoEachEndpoint(t *testing.T) {
	for cors, want := range map[string]string{
		`{"origins":["https://a.example"]}`:  `"openapi":{"summary":"kept","x-synod-cors":{"origins":["https://a.example"]}}`,
		`{"origins":["https://a.example/"]}`: `cors.origins[0]: browsers do not send the origin "https://a.example/": use "https://a.example"`,
		`["https://a.example"]`:              "cors: has no list of origins",
		`{"origin":"https://a.example"}`:     "cors: has no list of origins",
	} {
		text := `{"cors":` + cors + `,"endpoints":{"/x":{"get":{"js_module":"main.js","js_function":"f","mode":"readonly","authn_policies":[],"openapi":{"summary":"kept"}}}}}`
		var built *Bundle
		res, buildErr := Build(unpack(t, "-- app.json --\n"+text+"\n-- src/main.js --\nexport function f() {}\n"))
		if buildErr == nil {
			built = res.Bundle
		}
		parsed, parseErr := Parse([]byte(`{"metadata":` + text + `,"modules":[{"name":"main.js","module":""}]}`))
		check := func(b *Bundle, err error) {
			got := fmt.Sprint(err)
			if err == nil {
				got = string(b.Metadata)
			}
			if !strings.Contains(got, want) || err == nil && strings.Contains(got, `"cors"`) {
				t.Errorf("%s: got %s, want %s", cors, got, want)
			}
		}
		check(built, buildErr)
		check(parsed, parseErr)
	}
}

func TestAccessTablesGoIntoEachEndpoint(t *testing.T) {
	for names, want := range map[string]string{
		`["public:roles.*"]`: `"openapi":{"x-synod-access-tables":["public:roles.*"]}`,
		`["roles"]`:          `access_tables[0]: the access table "roles" is private`,
		`["public:*.roles"]`: "has a * before its end",
		`"public:roles"`:     "access_tables: is not a list of names",
	} {
		text := `{"access_tables":` + names + `,"endpoints":{"/x":{"get":{"js_module":"main.js","js_function":"f","mode":"readonly","authn_policies":[]}}}}`
		res, err := Build(unpack(t, "-- app.json --\n"+text+"\n-- src/main.js --\nexport function f() {}\n"))
		got := fmt.Sprint(err)
		if err == nil {
			got = string(res.Bundle.Metadata)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", names, got, want)
		}
	}
}
