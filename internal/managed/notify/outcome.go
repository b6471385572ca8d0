package notify

import "slices"

// Outcome says what has become of an alert's first notification.
type Outcome string

// The outcomes. Only Delivered means that somebody was told.
const (
	Delivered  Outcome = "delivered"  // at least one receiver has accepted it
	Waiting    Outcome = "waiting"    // none has yet, and attempts go on
	Failed     Outcome = "failed"     // none has, and no attempt follows
	NoReceiver Outcome = "noReceiver" // no receiver wanted it
	Unknown    Outcome = "unknown"    // it is too old, or from a release up to 0.6.0
)

func (note Notification) key() string { return note.ID + " " + note.State }

// record stores an outcome. The caller holds mu, and saves the state.
func (n *Notifier) record(note Notification, o Outcome) {
	if note.Kind != KindAlert || note.State != Began {
		return // nobody asks
	}
	if n.state.Outcomes == nil {
		n.state.Outcomes = map[string]Outcome{}
	}
	n.state.Outcomes[note.key()] = o
}

// remember adds a key to Sent, and forgets the oldest notifications. The caller holds mu.
func (n *Notifier) remember(key string) {
	n.state.Sent = append(n.state.Sent, key)
	surplus := max(len(n.state.Sent)-sentMax, 0)
	for _, old := range n.state.Sent[:surplus] {
		delete(n.state.Outcomes, old)
	}
	n.state.Sent = n.state.Sent[surplus:]
}

// OutcomeOf returns the outcome for the alert whose notifications have an ID.
func (n *Notifier) OutcomeOf(id string) Outcome {
	n.mu.Lock()
	defer n.mu.Unlock()
	key := Notification{ID: id, State: Began}.key()
	stored, known := n.state.Outcomes[key]
	// A notification leaves a queue in many ways, so Failed is not stored.
	switch {
	case stored == Delivered:
		return Delivered
	case n.isQueued(key):
		return Waiting
	case stored == Waiting:
		return Failed
	case !known:
		return Unknown
	}
	return stored
}

// isQueued needs mu.
func (n *Notifier) isQueued(key string) bool {
	return slices.ContainsFunc(n.receivers(), func(c Channel) bool {
		return slices.ContainsFunc(n.state.Waiting[c.ID], func(d delivery) bool { return d.key() == key })
	})
}
