//go:build e2e && linux

package seats

import (
	"encoding/json"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"regexp"
	"strings"
	"sync"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// inbox receives the notifications of all servers, by webhook and by e-mail.
type inbox struct {
	t               *testing.T
	url, mailServer string

	mu    sync.Mutex
	texts map[string]string // by the path of a webhook, or the header To of an e-mail
}

func (w *world) newInbox() *inbox {
	in := &inbox{t: w.t, texts: map[string]string{}}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var note struct{ Text string }
		_ = json.NewDecoder(r.Body).Decode(&note) // an empty text is never awaited
		in.add(r.URL.Path, note.Text)
	}))
	testkit.NoError(w.t, server.Listener.Close())
	server.Listener = testkit.Must(net.Listen("tcp", w.subnet+"254:0"))
	server.Start()
	w.t.Cleanup(server.Close)
	in.url = server.URL
	in.mailServer = harness.ReceiveMail(w.t, w.subnet+"254", func(text string) {
		message := testkit.Must(mail.ReadMessage(strings.NewReader(text)))
		in.add(message.Header.Get("To"), string(testkit.Must(io.ReadAll(quotedprintable.NewReader(message.Body)))))
	})
	return in
}

func (in *inbox) add(receiver, text string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.texts[receiver] += text + "\n"
}

// find waits until a receiver has got a text, and returns the pattern's groups.
func (in *inbox) find(receiver, pattern string) (groups []string) {
	in.t.Helper()
	testkit.Retry(in.t, serverPatience, func() error {
		in.mu.Lock()
		defer in.mu.Unlock()
		groups = regexp.MustCompile(pattern).FindStringSubmatch(in.texts[receiver])
		if groups == nil {
			return fmt.Errorf("%s has got %q, want %s", receiver, in.texts[receiver], pattern)
		}
		return nil
	})
	return groups
}

func (m *machine) mailbox() string { return "<" + m.name + "@example.com>" }

// await wants a message from a party's server at its webhook, and in its member's mailbox.
func (in *inbox) await(m *machine, pattern string) {
	in.t.Helper()
	in.find("/"+m.name, pattern)
	in.find(m.mailbox(), pattern)
}

// code returns the one that confirms the member's subscription.
func (in *inbox) code(m *machine) string {
	in.t.Helper()
	return in.find(m.mailbox(), `Confirmation code: (\w+)`)[1]
}
