package ledgerapp

import (
	"testing"

	"synod/app"
)

func TestOnlyAKnownShippers401RaisesTheAlert(t *testing.T) {
	batchOf := func(token, cert string) *app.Request {
		req := &app.Request{Method: "POST", Path: "/app/batches", ClientCert: []byte(cert)}
		if token != "" {
			req.Header.Set("authorization", token)
		}
		return req
	}
	f := &front{}
	send := func(req *app.Request, check, want int) {
		resp := f.intercept(req, func(*app.Request) *app.Response { return &app.Response{Status: check} })
		if resp.Status != want {
			t.Fatalf("got %d %s, want %d", resp.Status, resp.Body, want)
		}
	}
	send(batchOf("Bearer a", "proxy"), 204, 200)
	send(batchOf("", "shipper"), 204, 200)
	send(batchOf("Bearer b", ""), 401, 401)
	for _, c := range []struct {
		token, cert string
		raises      bool
	}{
		{"Bearer a", "", true},
		{"", "shipper", true},
		{"", "", false},
		{"Bearer b", "", false},
		{"", "proxy", false},
		{"shipper", "", false},
	} {
		if f.counters.noteRefusal(batchOf(c.token, c.cert), 401, func(*app.Endpoint) bool { return false }) != c.raises {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}
