package js

import (
	"strings"
	"testing"
)

func TestJSONBodyMayHaveAByteOrderMark(t *testing.T) {
	p := newPair(t, differentialEngines(t))
	p.deploy(map[string]string{"m.js": `
export const json = (r) => ({ body: [r.body.json()] });
export const raw = (r) => ({ body: [r.body.text().length, r.body.arrayBuffer().byteLength] });
`}, "POST /json m.js json", "POST /raw m.js raw")
	for _, c := range []struct {
		path, body string
		status     int
		want       string
	}{
		{"/json", "\uFEFF\"ö\"\r\n", 200, `["ö"]`},
		{"/json", "\xff\xfe\"\x00\xf6\x00\"\x00", 200, `["ö"]`},
		{"/json", "\xfe\xff\x00\"\x00\xf6\x00\"", 200, `["ö"]`},
		{"/json", "{\x00}\x00", 400, "UTF-16 without a byte-order mark"},
		{"/json", "\xff\xfe{\x00}", 400, "incomplete UTF-16"},
		{"/json", "\xff\xfe\x00\x001\x00\x00\x00", 400, "UTF-32"},
		{"/json", "\uFEFF", 400, "not JSON"},
		{"/raw", "\uFEFF1", 200, "[2,4]"},
	} {
		for _, s := range p.both {
			got := s.do("POST", c.path, c.body)
			if got.Status != c.status || !strings.Contains(got.Body, c.want) {
				t.Errorf("%s %q: got %v, want %d with %s", c.path, c.body, got, c.status, c.want)
			}
		}
	}
}
