package votes

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

// Calls has the notification of each recovery that waits for people, by the key of its network.
// It also has those of missing signatures and blocked keepers; see taskPrefix.
type Calls map[string]notify.Notification

// callMembers tells people when a recovery or a task begins to need them, and when that has ended.
func (w *Watcher) callMembers(networks []model.Network) error {
	next := Calls{}
	for _, n := range networks {
		maps.Copy(next, w.taskCalls(n))
		last, called := w.calls[n.ID.Key()]
		switch {
		case n.Stale() && called: // the need has not ended because nobody looks
			next[n.ID.Key()] = last
		case n.Status.Waiting.ForPeople():
			next[n.ID.Key()] = w.callFor(n)
		}
	}
	if maps.EqualFunc(w.calls, next, func(a, b notify.Notification) bool { return a.ID == b.ID }) {
		return nil
	}
	// After an error, the next round repeats all this. Notify ignores what it has had.
	var err error
	for key, note := range w.calls {
		if next[key].ID != note.ID {
			note.State = notify.Ended
			note.At = time.Now().UTC()
			note.Text = "The recovery no longer waits for this."
			if strings.HasPrefix(note.ID, "task-") {
				note.Text = "This no longer waits for anybody."
			}
			err = errors.Join(err, w.o.Notify(note))
		}
	}
	for key, note := range next {
		if w.calls[key].ID != note.ID {
			err = errors.Join(err, w.o.Notify(note))
		}
	}
	if err == nil {
		err = w.o.Calls.Save(next)
	}
	if err == nil {
		w.calls = next
	}
	return err
}

// callFor returns a notification whose ID is the same as long as one candidate waits for one thing.
func (w *Watcher) callFor(n model.Network) notify.Notification {
	waiting := n.Status.Waiting
	need := strings.ToLower(waiting.For)
	note := notify.Notification{
		ID:    fmt.Sprintf("recovery-%s-%s-%s-%d", strings.ToLower(n.ID.Name), waiting.Candidate, need, waiting.Since.Unix()),
		State: notify.Began, Kind: notify.KindVote, At: time.Now().UTC(), Severity: model.SeverityWarning, Network: n.ID.Name,
		Title: "Recovery: waiting for members' " + need,
		// The command comes first, because a long text is cut.
		Text: "The members must approve the recovery. Each member runs:\n" + waiting.Command + "\n\nNext step: " + waiting.Message + ".",
	}
	if w.o.Portal != "" {
		note.Link = w.o.Portal + "networks/" + n.ID.Name + "/recovery"
	}
	return note
}
