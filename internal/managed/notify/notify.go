package notify

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/base/redact"
	"synod/internal/net/webhook"
)

// Notification tells people about one matter. Its text must have no private data.
type Notification struct {
	// ID is the same for the begin and the end of a matter.
	ID    string    `json:"id"`
	State string    `json:"state"` // Began or Ended
	Kind  string    `json:"kind"`  // KindAlert, KindVote or KindTest
	At    time.Time `json:"at"`
	// Severity is Warning or Error, as in a network's conditions; "" if nothing is wrong.
	Severity string `json:"severity,omitempty"`
	Network  string `json:"network,omitempty"`
	Title    string `json:"title"`
	Text     string `json:"text,omitempty"`
	// Link is the page of the portal that says more.
	Link string `json:"link,omitempty"`
}

// subject returns the network, the state and the title in one line.
func (note Notification) subject() string {
	subject := note.Title
	if note.State == Ended {
		subject = "Ended: " + subject
	}
	if note.Network != "" {
		subject = note.Network + ": " + subject
	}
	return oneLine(subject)
}

// ErrNotStored means that a restart can lose a notification. It is delivered all the same, because it may
// be the alert about the full disk.
var ErrNotStored = errors.New("the notification is queued only in memory")

// errRefused means that a receiver will never take a notification. Retries would only hold back the
// later ones.
var errRefused = errors.New("the notification is not sent again")

// Values of Notification.State.
const (
	Began = "began"
	Ended = "ended"
)

// Values of Notification.Kind.
const (
	KindAlert = "alert"
	KindVote  = "vote" // a proposal that members can vote for, or a recovery that waits for them
	KindTest  = "test"
)

// Limits of the stored notifications.
const (
	textMax    = 4 << 10 // bytes of a title or a text
	queueMax   = 1000    // waiting notifications of a channel; the oldest are dropped first
	sentMax    = 10_000  // remembered IDs
	retryAfter = 10 * time.Second
	retryMax   = 30 * time.Minute
	giveUp     = 24 * time.Hour
	// checkEvery is the time between two looks at what is due.
	checkEvery = time.Second
)

// Document stores one value as JSON. If it was never saved, Load changes nothing.
type Document interface {
	Load(ctx context.Context, into any) error
	Save(value any) error
}

// Options configure a Notifier.
type Options struct {
	redact.Struct

	Document Document // stores the State
	// Mail is the server for e-mail, and Channels are the channels, of the configuration file. Pages
	// show them, and cannot change them.
	Mail     Mail
	Channels []Channel
	// Guard decides which addresses the channels of pages may reach.
	Guard Guard
	// AllowedForMembers has the internal addresses, host:port, that the webhooks of members may reach.
	AllowedForMembers []string
	Log               *slog.Logger
}

// Notifier stores and delivers notifications. Several goroutines may use it.
type Notifier struct {
	o Options

	mu      sync.Mutex
	state   State           // guarded by mu
	sending map[string]bool // guarded by mu: channels with a delivery that runs
	unsaved error           // guarded by mu: why the document lacks changes of state, or nil
	wake    chan struct{}
}

// State is what a Notifier stores: the portal's channels, and the waiting notifications.
type State struct {
	redact.Struct

	Mail     Mail                  `json:"mail,omitzero"`
	Channels []Channel             `json:"channels,omitempty"`
	Waiting  map[string][]delivery `json:"waiting,omitempty"`  // by channel, oldest first
	Sent     []string              `json:"sent,omitempty"`     // ID and state of accepted notifications, oldest first
	Results  map[string]Result     `json:"results,omitempty"`  // by channel
	Outcomes map[string]Outcome    `json:"outcomes,omitempty"` // for some of Sent

	// Subscriptions are not among Channels, where an earlier release would give them an administrator's reach.
	Subscriptions []subscription `json:"subscriptions,omitempty"`
	Requested     []requested    `json:"requested,omitempty"`
}

// delivery is a notification that waits for a channel.
type delivery struct {
	Notification
	Accepted time.Time `json:"accepted"`
	Attempts int       `json:"attempts,omitempty"`
	Due      time.Time `json:"due"`
}

// Result is the last result of a channel.
type Result struct {
	DeliveredAt time.Time `json:"deliveredAt,omitzero"`
	// Error says why the last delivery failed; "" if it succeeded.
	Error    string    `json:"error,omitempty"`
	FailedAt time.Time `json:"failedAt,omitzero"`
}

// New checks the configuration's channels, and loads the stored ones.
func New(ctx context.Context, o Options) (*Notifier, error) {
	n := &Notifier{o: o, sending: map[string]bool{}, wake: make(chan struct{}, 1)}
	if o.Mail.Server != "" {
		if err := o.Mail.check(Guard{Anything: true}); err != nil {
			return nil, fmt.Errorf("notifications: %w", err)
		}
	}
	for i := range n.o.Channels {
		c := &n.o.Channels[i]
		c.ID, c.Fixed = fmt.Sprintf("configuration-%d", i+1), true
		if err := c.check(Guard{Anything: true}); err != nil {
			return nil, fmt.Errorf("notifications: channel %d: %w", i+1, err)
		}
	}
	if err := o.Document.Load(ctx, &n.state); err != nil {
		return nil, err
	}
	if n.state.Waiting == nil {
		n.state.Waiting = map[string][]delivery{}
	}
	if n.state.Results == nil {
		n.state.Results = map[string]Result{}
	}
	return n, nil
}

// Send stores a notification for all channels that want it. A notification with the same ID and
// state as an earlier one has no effect. The only error is ErrNotStored.
func (n *Notifier) Send(note Notification) error {
	note.Title, note.Text = shorten(note.Title), shorten(note.Text)
	n.mu.Lock()
	defer n.mu.Unlock()
	if slices.Contains(n.state.Sent, note.key()) {
		return nil
	}
	n.remember(note.key())
	n.record(note, NoReceiver)
	now := time.Now()
	for _, c := range n.receivers() {
		if c.wants(note) {
			queue := append(slices.Clone(n.state.Waiting[c.ID]), delivery{Notification: note, Accepted: now, Due: now})
			n.state.Waiting[c.ID] = queue[max(len(queue)-c.queueMax(), 0):]
			n.record(note, Waiting)
		}
	}
	n.save()
	select {
	case n.wake <- struct{}{}:
	default:
	}
	if n.unsaved != nil {
		return fmt.Errorf("%w: %w", ErrNotStored, n.unsaved)
	}
	return nil
}

func shorten(s string) string {
	if len(s) <= textMax {
		return s
	}
	return s[:textMax] + "…"
}

// channels returns the channels of administrators. The caller holds mu.
func (n *Notifier) channels() []Channel { return slices.Concat(n.o.Channels, n.state.Channels) }

// receivers returns the channels and the confirmed subscriptions. The caller holds mu.
func (n *Notifier) receivers() []Channel {
	all := n.channels()
	for _, s := range n.state.Subscriptions {
		if s.Code == "" {
			all = append(all, s.channel())
		}
	}
	return all
}

func (c *Channel) queueMax() int {
	if c.ofMember {
		return subscriptionQueueMax
	}
	return queueMax
}

// write stores the state. The caller holds mu.
func (n *Notifier) write() error { return n.o.Document.Save(n.state) }

// save stores a state that stays in force if the write fails. saveAgain retries. The caller holds mu.
func (n *Notifier) save() {
	err := n.write()
	if err != nil && n.unsaved == nil {
		n.o.Log.Warn("failed to store the state of notifications; until a retry succeeds, a restart can repeat or lose some", "err", err.Error())
	}
	n.unsaved = err
}

// saveAgain stores the state if the last attempt failed.
func (n *Notifier) saveAgain() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.unsaved != nil {
		n.save()
	}
}

// Run delivers notifications until ctx ends.
func (n *Notifier) Run(ctx context.Context) error {
	var delivering sync.WaitGroup
	defer delivering.Wait()
	for {
		for _, c := range n.due() {
			// Goroutine: one delivery for this channel, with a timeout. Run waits.
			delivering.Go(func() { n.deliver(ctx, c) })
		}
		select {
		case <-time.After(checkEvery):
			n.saveAgain()
		case <-n.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// Drain is Run for a process that is about to end. It returns when nothing waits that is due before
// ctx ends. What still waits stays stored.
func (n *Notifier) Drain(ctx context.Context) {
	for ctx.Err() == nil {
		due := n.due()
		for _, c := range due {
			n.deliver(ctx, c)
		}
		if len(due) == 0 && (!n.dueWithin(ctx) || ctxtime.Sleep(ctx, checkEvery) != nil) {
			return
		}
	}
}

// dueWithin reports whether a delivery is due before the deadline of ctx.
func (n *Notifier) dueWithin(ctx context.Context) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	deadline, ends := ctx.Deadline()
	for _, queue := range n.state.Waiting {
		if len(queue) > 0 && (!ends || queue[0].Due.Before(deadline)) {
			return true
		}
	}
	return false
}

// isDue also holds for a time that no pause reaches. That was stored while the clock was ahead, and would hold up
// all later notifications of the channel.
func (d delivery) isDue() bool {
	left := time.Until(d.Due)
	return left <= 0 || left > retryMax
}

// due marks and returns the channels whose next delivery is due. It drops the deliveries of removed
// channels.
func (n *Notifier) due() []Channel {
	n.mu.Lock()
	defer n.mu.Unlock()
	var out []Channel
	exists := map[string]bool{}
	for _, c := range n.receivers() {
		exists[c.ID] = true
		if queue := n.state.Waiting[c.ID]; len(queue) > 0 && !n.sending[c.ID] && queue[0].isDue() {
			n.sending[c.ID] = true
			out = append(out, c)
		}
	}
	maps.DeleteFunc(n.state.Waiting, func(id string, _ []delivery) bool {
		return !exists[id]
	})
	return out
}

// deliver sends the oldest notification of a channel, and stores the result.
func (n *Notifier) deliver(ctx context.Context, c Channel) {
	n.mu.Lock()
	var d delivery
	if queue := n.state.Waiting[c.ID]; len(queue) > 0 { // else the channel was removed
		d = queue[0]
	}
	mail := n.mail()
	n.mu.Unlock()
	err := error(nil)
	if d.ID != "" {
		err = c.send(ctx, mail, n.guard(c), d.Notification)
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.sending, c.ID)
	queue := n.state.Waiting[c.ID]
	if ctx.Err() != nil && err != nil || len(queue) == 0 || queue[0].ID != d.ID || queue[0].State != d.State {
		return
	}
	n.note(ctx, c, n.shownError(ctx, c, err))
	switch {
	case err == nil || errors.Is(err, errSomeRefused):
		n.record(d.Notification, Delivered)
		n.state.Waiting[c.ID] = queue[1:]
	case errors.Is(err, errRefused):
		n.o.Log.WarnContext(ctx, "receiver refused a notification; it is dropped", "channel", c.Name, "title", d.Title)
		n.state.Waiting[c.ID] = queue[1:]
	case time.Since(d.Accepted) > giveUp:
		n.o.Log.WarnContext(ctx, "notification was not delivered within a day; it is dropped", "channel", c.Name, "title", d.Title)
		n.state.Waiting[c.ID] = queue[1:]
	default:
		wait := backoff.Pause(d.Attempts, retryAfter, retryMax)
		if busy, ok := errors.AsType[*webhook.StatusError](err); ok {
			wait = max(wait, busy.RetryAfter)
		}
		queue = slices.Clone(queue)
		queue[0].Due = time.Now().Add(min(wait, retryMax))
		queue[0].Attempts++
		n.state.Waiting[c.ID] = queue
	}
	n.save()
}

// note records the result of a channel. The caller holds mu.
func (n *Notifier) note(ctx context.Context, c Channel, err error) {
	r := n.state.Results[c.ID]
	if err == nil {
		n.state.Results[c.ID] = Result{DeliveredAt: time.Now().UTC()}
		return
	}
	if r.Error != err.Error() { // log each reason once
		n.o.Log.WarnContext(ctx, "failed to deliver a notification", "channel", c.Name, "err", err.Error())
	}
	r.Error, r.FailedAt = err.Error(), time.Now().UTC()
	n.state.Results[c.ID] = r
}
