package httpd

import (
	"context"
	"io"
	"net"
	"regexp"
	"testing"

	"synod/app"
	"synod/internal/lab/testkit"
)

func TestHandlerSeesThatClientHasLeft(t *testing.T) {
	for _, unsecured := range []bool{false, true} {
		began, left := make(chan bool), make(chan struct{})
		l := start(t, Interface{Unsecured: unsecured}, handlerFunc(func(_ context.Context, s *Session, _ *app.Request) *app.Response {
			defer close(left)
			began <- s.Left()
			testkit.Eventually(t, waitMax, "its client to have left", s.Left)
			return nil
		}))
		c := dial(t, l, nil)
		c.send("POST / HTTP/1.1\r\n\r\n")
		if <-began {
			t.Error("the client has left while it waits")
		}
		testkit.NoError(t, c.Close())
		<-left
	}
}

func TestClientThatHalfClosesGetsWholeResponses(t *testing.T) {
	l := start(t, Interface{Unsecured: true}, handlerFunc(func(_ context.Context, s *Session, r *app.Request) *app.Response {
		testkit.Eventually(t, waitMax, "the end of the client's data", s.Gone)
		for range len(r.Path) {
			if s.Left() {
				t.Error("the client has left while it waits")
			}
		}
		if r.Path != "/stream" {
			return &app.Response{Status: 200, Body: []byte("body")}
		}
		stream := func(_ context.Context, send func([]byte) error) error { return send([]byte("body")) }
		return &app.Response{Status: 200, Length: 4, Stream: stream}
	}))
	c := dial(t, l, nil)
	c.send("POST /longer-than-the-prefix HTTP/1.1\r\n\r\nPOST /stream HTTP/1.1\r\n\r\nPOST / HTTP/1.1\r\n\r\n")
	raw, _ := c.Conn.(*net.TCPConn)
	testkit.NoError(t, raw.CloseWrite())
	got, err := io.ReadAll(raw)
	testkit.NoError(t, err)
	if !regexp.MustCompile(`^(HTTP/1\.1 200 OK\r\n(.+\r\n)+\r\nbody){3}$`).Match(got) {
		t.Errorf("got %q, want three responses", got)
	}
}
