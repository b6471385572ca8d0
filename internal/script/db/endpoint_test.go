package db_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestEndpointRefusesTextThatIsNotUTF8(t *testing.T) {
	t.Parallel()
	s := start(t, build(t, project(t, files{"src/app.js": imports + `
		export const f = endpoint((request) => ({ body: JSON.stringify([request.body[request.query]()]) }))`})))
	for _, c := range []struct {
		reader, body string
		status       int
		want         string
	}{
		{"text", "caf\xe9", 400, "not UTF-8"},
		{"json", "\"caf\xe9\"", 400, "UTF-8"},
		{"json", "\"\xed\xa0\x80\"", 400, "not UTF-8"},
		{"json", "\ufeff\"\ufffd\xff\"", 400, "not UTF-8"},
		{"text", "café \ufffd", 200, "café \ufffd"},
		{"json", "\ufeff\"café \ufffd\"", 200, "café \ufffd"},
		{"json", "\xff\xfe\"\x00\xe9\x00\"\x00", 200, "é"},
		{"arrayBuffer", "caf\xe9", 200, "[{}]"},
	} {
		got := s.Post("/app/f?"+c.reader, c.body).Expect(c.status).Body()
		if !strings.Contains(got, c.want) {
			t.Errorf("%s of %q: got %s, want %s", c.reader, c.body, got, c.want)
		}
	}
}

func TestEndpointDecodesThePathAndTheQuery(t *testing.T) {
	t.Parallel()
	for _, raw := range []bool{false, true} {
		s := start(t, build(t, project(t, files{
			"app.json": strings.Replace(manifest("/{how}/{id}"), `"mode"`, fmt.Sprintf(`"openapi":{"x-synod-raw-query":%t},"mode"`, raw), 1),
			"src/app.js": imports + `export const f = endpoint((r) => ({ body: JSON.stringify(r.params.how === "old"
				? [r.params.id, r.query, Object.keys(r).length]
				: [r.pathParams.id, r.queryParams.get("a"), r.queryParams.getAll("a"), r.queryParams.has("é"), r.queryParams.get("none") ?? 0]) }))`,
		})))
		s.Post("/app/new/caf%C3%A9+%2F%2541?a=b%26c%3D+%2B%2541=&&%C3%A9&a=", nil).ExpectBody(`["café+/%41","b&c= +%41=",["b&c= +%41=",""],true,0]`)
		for _, target := range []string{"%ff", "%ED%A0%80", "x?a=%ff", "x?%e9", "x?a=100%"} {
			s.Post("/app/new/"+target, nil).ExpectError(400, "InvalidInput")
		}
		query := map[bool]string{false: "a=b&c", true: "a=b%26c"}[raw]
		s.Post("/app/old/%ff?a=b%26c", nil).ExpectBody(`["%ff","` + query + `",10]`)
	}
}
