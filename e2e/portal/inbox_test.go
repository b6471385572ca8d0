//go:build e2e

package portal

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"regexp"
	"slices"
	"sync"
	"testing"
)

// inbox is a mail server and a webhook. GET ?pattern= at the webhook waits for a message of either
// that matches, and returns it.
type inbox struct {
	mail, webhook string // host:port

	mu       sync.Mutex
	messages [][]byte      // guarded by mu
	added    chan struct{} // guarded by mu: closed by the next message
}

func newInbox(t *testing.T) *inbox {
	t.Helper()
	mail, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	in := &inbox{mail: mail.Addr().String(), added: make(chan struct{})}
	web := httptest.NewServer(in)
	in.webhook = web.Listener.Addr().String()
	t.Cleanup(func() { web.Close(); _ = mail.Close() })
	go func() {
		for c, err := mail.Accept(); err == nil; c, err = mail.Accept() {
			in.serveMail(textproto.NewConn(c))
		}
	}()
	return in
}

func (in *inbox) add(r io.Reader) {
	message, _ := io.ReadAll(r) // the test misses what is cut off
	in.mu.Lock()
	defer in.mu.Unlock()
	close(in.added)
	in.messages, in.added = append(in.messages, message), make(chan struct{})
}

func (in *inbox) serveMail(c *textproto.Conn) {
	defer c.Close()
	for response := "220 ready"; c.PrintfLine("%s", response) == nil; {
		response = "250 ok"
		switch line, err := c.ReadLine(); {
		case err != nil:
			return
		case line == "QUIT":
			response = "221 bye"
		case line == "DATA":
			_ = c.PrintfLine("354 go on")
			in.add(c.DotReader())
		}
	}
}

func (in *inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPost {
		in.add(r.Body)
		return
	}
	pattern := regexp.MustCompile(r.URL.Query().Get("pattern"))
	for {
		in.mu.Lock()
		messages, added := in.messages, in.added
		in.mu.Unlock()
		if i := slices.IndexFunc(messages, pattern.Match); i >= 0 {
			_, _ = w.Write(messages[i])
			return
		}
		select {
		case <-added:
		case <-r.Context().Done():
			return
		}
	}
}
