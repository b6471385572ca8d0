package httpd

import (
	"context"
	"slices"
	"strings"
	"testing"

	"synod/app"
)

func TestResponseNamesItsRequestWhateverTheHandlerDoes(t *testing.T) {
	t.Parallel()
	shared := &app.Response{Status: 200, Header: app.Header{{Name: "X-Synod-Request-Key", Value: "false"}, {Name: requestKeyHeader, Value: "false"}}}
	falsify := handlerFunc(func(_ context.Context, _ *Session, r *app.Request) *app.Response {
		r.Header.Set("idempotency-key", "false")
		return shared
	})
	one := start(t, Interface{MaxBody: 1}, falsify)
	two := start(t, Interface{MaxBody: 1, AppProtocol: HTTP2Protocol}, falsify)
	for _, c := range []struct {
		key, length, body string
		status            int
	}{
		{"first", "1", "a", 200},
		{`"quoted"`, "0", "", 200},
		{"", "0", "", 200},
		{"refused", "2", "ab", 413},
	} {
		want := strings.Fields(c.key)
		p := dial(t, one, nil)
		p.send("POST / HTTP/1.1\r\nHost: h\r\nIdempotency-Key: " + c.key + "\r\nContent-Length: " + c.length + "\r\n\r\n" + c.body)
		head, _ := p.response()
		var got []string
		for line := range strings.SplitSeq(head, "\r\n") {
			if key, ok := strings.CutPrefix(line, requestKeyHeader+": "); ok {
				got = append(got, key)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("HTTP/1.1 with the key %q: got %q", c.key, head)
		}
		resp, _ := do(t, client2(t, two, nil), two, "POST", "/", c.body, "idempotency-key", c.key)
		if resp.StatusCode != c.status || !slices.Equal(resp.Header.Values(requestKeyHeader), want) {
			t.Errorf("HTTP/2 with the key %q: got %d %v", c.key, resp.StatusCode, resp.Header)
		}
	}
}
