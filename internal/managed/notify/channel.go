package notify

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/mail"
	"net/url"
	"slices"
	"strings"
	"time"

	"synod/internal/base/redact"
	"synod/internal/managed/model"
	"synod/internal/net/webhook"
)

// Channel is one way to reach people: an e-mail with recipients, or a webhook with a URL.
type Channel struct {
	redact.Struct

	ID    string `json:"id,omitempty"`
	Name  string `json:"name"`
	Fixed bool   `json:"-"` // from the configuration file

	Email []string `json:"email,omitempty"` // addresses
	// URL receives requests signed with Secret, in the format of Standard Webhooks. The secret begins
	// with whsec_; without one, the notifier makes it.
	URL    string `json:"url,omitempty"`
	Secret string `json:"secret,omitempty"`

	// Kinds and Networks select notifications; empty: all.
	Kinds    []string `json:"kinds,omitempty"`
	Networks []string `json:"networks,omitempty"`

	ofMember bool // it is a subscription
}

// Limits of channels.
const (
	channelsMax   = 50
	recipientsMax = 50
	nameMax       = 100
)

// wants reports whether the channel gets a notification.
func (c *Channel) wants(note Notification) bool {
	return (len(c.Kinds) == 0 || slices.Contains(c.Kinds, note.Kind)) &&
		(len(c.Networks) == 0 || slices.ContainsFunc(c.Networks, func(name string) bool { return strings.EqualFold(name, note.Network) }))
}

// check returns an error if the channel cannot work. It connects to nothing.
func (c *Channel) check(g Guard) error {
	if len(c.Name) > nameMax {
		return fmt.Errorf("the name has more than %d bytes", nameMax)
	}
	if (len(c.Email) > 0) == (c.URL != "") {
		return errors.New("a channel has either e-mail addresses or a URL")
	}
	if len(c.Email) > recipientsMax {
		return fmt.Errorf("more than %d e-mail addresses", recipientsMax)
	}
	for _, address := range c.Email {
		if parsed, err := mail.ParseAddress(address); err != nil || parsed.Address != address || strings.ContainsAny(address, "\r\n") {
			return fmt.Errorf("invalid e-mail address %.80q: use a plain one, such as ops@example.com", address)
		}
	}
	for _, kind := range c.Kinds {
		if kind != KindAlert && kind != KindVote {
			return fmt.Errorf("unknown kind %.20q: use %s or %s", kind, KindAlert, KindVote)
		}
	}
	if c.URL == "" {
		return nil
	}
	u, err := webhook.ParseURL(c.URL)
	if err != nil {
		return err
	}
	unsigned := c.Secret == "" && (isSlack(u) || isTeams(u)) // they check no signature
	if _, err := webhook.Key(c.Secret); err != nil && !unsigned {
		return err
	}
	// A proxy resolves a name again, perhaps to an internal host. With HTTPS, that host gets no request.
	if g.ofMember && u.Scheme != "https" && !g.lists(u.Hostname(), portOf(u)) {
		return errInternal
	}
	return g.checkHost(u.Hostname(), portOf(u))
}

func portOf(u *url.URL) string {
	if p := u.Port(); p != "" {
		return p
	}
	return map[string]string{"https": "443", "http": "80"}[u.Scheme]
}

func newID() string {
	id := make([]byte, 8)
	_, _ = rand.Read(id) // never fails
	return hex.EncodeToString(id)
}

func (c *Channel) send(ctx context.Context, m Mail, g Guard, note Notification) error {
	if c.URL != "" {
		return c.post(ctx, g, note)
	}
	return m.send(ctx, g, c.Email, note)
}

// mail returns the server for e-mail. The caller holds mu.
func (n *Notifier) mail() Mail {
	if n.o.Mail.Server != "" {
		return n.o.Mail
	}
	return n.state.Mail
}

// guard returns the addresses that a channel may reach.
func (n *Notifier) guard(c Channel) Guard {
	if c.ofMember && c.URL != "" {
		return n.memberGuard()
	}
	if c.Fixed || c.URL == "" && n.o.Mail.Server != "" {
		return Guard{Anything: true} // the configuration names the address
	}
	return n.o.Guard
}

// ChannelView is a channel as pages show it.
type ChannelView struct {
	ID       string   `json:"id"`
	Name     string   `json:"name"`
	Fixed    bool     `json:"fixed"` // in the configuration file
	Email    []string `json:"email,omitempty"`
	Host     string   `json:"host,omitempty"` // of the webhook; the rest of its URL may be secret
	Kinds    []string `json:"kinds,omitempty"`
	Networks []string `json:"networks,omitempty"`
	Waiting  int      `json:"waiting"`
	Result
}

// Channels returns the channels without their secrets.
func (n *Notifier) Channels() []ChannelView {
	n.mu.Lock()
	defer n.mu.Unlock()
	out := []ChannelView{}
	for _, c := range n.channels() {
		out = append(out, n.view(c))
	}
	return out
}

// view needs mu.
func (n *Notifier) view(c Channel) ChannelView {
	v := ChannelView{ID: c.ID, Name: c.Name, Fixed: c.Fixed, Email: c.Email, Kinds: c.Kinds, Networks: c.Networks, Waiting: len(n.state.Waiting[c.ID]), Result: n.state.Results[c.ID]}
	if u, err := url.Parse(c.URL); err == nil {
		v.Host = u.Host
	}
	return v
}

// ErrInvalid is the kind of errors about a user's input.
var ErrInvalid = errors.New("invalid notification channel")

func invalid(err error) error { return fmt.Errorf("%w: %w", ErrInvalid, err) }

// PutChannel adds a channel, or replaces the one with its ID. It returns the channel with its ID, and
// the secret of a new webhook, which is not shown again.
func (n *Notifier) PutChannel(c Channel) (Channel, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.IndexFunc(n.state.Channels, func(other Channel) bool { return other.ID == c.ID })
	switch {
	case i < 0 && c.ID != "":
		return c, fmt.Errorf("%w %.40q", model.ErrNotFound, c.ID)
	case i < 0 && len(n.state.Channels) >= channelsMax:
		return c, invalid(fmt.Errorf("there are already %d", channelsMax))
	case i >= 0 && c.URL == "" && len(c.Email) == 0: // unchanged
		c.URL, c.Secret, c.Email = n.state.Channels[i].URL, n.state.Channels[i].Secret, n.state.Channels[i].Email
	}
	if c.URL != "" && c.Secret == "" {
		c.Secret = webhook.NewSecret()
	}
	if err := c.check(n.o.Guard); err != nil {
		return c, invalid(err)
	}
	if len(c.Email) > 0 && n.mail().Server == "" {
		return c, invalid(errors.New("set the server for e-mail first"))
	}
	before := n.state.Channels
	n.state.Channels = slices.Clone(before)
	if i < 0 {
		c.ID = newID()
		n.state.Channels = append(n.state.Channels, c)
	} else {
		n.state.Channels[i] = c
	}
	if err := n.write(); err != nil {
		n.state.Channels = before
		return c, err
	}
	return c, nil
}

// RemoveChannel removes a channel, and what waits for it.
func (n *Notifier) RemoveChannel(id string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	before := n.state.Channels
	n.state.Channels = slices.DeleteFunc(slices.Clone(before), func(c Channel) bool { return c.ID == id })
	if len(n.state.Channels) == len(before) {
		return fmt.Errorf("%w %.40q", model.ErrNotFound, id)
	}
	if err := n.write(); err != nil {
		n.state.Channels = before
		return err
	}
	delete(n.state.Waiting, id)
	delete(n.state.Results, id)
	return nil
}

// Test sends a notification to one channel now, and returns why it failed.
func (n *Notifier) Test(ctx context.Context, id, link string) error {
	n.mu.Lock()
	all := n.channels()
	n.mu.Unlock()
	i := slices.IndexFunc(all, func(c Channel) bool { return c.ID == id })
	if i < 0 {
		return fmt.Errorf("%w %.40q", model.ErrNotFound, id)
	}
	return n.sendNow(ctx, all[i], Notification{
		Title: "Test of the notification channel " + all[i].Name,
		Text:  "If you can read this, notifications of the managed service reach you.", Link: link,
	})
}

// sendNow makes one attempt to send a message that somebody waits for.
func (n *Notifier) sendNow(ctx context.Context, c Channel, note Notification) error {
	note.ID = "test-" + rand.Text()
	note.State = Began
	note.Kind = KindTest
	note.At = time.Now().UTC()
	n.mu.Lock()
	m := n.mail()
	n.mu.Unlock()
	err := n.shownError(ctx, c, c.send(ctx, m, n.guard(c), note))
	n.mu.Lock()
	defer n.mu.Unlock()
	n.note(ctx, c, err)
	return err
}
