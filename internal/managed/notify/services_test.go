package notify

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/textproto"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"
)

// hostedMail serves one client as Exchange Online and Google's relay do: it refuses the greeting
// localhost, offers its mechanisms only after STARTTLS, and takes no e-mail without a sign-in. It
// returns the e-mail.
func hostedMail(l net.Listener, config *tls.Config, mechanisms string) (message string) {
	conn, err := l.Accept()
	if err != nil {
		return ""
	}
	defer conn.Close()
	c, signedIn := textproto.NewConn(conn), false
	decode := func(s string) string { b, _ := base64.StdEncoding.DecodeString(s); return string(b) }
	ask := func(challenge string) string {
		_ = c.PrintfLine("334 %s", base64.StdEncoding.EncodeToString([]byte(challenge)))
		line, _ := c.ReadLine()
		return decode(line)
	}
	for response := "220 ready"; c.PrintfLine("%s", response) == nil; {
		line, err := c.ReadLine()
		if err != nil {
			break
		}
		words := append(strings.Fields(line), "", "", "")
		switch verb := words[0]; {
		case line == "EHLO localhost":
			_ = c.PrintfLine("421 4.7.0 Try again later, closing connection. (EHLO)")
			return ""
		case verb == "EHLO":
			response = "250-hello\r\n250 STARTTLS"
		case verb == "STARTTLS":
			_ = c.PrintfLine("220 go on")
			c = textproto.NewConn(tls.Server(conn, config))
			_, _ = c.ReadLine() // the second EHLO
			response = "250-hello\r\n250 AUTH " + mechanisms
		case verb == "AUTH" && !strings.Contains(mechanisms, words[1]):
			response = "504 5.7.4 Unrecognized authentication type"
		case verb == "AUTH":
			switch words[1] {
			case "PLAIN":
				signedIn = decode(words[2]) == "\x00ann\x00right"
			case "LOGIN":
				signedIn = ask("Username:")+" "+ask("Password:") == "ann right"
			case "XOAUTH2":
				if signedIn = decode(words[2]) == "user=synod@example.com\x01auth=Bearer good\x01\x01"; !signedIn {
					ask(`{"status":"401"}`)
				}
			}
			response = map[bool]string{true: "235 2.7.0 Authentication successful", false: "535 5.7.3 Authentication unsuccessful"}[signedIn]
		case verb == "QUIT":
			response = "221 bye"
		case !signedIn:
			response = "530 5.7.57 Client not authenticated"
		case verb == "DATA":
			_ = c.PrintfLine("354 go on")
			text, _ := c.ReadDotBytes()
			if message, response = string(text), "250 ok"; strings.Contains(message, "Subject: spam") {
				message, response = "", "550 5.7.1 Message rejected"
			}
		default:
			response = "250 ok"
		}
	}
	return message
}

func TestMailSignsInAsTheServerOffers(t *testing.T) {
	tokens := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch form := r.PostFormValue; {
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/", http.StatusTemporaryRedirect)
		case form("client_id") != "app" || form("client_secret") != "right":
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"error":"invalid_client","error_description":"s3cret is wrong"}`)
		case form("grant_type") == "client_credentials" && form("scope") == "mail", form("grant_type") == "refresh_token" && form("refresh_token") == "consent":
			fmt.Fprint(w, `{"access_token":"good"}`)
		default:
			fmt.Fprint(w, `{"access_token":"s3cret"}`)
		}
	}))
	defer tokens.Close()
	g := Guard{Anything: true, roots: x509.NewCertPool()}
	g.roots.AddCert(tokens.Certificate())
	oauth := func(secret, scope, refresh string) Mail {
		return Mail{OAuth: &OAuth{TokenURL: tokens.URL, ClientID: "app", ClientSecret: secret, Scope: scope, RefreshToken: refresh}}
	}
	const microsoft, google = "LOGIN XOAUTH2", "LOGIN PLAIN XOAUTH2 PLAIN-CLIENTTOKEN OAUTHBEARER"
	password := Mail{User: "ann", Password: "right"}
	headers := regexp.MustCompile(`(?s)Auto-Submitted: auto-generated\n.*Message-ID: <\w+@example\.com>\n`)
	moved := oauth("right", "mail", "")
	moved.OAuth.TokenURL += "/moved"
	unencrypted := oauth("right", "mail", "")
	unencrypted.Security = securityNone
	for name, c := range map[string]struct {
		offers string
		mail   Mail
		says   string // "": delivered
	}{
		"Microsoft, password":  {microsoft, password, ""},
		"Microsoft, OAuth":     {microsoft, oauth("right", "mail", ""), ""},
		"Google, password":     {google, password, ""},
		"Google, OAuth":        {google, oauth("right", "", "consent"), ""},
		"wrong password":       {microsoft, Mail{User: "ann", Password: "s3cret"}, "sign in as ann: 535"},
		"wrong secret":         {microsoft, oauth("s3cret", "mail", ""), "status 401 (invalid_client)"},
		"refused token":        {google, oauth("right", "other", ""), "sign in as synod@example.com: 535"},
		"no passwords":         {"XOAUTH2", password, "set notifications.email.oauth"},
		"no OAuth":             {"PLAIN", oauth("right", "mail", ""), "use a password"},
		"refused greeting":     {google, Mail{From: "synod@localhost"}, "4.7.0 Try again later"},
		"only weak mechanisms": {"CRAM-MD5 NTLM", password, "PLAIN or LOGIN"},
		"redirected secret":    {google, moved, "status 307"},
		"no encryption":        {google, unencrypted, "not encrypted"},
		"spam":                 {google, password, "not sent again"},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		got := make(chan string, 1)
		go func() { got <- hostedMail(l, tokens.TLS, c.offers) }()
		if c.mail.Server = l.Addr().String(); c.mail.From == "" {
			c.mail.From = "synod@example.com"
		}
		err = c.mail.send(t.Context(), g, []string{"ops@example.com"}, Notification{Title: name})
		_ = l.Close()
		message := <-got
		if c.says == "" && (err != nil || !headers.MatchString(message)) {
			t.Errorf("%s: got %v and %q, want an automatic e-mail with a Message-ID of example.com", name, err, message)
		}
		if c.says != "" && message != "" {
			t.Errorf("%s: the server took %q", name, message)
		}
		if text := fmt.Sprint(err); !strings.Contains(text, c.says) || strings.Contains(text, "s3cret") {
			t.Errorf("%s: got %v, want %q and no secret", name, err, c.says)
		}
	}
}

func TestOAuthNeedsEncryption(t *testing.T) {
	for security, scheme := range map[string]string{securityNone: "https", securityTLS: "http"} {
		m := Mail{Server: "mail.test:25", From: "synod@example.com", Security: security, OAuth: &OAuth{TokenURL: scheme + "://login.test", ClientID: "a", ClientSecret: "b"}}
		if err := m.check(Guard{}); err == nil {
			t.Errorf("security %s with tokens by %s: got no error, want one", security, scheme)
		}
	}
}

// TestChatsShowTheWholeNotification sends nothing.
func TestChatsShowTheWholeNotification(t *testing.T) {
	note := Notification{ID: "a", State: Ended, Network: "bank", Title: "<!channel> [x](y)", Text: "It lasted 5m0s.", Link: "https://synod.example/portal/"}
	const text = "bank: Ended: &lt;!channel&gt; [x] (y)\nIt lasted 5m0s.\nhttps://synod.example/portal/"
	const card = `message [{application/vnd.microsoft.card.adaptive {AdaptiveCard [{[{TextRun bank: Ended: <!channel> [x](y)}]} {[{TextRun It lasted 5m0s.}]}] [{https://synod.example/portal/}]}}]`
	for _, c := range []struct {
		to           url.URL
		detail, card string
	}{
		{url.URL{Host: "hooks.test", Path: "/synod"}, note.Text, " []"},
		{url.URL{Host: "hooks.slack.com", Path: "/services/T/B/x"}, "", " []"},
		{url.URL{Host: "teams.test", Path: "/powerautomate/automations/direct/workflows/1/triggers/manual/paths/invoke"}, note.Text, card},
	} {
		var got struct {
			Text, Detail, Type string
			Attachments        []struct {
				ContentType string
				Content     struct {
					Type    string
					Body    []struct{ Inlines []struct{ Type, Text string } }
					Actions []struct{ URL string }
				}
			}
		}
		body, err := webhookBody(&c.to, note)
		if err == nil {
			err = json.Unmarshal(body, &got)
		}
		if err != nil || got.Text != text || got.Detail != c.detail || fmt.Sprintf("%s %v", got.Type, got.Attachments) != c.card {
			t.Errorf("%s: got %s, %v, want the text %q, the detail %q and the card %s", c.to.Host, body, err, text, c.detail, c.card)
		}
		if err := (&Channel{URL: "https:" + c.to.String()}).check(Guard{}); (err != nil) != (c.to.Host == "hooks.test") {
			t.Errorf("%s without a secret: got %v, want an error unless it is a chat", c.to.Host, err)
		}
	}
}

func TestOnlyTemporaryRefusalsAreRetried(t *testing.T) {
	for _, c := range []struct {
		status           int
		body, retryAfter string
		says             string
		wait             time.Duration // 0: dropped
	}{
		{400, "invalid_payload", "", "400 (invalid_payload)", 0},
		{410, "channel_is_archived", "", "410 (channel_is_archived)", 0},
		{404, "no page /s3cret", "", "status 404", 0},
		{408, "", "", "408", retryAfter},
		{500, "", "", "500", retryAfter},
		{429, "", "600", "429", 10 * time.Minute},
		{503, "", "99999999", "503", retryMax},
	} {
		web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", c.retryAfter)
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		}))
		n := open(t, Options{Document: newDocument(t), Channels: []Channel{{URL: web.URL, Secret: testSecret}}})
		if err := n.Send(Notification{ID: "a", State: Began}); err != nil {
			t.Fatal(err)
		}
		before := time.Now()
		n.deliver(t.Context(), n.o.Channels[0])
		web.Close()
		view, queue := n.Channels()[0], n.state.Waiting["configuration-1"]
		if !strings.Contains(view.Error, c.says) || strings.Contains(view.Error, "s3cret") || (len(queue) == 0) != (c.wait == 0) ||
			c.wait > 0 && (queue[0].Due.Before(before.Add(c.wait)) || queue[0].Due.After(time.Now().Add(c.wait))) {
			t.Errorf("%d: got %q and the queue %v, want %q and a retry after %v (0: none)", c.status, view.Error, queue, c.says, c.wait)
		}
	}
}

// TestIPv6AddressesAreClassified connects to nothing.
func TestIPv6AddressesAreClassified(t *testing.T) {
	want := map[netip.Addr]bool{netip.MustParseAddr("64:ff9b::127.0.0.1"): false, netip.MustParseAddr("64:ff9b::198.51.100.7"): true}
	for _, prefix := range cloudServices {
		want[prefix.Addr()] = false
	}
	for ip, want := range want {
		if got := public(ip); got != want {
			t.Errorf("%s: got public %t, want %t", ip, got, want)
		}
	}
}
