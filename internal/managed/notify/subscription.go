package notify

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/base/redact"
	"synod/internal/managed/model"
	"synod/internal/net/webhook"
)

// Limits of subscriptions.
const (
	subscriptionsOfMemberMax  = 5
	subscriptionsOfNetworkMax = 250
	subscriptionQueueMax      = 100
	targetMax                 = 2048 // bytes of a URL or an e-mail address
	codeLife                  = 24 * time.Hour
)

// Subscriber is a member of one network. The caller has checked that.
type Subscriber struct {
	Instance string `json:"instance"` // tells the network from a later one with its name
	Network  string `json:"network"`
	Member   string `json:"member"`
}

// subscription is a channel that belongs to a member.
type subscription struct {
	Channel

	Owner     Subscriber `json:"owner"`
	CreatedAt time.Time  `json:"createdAt"`
	// Code was sent to the e-mail address, which gets nothing else until the member has entered it.
	Code string `json:"code,omitempty"`
}

func (s subscription) channel() Channel {
	c := s.Channel
	c.ofMember = true
	return c
}

// SubscriptionRequest names either an e-mail address or a webhook.
type SubscriptionRequest struct {
	redact.Struct

	Email string   `json:"email,omitempty"`
	URL   string   `json:"url,omitempty"`
	Kinds []string `json:"kinds,omitempty"` // empty: only KindVote
}

// SubscriptionView is a subscription as its member sees it.
type SubscriptionView struct {
	redact.Struct

	ID        string   `json:"id"`
	Receiver  string   `json:"receiver"` // the e-mail address, or the host of the webhook
	Kinds     []string `json:"kinds"`
	Confirmed bool     `json:"confirmed"`
	Secret    string   `json:"secret,omitempty"` // of a new webhook; it is not shown again
	Result
}

// subscriptionView needs mu.
func (n *Notifier) subscriptionView(s subscription) SubscriptionView {
	c := n.view(s.Channel)
	return SubscriptionView{ID: s.ID, Receiver: c.Host + strings.Join(c.Email, ""), Kinds: s.Kinds, Confirmed: s.Code == "", Result: c.Result}
}

// Subscriptions returns those of one member.
func (n *Notifier) Subscriptions(owner Subscriber) []SubscriptionView {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := []SubscriptionView{}
	for _, s := range n.state.Subscriptions {
		if s.Owner == owner {
			all = append(all, n.subscriptionView(s))
		}
	}
	return all
}

// Subscribe adds a subscription. It sends a code to an e-mail address, which Confirm needs.
func (n *Notifier) Subscribe(ctx context.Context, owner Subscriber, r SubscriptionRequest) (SubscriptionView, error) {
	s, err := n.newSubscription(owner, r)
	if err != nil {
		return SubscriptionView{}, invalid(err)
	}
	view, err := n.addSubscription(s)
	if err != nil || s.Code == "" {
		return view, err
	}
	// The message has no text that the member has chosen.
	err = n.sendNow(ctx, s.channel(), Notification{
		Network: owner.Network, Title: "Confirm your subscription",
		Text: "Confirmation code: " + s.Code + "\n\nA member of this network wants its notifications to go to your address. " +
			"If that was you, enter the code within a day. Otherwise ignore this message, and you will get no notifications.",
	})
	if err != nil {
		return SubscriptionView{}, errors.Join(fmt.Errorf("%w: %w", ErrNotDelivered, err), n.Unsubscribe(owner, s.ID))
	}
	return view, nil
}

func (n *Notifier) newSubscription(owner Subscriber, r SubscriptionRequest) (subscription, error) {
	s := subscription{Owner: owner, CreatedAt: time.Now().UTC(), Channel: Channel{
		ID: newID(), Name: fmt.Sprintf("of member %.12s of %s", owner.Member, owner.Network), URL: r.URL,
		Kinds: slices.Compact(slices.Sorted(slices.Values(r.Kinds))), Networks: []string{owner.Network},
	}}
	if len(r.URL)+len(r.Email) > targetMax {
		return s, fmt.Errorf("the address has more than %d bytes", targetMax)
	}
	if len(s.Kinds) == 0 {
		s.Kinds = []string{KindVote}
	}
	if r.Email == "" {
		s.Secret = webhook.NewSecret()
	} else {
		const codeSize = 12 // 60 bits
		s.Email = []string{r.Email}
		s.Code = rand.Text()[:codeSize]
	}
	return s, s.check(n.memberGuard())
}

func (n *Notifier) addSubscription(s subscription) (SubscriptionView, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := n.state.Subscriptions
	isSame := func(x subscription) bool {
		return x.Owner == s.Owner && x.URL == s.URL && slices.Equal(x.Email, s.Email)
	}
	var err error
	switch {
	case slices.ContainsFunc(all, isSame):
		err = invalid(errors.New("you have a subscription with this address already: remove it first"))
	case count(all, func(x subscription) bool { return x.Owner == s.Owner }) >= subscriptionsOfMemberMax:
		err = invalid(fmt.Errorf("you have %d subscriptions already: remove one first", subscriptionsOfMemberMax))
	case count(all, func(x subscription) bool { return x.Owner.Instance == s.Owner.Instance }) >= subscriptionsOfNetworkMax:
		err = invalid(fmt.Errorf("the network has %d subscriptions already", subscriptionsOfNetworkMax))
	case s.Code != "" && n.mail().Server == "":
		err = invalid(errors.New("the managed service has no server for e-mail: use a webhook, or ask its administrator to set one"))
	case s.Code != "":
		err = n.allowMessage(s.Owner, s.Email[0])
	}
	if err != nil {
		return SubscriptionView{}, err
	}
	view := n.subscriptionView(s)
	view.Secret = s.Secret
	return view, n.setSubscriptions(append(slices.Clone(all), s))
}

// setSubscriptions changes nothing unless it can store the change. The caller holds mu.
func (n *Notifier) setSubscriptions(all []subscription) error {
	before := n.state.Subscriptions
	n.state.Subscriptions = all
	err := n.write()
	if err != nil {
		n.state.Subscriptions = before
	}
	return err
}

// indexOf treats the subscription of another member as one that does not exist. The caller holds mu.
func (n *Notifier) indexOf(owner Subscriber, id string) (int, error) {
	i := slices.IndexFunc(n.state.Subscriptions, func(s subscription) bool { return s.ID == id && s.Owner == owner })
	if i < 0 {
		return i, fmt.Errorf("%w %.40q", model.ErrNotFound, id)
	}
	return i, nil
}

// Confirm begins a subscription by e-mail, if code is the one that was sent.
func (n *Notifier) Confirm(owner Subscriber, id, code string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	i, err := n.indexOf(owner, id)
	if err != nil {
		return err
	}
	all := slices.Clone(n.state.Subscriptions)
	switch {
	case all[i].Code == "":
		return nil
	case time.Since(all[i].CreatedAt) > codeLife:
		return invalid(errors.New("its code is older than a day: remove the subscription, and add it again"))
	case subtle.ConstantTimeCompare([]byte(strings.ToUpper(strings.TrimSpace(code))), []byte(all[i].Code)) != 1:
		return invalid(errors.New("the code is not the one in the e-mail"))
	}
	all[i].Code = ""
	return n.setSubscriptions(all)
}

// ErrNotDelivered means that a test or a confirmation code did not reach its receiver.
var ErrNotDelivered = errors.New("the message was not delivered")

// TestSubscription sends a notification to one subscription now.
func (n *Notifier) TestSubscription(ctx context.Context, owner Subscriber, id string) error {
	c, err := n.beginTest(owner, id)
	if err != nil {
		return err
	}
	err = n.sendNow(ctx, c, Notification{Network: owner.Network, Title: "Test of your subscription", Text: "If you can read this, notifications of this network reach you."})
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotDelivered, err)
	}
	return nil
}

func (n *Notifier) beginTest(owner Subscriber, id string) (Channel, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	i, err := n.indexOf(owner, id)
	if err != nil {
		return Channel{}, err
	}
	s := n.state.Subscriptions[i]
	if s.Code != "" {
		return Channel{}, invalid(errors.New("first confirm it with the code in the e-mail"))
	}
	return s.channel(), n.allowMessage(owner, "")
}

// Unsubscribe removes one subscription, and what waits for it.
func (n *Notifier) Unsubscribe(owner Subscriber, id string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	i, err := n.indexOf(owner, id)
	if err != nil {
		return err
	}
	delete(n.state.Results, id)
	return n.setSubscriptions(slices.Delete(slices.Clone(n.state.Subscriptions), i, i+1))
}

// Subscribers returns the members who have a subscription.
func (n *Notifier) Subscribers() map[Subscriber]bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := map[Subscriber]bool{}
	for _, s := range n.state.Subscriptions {
		all[s.Owner] = true
	}
	return all
}

// EndSubscriptions removes those of a former member, also while the disk is full.
func (n *Notifier) EndSubscriptions(owner Subscriber) {
	n.mu.Lock()
	defer n.mu.Unlock()
	var kept []subscription
	for _, s := range n.state.Subscriptions {
		if s.Owner == owner {
			delete(n.state.Results, s.ID)
		} else {
			kept = append(kept, s)
		}
	}
	n.state.Subscriptions = kept
	n.save()
}
