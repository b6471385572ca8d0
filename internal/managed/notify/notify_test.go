package notify

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	_ "modernc.org/sqlite" // the store's driver

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/net/webhook"
)

// receiver is a webhook that fails a number of times first.
type receiver struct {
	mu     sync.Mutex
	fails  int
	got    []string
	faults []string
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	body, err := io.ReadAll(q.Body)
	if err != nil {
		r.faults = append(r.faults, err.Error())
	}
	c := Channel{Secret: testSecret}
	key, err := webhook.Key(c.Secret)
	if err != nil || q.Header.Get("Webhook-Signature") != webhook.Sign(key, q.Header.Get("Webhook-Id"), q.Header.Get("Webhook-Timestamp"), body) {
		r.faults = append(r.faults, fmt.Sprint("signature: ", q.Header, err))
	}
	if r.fails > 0 {
		r.fails--
		http.Redirect(w, q, "/elsewhere", http.StatusFound)
		return
	}
	var note Notification
	if err := json.Unmarshal(body, &note); err != nil {
		r.faults = append(r.faults, err.Error())
	}
	r.got = append(r.got, note.ID+" "+note.State)
}

func (r *receiver) wants(t *testing.T, want ...string) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if strings.Join(r.got, ", ") != strings.Join(want, ", ") || len(r.faults) > 0 {
		t.Errorf("received %q, not %q; faults: %q", r.got, want, r.faults)
	}
}

var testSecret = "whsec_" + strings.Repeat("QUJD", 10)

// newDocument returns a document in a new store.
func newDocument(t *testing.T) model.Document {
	t.Helper()
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	return store.Document("test")
}

func open(t *testing.T, o Options) *Notifier {
	t.Helper()
	o.Log = slog.New(slog.DiscardHandler)
	n, err := New(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// during runs the notifier for a time.
func during(t *testing.T, n *Notifier, d time.Duration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	if err := n.Run(ctx); err != nil {
		t.Error(err)
	}
}

func TestDrainRetriesOnlyWithinItsDeadline(t *testing.T) {
	r := &receiver{fails: 2}
	web := httptest.NewServer(r)
	defer web.Close()
	synctest.Test(t, func(t *testing.T) {
		n := open(t, Options{Document: newDocument(t), Channels: []Channel{{URL: web.URL, Secret: testSecret}}})
		if err := n.Send(Notification{ID: "a", State: Began, Kind: KindAlert}); err != nil {
			t.Fatal(err)
		}
		for _, step := range []struct {
			limit   time.Duration
			waiting int
		}{{2 * retryAfter, 1}, {time.Hour, 0}} {
			ctx, cancel := context.WithTimeout(t.Context(), step.limit)
			if n.Drain(ctx); ctx.Err() != nil || n.Channels()[0].Waiting != step.waiting {
				t.Errorf("within %s: got %+v and %v, want %d waiting before the deadline", step.limit, n.Channels()[0], ctx.Err(), step.waiting)
			}
			cancel()
		}
	})
	r.wants(t, "a began")
}

// TestEachStateIsDeliveredOnce delivers each state once, through failures and restarts.
func TestEachStateIsDeliveredOnce(t *testing.T) {
	r := &receiver{fails: 2}
	web := httptest.NewServer(r)
	defer web.Close()
	synctest.Test(t, func(t *testing.T) {
		o := Options{Document: newDocument(t), Channels: []Channel{{Name: "hook", URL: web.URL, Secret: testSecret, Kinds: []string{KindAlert}}}}
		n := open(t, o)
		for range 2 {
			for _, note := range []Notification{{ID: "a", State: Began, Kind: KindAlert}, {ID: "v", State: Began, Kind: KindVote}} {
				if err := n.Send(note); err != nil {
					t.Fatal(err)
				}
			}
		}
		during(t, n, 5*time.Second)
		if c := n.Channels()[0]; c.Waiting != 1 || !strings.Contains(c.Error, "302") || !c.Fixed {
			t.Errorf("got %+v, want a fixed channel with one notification that waits after status 302", c)
		}
		n = open(t, o) // a restart
		if err := n.Send(Notification{ID: "a", State: Began, Kind: KindAlert}); err != nil {
			t.Fatal(err)
		}
		if err := n.Send(Notification{ID: "a", State: Ended, Kind: KindAlert}); err != nil {
			t.Fatal(err)
		}
		during(t, n, time.Minute)
		if c := n.Channels()[0]; c.Waiting != 0 || c.Error != "" || c.DeliveredAt.IsZero() {
			t.Errorf("got %+v, want everything delivered", c)
		}
	})
	r.wants(t, "a began", "a ended")
}

// TestPortalChannelsCannotReachThisMachine adds channels as a page does: they do not reach this machine.
func TestPortalChannelsCannotReachThisMachine(t *testing.T) {
	r := &receiver{}
	web := httptest.NewServer(r)
	defer web.Close()
	at := strings.TrimPrefix(web.URL, "http://")
	_, port, err := net.SplitHostPort(at)
	if err != nil {
		t.Fatal(err)
	}
	stored := newDocument(t)
	n := open(t, Options{Document: stored})
	if _, err := n.PutChannel(Channel{Name: "x", URL: web.URL}); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "notifications.allow") {
		t.Errorf("an address: %v", err)
	}
	named, err := n.PutChannel(Channel{Name: "x", URL: "http://localhost:" + port, Secret: testSecret})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Test(t.Context(), named.ID, ""); err == nil || !strings.Contains(err.Error(), "notifications.allow") {
		t.Errorf("a name: %v", err)
	}
	r.wants(t)
	n = open(t, Options{Document: stored, Guard: Guard{Allowed: []string{at, "localhost:" + port}}})
	if err := n.Test(t.Context(), named.ID, ""); err != nil {
		t.Error(err)
	}
	if view := n.Channels()[0]; view.Host != "localhost:"+port || view.Fixed {
		t.Errorf("got %+v, want a channel of the portal at localhost:%s", view, port)
	}
	if err := n.RemoveChannel(named.ID); err != nil || len(n.Channels()) != 0 {
		t.Error(err)
	}
	if err := n.RemoveChannel(named.ID); !errors.Is(err, model.ErrNotFound) {
		t.Errorf("got %v, want %v", err, model.ErrNotFound)
	}
	for text, want := range map[string]bool{"192.0.2.1": true, "2001:db8::1": true, "10.0.0.1": true, "127.0.0.1": false, "::1": false, "::ffff:127.0.0.1": false, "0.0.0.0": false, "::%1": false, "fe80::1": false, "ff02::1": false} {
		if got := public(netip.MustParseAddr(text)); got != want && (got || !own(netip.MustParseAddr(text))) {
			t.Errorf("%s: got public %t, want %t", text, got, want)
		}
	}
}

func TestInvalidChannelsAreRefused(t *testing.T) {
	n := open(t, Options{Document: newDocument(t), Mail: Mail{Server: "smtp.example.com:25", From: "synod@example.com"}})
	for name, c := range map[string]Channel{
		"nothing": {}, "both": {Email: []string{"a@example.com"}, URL: "https://example.com"}, "header": {Email: []string{"a@example.com\r\nBcc: b@example.com"}},
		"named": {Email: []string{"A <a@example.com>"}}, "password": {URL: "https://a:b@example.com"}, "file": {URL: "file:///etc/passwd"},
		"secret": {URL: "https://example.com", Secret: "short"}, "kind": {URL: "https://example.com", Kinds: []string{"all"}}, "name": {Name: strings.Repeat("x", 101), URL: "https://example.com"},
	} {
		if _, err := n.PutChannel(c); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: got %v, want ErrInvalid", name, err)
		}
	}
	if err := n.SetMail(Mail{}); !errors.Is(err, ErrInvalid) {
		t.Errorf("the mail server of the configuration was changed: %v", err)
	}
}

// TestEmailReachesAllRecipients delivers to an SMTP server on the loopback.
func TestEmailReachesAllRecipients(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	got := make(chan string, 1)
	go func() { got <- smtpServer(l) }()
	n := open(t, Options{
		Document: newDocument(t), Mail: Mail{Server: l.Addr().String(), From: "synod@example.com", Security: securityNone},
		Channels: []Channel{{Name: "us", Email: []string{"a@example.com", "b@example.com"}}},
	})
	if err := n.Test(t.Context(), "configuration-1", "https://synod.example/alerts"); err != nil {
		t.Error(err)
	}
	text := <-got
	for _, want := range []string{"MAIL FROM:<synod@example.com>", "RCPT TO:<a@example.com>", "RCPT TO:<b@example.com>", "Subject: Test of the notification channel us", "https://synod.example/alerts"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in %s", want, text)
		}
	}
	for title, want := range map[string]string{"=?utf-8?q?x?=": "Subject: = ?utf-8?q?x?=\r\n", "x\r\nBcc: c@x": "Subject: x  Bcc: c@x\r\n"} {
		var text bytes.Buffer
		msg := testkit.Must(message("a@x", []string{"b@x"}, Notification{Title: title}))
		testkit.Must(msg.WriteTo(&text))
		if !strings.Contains(text.String(), want) || strings.Contains(text.String(), "\nBcc") {
			t.Errorf("got %s, want no header Bcc, and a subject that no mail client decodes: %q", &text, want)
		}
	}
}

// TestRefusedRecipientBlocksNoOther sends a long title to many people, of whom one has left.
func TestRefusedRecipientBlocksNoOther(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	got := make(chan string, 1)
	go func() { got <- smtpServer(l) }()
	to := strings.Fields("gone@example.com" + strings.Repeat(" somebody.else@example.com", recipientsMax-1))
	n := open(t, Options{
		Document: newDocument(t), Channels: []Channel{{Email: to}},
		Mail: Mail{Server: l.Addr().String(), From: "synod@example.com", Security: securityNone},
	})
	if err := n.Send(Notification{ID: "a", State: Began, Title: strings.Repeat("銀行", 100)}); err != nil {
		t.Fatal(err)
	}
	n.deliver(t.Context(), n.o.Channels[0])
	text := <-got
	if c := n.Channels()[0]; !strings.Contains(text, "Subject:") || c.Waiting != 0 || !strings.HasSuffix(c.Error, ": gone@example.com") {
		t.Errorf("%d wait, error %q after:\n%s", c.Waiting, c.Error, text)
	}
	for line := range strings.Lines(text) {
		if len(line) > 998 {
			t.Errorf("a line of %d bytes: %.20s", len(line), line)
		}
	}
}

// smtpServer takes one e-mail, and returns what the client sent.
func smtpServer(l net.Listener) string {
	conn, err := l.Accept()
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	var all strings.Builder
	fmt.Fprint(conn, "220 test\r\n")
	data := false
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		line := lines.Text()
		all.WriteString(line + "\n")
		switch {
		case data && line != ".":
		case strings.HasPrefix(line, "RCPT TO:<gone@"):
			fmt.Fprint(conn, "550 no such user\r\n")
		case line == "DATA":
			data = true
			fmt.Fprint(conn, "354 go on\r\n")
		case line == "QUIT":
			fmt.Fprint(conn, "221 bye\r\n")
			return all.String()
		default:
			data = false
			fmt.Fprint(conn, "250 ok\r\n")
		}
	}
	return all.String()
}

// TestOwnAddressesAreNotPublic connects to nothing.
func TestOwnAddressesAreNotPublic(t *testing.T) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range all {
		if ip := netip.MustParsePrefix(a.String()).Addr(); !own(ip) || public(ip) {
			t.Errorf("%s counts as another machine", ip)
		}
	}
}
