package db_test

import (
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
