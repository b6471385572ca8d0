package notify

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"net/textproto"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"synod/internal/base/redact"
)

// mailTimeout bounds the delivery of one e-mail.
const mailTimeout = 30 * time.Second

// Mail is a server for e-mail (SMTP).
type Mail struct {
	redact.Struct

	Server string `json:"server"` // host:port
	From   string `json:"from"`   // address of the sender
	// User and Password sign in; without them, the server must accept everybody.
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	// Security is starttls (the default), tls, or none.
	Security string `json:"security,omitempty"`
	// OAuth replaces Password. Only the configuration file can set it.
	OAuth *OAuth `json:"-"`
}

// Values of Mail.Security.
const (
	securityStartTLS = "starttls"
	securityTLS      = "tls"
	securityNone     = "none"
)

func (m *Mail) check(g Guard) error {
	host, port, err := net.SplitHostPort(m.Server)
	if err != nil || host == "" || port == "" {
		return errors.New("invalid server for e-mail: use host:port, such as smtp.example.com:587")
	}
	if from, err := mail.ParseAddress(m.From); err != nil || from.Address != m.From {
		return fmt.Errorf("invalid sender %.80q: use a plain address, such as synod@example.com", m.From)
	}
	switch m.Security {
	case "", securityStartTLS, securityTLS:
	case securityNone:
		if m.Password != "" {
			return errors.New("a password needs an encrypted connection: use starttls or tls")
		}
	default:
		return fmt.Errorf("unknown security %.20q: use starttls, tls or none", m.Security)
	}
	if err := m.checkOAuth(); err != nil {
		return err
	}
	return g.checkHost(host, port)
}

// MailView is the mail server as pages show it.
type MailView struct {
	Server   string `json:"server"`
	From     string `json:"from"`
	User     string `json:"user,omitempty"`
	Security string `json:"security,omitempty"`
	Fixed    bool   `json:"fixed"` // in the configuration file
}

// MailServer returns the server for e-mail without its password.
func (n *Notifier) MailServer() MailView {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.mail()
	return MailView{Server: m.Server, From: m.From, User: m.User, Security: m.Security, Fixed: n.o.Mail.Server != ""}
}

// SetMail sets the server for e-mail. The password "" keeps the present one for the same server and
// user.
func (n *Notifier) SetMail(m Mail) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.o.Mail.Server != "" {
		return invalid(errors.New("the server's configuration names the server for e-mail: change it there"))
	}
	before := n.state.Mail
	if m.Password == "" && m.Server == before.Server && m.User == before.User {
		m.Password = before.Password
	}
	if err := m.check(n.o.Guard); err != nil {
		return invalid(err)
	}
	n.state.Mail = m
	if err := n.write(); err != nil {
		n.state.Mail = before
		return err
	}
	return nil
}

// send delivers a notification as one e-mail to all recipients.
func (m *Mail) send(ctx context.Context, g Guard, to []string, note Notification) error {
	if m.Server == "" {
		return errors.New("e-mail: no server is set")
	}
	ctx, cancel := context.WithTimeout(ctx, mailTimeout)
	defer cancel()
	msg, err := message(m.From, to, note)
	if err == nil {
		err = m.deliver(ctx, g, msg)
	}
	if err != nil {
		return fmt.Errorf("e-mail: %w", err)
	}
	return nil
}

// deliver takes the steps of SMTP one by one. The library's DialAndSend sends to nobody if the server refuses
// one recipient, and would sign in with NTLM or CRAM-MD5 where a server offers these.
func (m *Mail) deliver(ctx context.Context, g Guard, msg *gomail.Msg) error {
	host, _, err := net.SplitHostPort(m.Server)
	if err != nil {
		return err
	}
	conn, err := g.dial(ctx, "tcp", m.Server)
	if err != nil {
		return err
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return err
	}
	config := &tls.Config{ServerName: host, RootCAs: g.roots, MinVersion: tls.VersionTLS12}
	if m.Security == securityTLS {
		conn = tls.Client(conn, config)
	}
	c, err := smtp.NewClient(conn, host)
	if err != nil {
		return err
	}
	defer c.Close()
	domain := domainOf(m.From) // Google's relay refuses the default, localhost
	if err := c.Hello(domain); err != nil {
		return fmt.Errorf("greet the server with the sender's domain, %s: %w", domain, err)
	}
	if m.Security == "" || m.Security == securityStartTLS {
		if err := c.StartTLS(config); err != nil {
			return fmt.Errorf("encrypt the connection (STARTTLS): %w", err)
		}
	}
	if err := m.signIn(ctx, g, c, host); err != nil {
		return err
	}
	return submit(c, msg)
}

func domainOf(address string) string { return address[strings.LastIndexByte(address, '@')+1:] }

// errSomeRefused means that the other recipients have the e-mail, so it must not be sent again.
var errSomeRefused = errors.New("delivered, except to the addresses that the server refuses")

// submit sends an e-mail to the recipients that exist: one who has left must not silence all alerts.
func submit(c *smtp.Client, msg *gomail.Msg) error {
	from, err := msg.GetSender(false)
	if err != nil {
		return err
	}
	to, err := msg.GetRecipients()
	if err != nil {
		return err
	}
	if err := c.Mail(from); err != nil {
		return err
	}
	var refused []string
	for _, address := range to {
		err := c.Rcpt(address)
		if response, ok := errors.AsType[*textproto.Error](err); ok && response.Code/100 == 5 && len(refused) < len(to)-1 {
			refused = append(refused, strings.Trim(address, "<>"))
		} else if err != nil {
			return err
		}
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := msg.WriteTo(w); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		if response, ok := errors.AsType[*textproto.Error](err); ok && response.Code/100 == 5 {
			return fmt.Errorf("%w; %w", err, errRefused)
		}
		return err
	}
	_ = c.Quit() // the server has taken the e-mail
	if len(refused) > 0 {
		return fmt.Errorf("%w: %s", errSomeRefused, strings.Join(refused, ", "))
	}
	return nil
}

// message returns a notification as an e-mail.
func message(from string, to []string, note Notification) (*gomail.Msg, error) {
	subject := note.subject()
	lines := []string{subject, "", note.Text, "", note.At.UTC().Format("2 Jan 2006, 15:04:05 UTC")}
	if note.Link != "" {
		lines = append(lines, note.Link)
	}
	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	// Mail clients would decode an encoded word in a user's text. Servers refuse lines of more than 998 bytes.
	msg.Subject(fmt.Sprintf("%.250s", strings.ReplaceAll(subject, "=?", "= ?")))
	msg.SetMessageIDWithValue(rand.Text() + "@" + domainOf(from))
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(gomail.TypeTextPlain, strings.Join(lines, "\r\n")+"\r\n")
	return msg, errors.Join(msg.From(from), msg.To(to...))
}

// oneLine replaces control characters, which could begin another header.
func oneLine(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, s)
}
