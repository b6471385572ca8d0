package notify

import (
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
)

var (
	north = Subscriber{Instance: "bank-1", Network: "bank", Member: "north"}
	south = Subscriber{Instance: "bank-1", Network: "bank", Member: "south"}
)

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func announce(t *testing.T, n *Notifier, id, network, kind string) {
	t.Helper()
	wantError(t, n.Send(Notification{ID: id, Title: id, State: Began, Network: network, Kind: kind}), nil)
	n.Drain(t.Context())
}

func TestSubscriptionBelongsToOneMemberAndNetwork(t *testing.T) {
	r := &receiver{}
	web := httptest.NewServer(r)
	defer web.Close()
	o := Options{Document: newDocument(t), AllowedForMembers: []string{web.Listener.Addr().String()}}
	made, err := open(t, o).Subscribe(t.Context(), north, SubscriptionRequest{URL: web.URL + "/private"})
	wantError(t, err, nil)
	n := open(t, o)
	n.state.Subscriptions[0].Secret = testSecret
	announce(t, n, "own", "Bank", KindVote)
	announce(t, n, "other network", "shop", KindVote)
	announce(t, n, "whole server", "", KindVote)
	announce(t, n, "other kind", "bank", KindAlert)
	r.wants(t, "own began")

	wantError(t, n.Unsubscribe(south, made.ID), model.ErrNotFound)
	wantError(t, n.TestSubscription(t.Context(), south, made.ID), model.ErrNotFound)
	wantError(t, n.Test(t.Context(), made.ID, ""), model.ErrNotFound)
	own := n.Subscriptions(north)
	if len(n.Subscriptions(south))+len(n.Channels()) > 0 || own[0].Secret != "" || strings.Contains(own[0].Receiver, "private") {
		t.Error("the subscription is shown to others, or with its secrets")
	}

	wantError(t, n.Send(Notification{ID: "waiting", Network: "bank", Kind: KindVote}), nil)
	n.EndSubscriptions(north)
	announce(t, open(t, o), "afterwards", "bank", KindVote)
	r.wants(t, "own began")
}

func TestSubscriptionCannotUseAdministratorsExceptions(t *testing.T) {
	r := &receiver{}
	web := httptest.NewServer(r)
	defer web.Close()
	address := web.Listener.Addr().String()
	name := strings.Replace(address, "127.0.0.1", "localhost", 1)
	o := Options{Document: newDocument(t), Guard: Guard{Allowed: []string{address, name}}, AllowedForMembers: []string{address}}
	once, err := open(t, o).Subscribe(t.Context(), north, SubscriptionRequest{URL: web.URL})
	wantError(t, err, nil)
	o.AllowedForMembers = nil
	n := open(t, o)
	wantError(t, n.TestSubscription(t.Context(), north, once.ID), errInternal)
	for _, url := range []string{"https://" + address, "http://" + name} {
		_, err = n.Subscribe(t.Context(), north, SubscriptionRequest{URL: url})
		wantError(t, err, errInternal)
	}
	named, err := n.Subscribe(t.Context(), south, SubscriptionRequest{URL: "https://" + name})
	wantError(t, err, nil)
	for range messagesOfMemberMax {
		wantError(t, n.TestSubscription(t.Context(), south, named.ID), errInternal)
	}
	wantError(t, n.TestSubscription(t.Context(), south, named.ID), ErrTooMany)
	r.wants(t)
}

// TestSubscriptionAddressesAreClassified connects to nothing.
func TestSubscriptionAddressesAreClassified(t *testing.T) {
	for text, want := range map[string]bool{
		"10.1.2.3": true, "172.16.0.9": true, "192.168.7.7": true, "100.64.0.9": true, "fd12::9": true,
		"::ffff:10.1.2.3": true, "64:ff9b::a01:203": true, "2002:a01:203::": true, "203.0.113.9": false, "2001:db8::9": false,
	} {
		if got := internal(netip.MustParseAddr(text)); got != want {
			t.Errorf("%s: got internal %t, want %t", text, got, want)
		}
	}
}

// mailbox starts a mail server. Its channel has the text of each connection.
func mailbox(t *testing.T) (net.Listener, chan string) {
	t.Helper()
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	wantError(t, err, nil)
	t.Cleanup(func() { _ = l.Close() })
	got := make(chan string, 100)
	go func() {
		for text := smtpServer(l); strings.Contains(text, "RCPT"); text = smtpServer(l) {
			got <- text
		}
	}()
	return l, got
}

func TestSubscriptionByEmailNeedsConsent(t *testing.T) {
	l, got := mailbox(t)
	o := Options{Document: newDocument(t), Mail: Mail{Server: l.Addr().String(), From: "synod@example.com", Security: securityNone}}
	n := open(t, o)
	made, err := n.Subscribe(t.Context(), north, SubscriptionRequest{Email: "north@example.com"})
	wantError(t, err, nil)
	code := regexp.MustCompile(`code: (\w+)`).FindStringSubmatch(<-got)[1]
	announce(t, n, "too early", "bank", KindVote)
	wantError(t, n.TestSubscription(t.Context(), north, made.ID), ErrInvalid)
	wantError(t, n.Confirm(north, made.ID, ""), ErrInvalid)
	wantError(t, n.Confirm(south, made.ID, code), model.ErrNotFound)
	n.state.Subscriptions[0].CreatedAt = time.Now().Add(-2 * codeLife)
	wantError(t, n.Confirm(north, made.ID, code), ErrInvalid)
	n = open(t, o)
	wantError(t, n.Confirm(north, made.ID, code), nil)
	announce(t, n, "wanted", "bank", KindVote)
	if text := <-got; !strings.Contains(text, "Subject: bank: wanted") {
		t.Errorf("got %s, want only what was sent after the confirmation", text)
	}

	// Other spellings, another member, removals and restarts do not lift the limit of a mailbox.
	for i := range codesToMailboxMax {
		again, err := n.Subscribe(t.Context(), north, SubscriptionRequest{Email: fmt.Sprintf("Stran.ger+%d@example.com", i)})
		wantError(t, err, nil)
		wantError(t, n.Unsubscribe(north, again.ID), nil)
		n = open(t, o)
	}
	stranger := SubscriptionRequest{Email: "stranger@example.com"}
	_, err = n.Subscribe(t.Context(), south, stranger)
	wantError(t, err, ErrTooMany)
	for i := range n.state.Requested {
		n.state.Requested[i].At = time.Now().Add(-2 * limitPeriod)
	}
	_, err = n.Subscribe(t.Context(), south, stranger)
	wantError(t, err, nil)

	_, err = n.Subscribe(t.Context(), north, SubscriptionRequest{Email: "gone@example.com"})
	wantError(t, err, ErrNotDelivered)
	if strings.Contains(err.Error(), "no such user") || len(n.Subscriptions(north)) != 1 {
		t.Errorf("got %v, want none of the mail server's words, and no new subscription", err)
	}
}
