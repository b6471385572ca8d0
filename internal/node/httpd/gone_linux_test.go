package httpd

import (
	"context"
	"fmt"
	"testing"

	"synod/app"
	"synod/internal/lab/testkit"
)

// TestHandlerSeesThatClientDisconnected: a handler can see that its client has left, and is not misled by one that sends
// more.
func TestHandlerSeesThatClientDisconnected(t *testing.T) {
	for _, unsecured := range []bool{false, true} {
		t.Run(fmt.Sprintf("unsecured %v", unsecured), func(t *testing.T) {
			began, left := make(chan bool), make(chan struct{})
			l := start(t, Interface{Unsecured: unsecured}, handlerFunc(func(_ context.Context, s *Session, r *app.Request) *app.Response {
				began <- s.Gone()
				if r.Path == "/leaves" {
					testkit.Eventually(t, waitMax, "its client to be gone", s.Gone)
					close(left)
				}
				return nil
			}))
			c := dial(t, l, nil)
			c.send("GET /stays HTTP/1.1\r\n\r\nGET /leaves HTTP/1.1\r\n\r\n")
			for range 2 {
				if <-began {
					t.Error("gone while it waits")
				}
			}
			_ = c.Close()
			<-left
		})
	}
}
