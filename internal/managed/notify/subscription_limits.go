package notify

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"synod/internal/base/sha256hex"
)

// Limits of the tests and confirmation codes that members ask for, within limitPeriod.
const (
	limitPeriod          = 24 * time.Hour
	messagesOfMemberMax  = 20
	messagesOfNetworkMax = 500 // a majority can add any number of members
	codesToMailboxMax    = 5
)

// ErrTooMany means that a member has to wait before it can ask for another message.
var ErrTooMany = errors.New("too many messages")

// requested is a message that a member has asked for. It outlives its subscription and a restart, so
// that neither resets a limit.
type requested struct {
	By      Subscriber `json:"by"`
	Mailbox string     `json:"mailbox,omitempty"` // of a confirmation code; see mailboxOf
	At      time.Time  `json:"at"`
}

// mailboxOf returns a digest that is the same for the usual spellings of one address.
func mailboxOf(address string) string {
	local, domain, _ := strings.Cut(strings.ToLower(address), "@")
	local, _, _ = strings.Cut(local, "+")
	return sha256hex.Sum([]byte(strings.ReplaceAll(local+"@"+domain, ".", "")))
}

// allowMessage counts a message, or returns ErrTooMany. unconfirmed is the address for a
// confirmation code, or "". The caller holds mu.
func (n *Notifier) allowMessage(by Subscriber, unconfirmed string) error {
	next := requested{By: by, At: time.Now().UTC()}
	if unconfirmed != "" {
		next.Mailbox = mailboxOf(unconfirmed)
	}
	recent := slices.DeleteFunc(slices.Clone(n.state.Requested), func(r requested) bool { return time.Since(r.At).Abs() > limitPeriod })
	switch {
	case count(recent, func(r requested) bool { return r.By == by }) >= messagesOfMemberMax:
		return fmt.Errorf("%w: a member gets %d tests and confirmation codes a day", ErrTooMany, messagesOfMemberMax)
	case count(recent, func(r requested) bool { return r.By.Instance == by.Instance }) >= messagesOfNetworkMax:
		return fmt.Errorf("%w: a network gets %d tests and confirmation codes a day", ErrTooMany, messagesOfNetworkMax)
	case unconfirmed != "" && count(recent, func(r requested) bool { return r.Mailbox == next.Mailbox }) >= codesToMailboxMax:
		return fmt.Errorf("%w: an address gets %d confirmation codes a day", ErrTooMany, codesToMailboxMax)
	}
	recent = append(recent, next)
	n.state.Requested = recent
	n.save()
	return nil
}

func count[T any](all []T, matches func(T) bool) (n int) {
	for _, one := range all {
		if matches(one) {
			n++
		}
	}
	return n
}

// memberGuard decides which addresses the webhooks of members may reach.
func (n *Notifier) memberGuard() Guard {
	g := n.o.Guard
	return Guard{Allowed: n.o.AllowedForMembers, ofMember: true, dialer: g.dialer, lookup: g.lookup, roots: g.roots}
}

// shownError returns what the owner of a channel may know of a failure. A member must not learn the
// addresses of the mail server, the proxy or the name server, so these go only to the log.
func (n *Notifier) shownError(ctx context.Context, c Channel, err error) error {
	_, ofNetwork := errors.AsType[net.Error](err)
	switch {
	case err == nil || !c.ofMember:
		return err
	case c.URL != "" && errors.Is(err, errInternal):
		return errInternal
	case c.URL != "" && !ofNetwork:
		return err
	}
	n.o.Log.InfoContext(ctx, "failed to reach a member's receiver", "channel", c.Name, "err", err.Error())
	return errors.New("the receiver could not be reached; the log of the managed service has the cause")
}
