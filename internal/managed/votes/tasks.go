package votes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/client"
	"synod/internal/base/oldest"
	"synod/internal/consortium/tally"
	"synod/internal/consortium/todo"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/member/ask"
	"synod/internal/member/candidate"
	"synod/internal/member/keeper"
	"synod/internal/member/records"
	"synod/internal/store/tables"
)

// signaturesTimeout bounds the wait for a commit, so that a network without a quorum still shows its votes.
const signaturesTimeout = 3 * time.Second

// ReadTasks returns the input of todo.List for the members of a network. If it returns both that and an
// error, the input lacks the signatures or the keepers.
func ReadTasks(ctx context.Context, n model.Network, c *client.Client, electorate *tally.Electorate) (*todo.Input, error) {
	in, err := todo.Read(ctx, c.Governance, electorate)
	if err != nil {
		return nil, err
	}
	in.HasOldNodes = oldest.HasAdvisory(ask.Version(ctx, c)) // a release can have any name, and an attached network has none
	if in.IsRecovering() && n.Status.Waiting.ForPeople() {   // else keepers or the operator act
		r, err := c.Recovery(ctx)
		if err != nil {
			return nil, err
		}
		in.Recovery = &todo.Recovery{Progress: candidate.ProgressOf(r)}
	}
	if in.Status != tables.ServiceOpen {
		return in, nil
	}
	if slices.ContainsFunc(in.Members, func(m todo.Member) bool { return m.HasKeeper }) {
		in.Keepers, err = keeper.Status(ctx, c)
	}
	return in, errors.Join(err, readSignatures(ctx, n, c, in))
}

func readSignatures(ctx context.Context, n model.Network, c *client.Client, in *todo.Input) error {
	ctx, cancel := context.WithTimeout(ctx, signaturesTimeout)
	defer cancel()
	status, err := records.Status(ctx, c, nil)
	if err != nil {
		return fmt.Errorf("read the members' signatures: %w", err)
	}
	if !n.Status.Waiting.ForPeople() { // the service is a copy, or keepers are about to sign
		status.Recovery = nil
	}
	in.Signatures = status
	return nil
}

// callsFor returns the notifications of the tasks that are neither a vote nor part of a recovery, by their key in Calls.
// A matter keeps its notification from earlier, and so its ID, as long as it lasts.
func (w *Watcher) callsFor(n model.Network, in *todo.Input, tasks []todo.Task, earlier Calls) Calls {
	calls := Calls{}
	names := in.Electorate.Names()
	for _, t := range tasks {
		var who []string
		for _, id := range t.Members {
			who = append(who, names[id])
		}
		var matter, title string
		switch t.Kind { //nolint:exhaustive // follow and callMembers tell of votes and recoveries, and the rest is not urgent
		case todo.KindMembers:
			matter = string(t.Kind)
			title = "Trust files: waiting for members' signatures"
		case todo.KindKeeper:
			matter = string(t.Kind) + "-" + string(t.Members[0])
			title = "Keeper: that of " + who[0] + " is blocked"
		default:
			continue
		}
		key := taskPrefix(n) + matter
		note, known := earlier[key]
		if !known {
			now := time.Now().UTC()
			note = notify.Notification{
				ID:    fmt.Sprintf("task-%s-%s-%d", strings.ToLower(n.ID.Name), matter, now.Unix()),
				State: notify.Began, Kind: notify.KindVote, At: now, Severity: model.SeverityWarning, Network: n.ID.Name, Title: title,
				Text: "For " + excerpt(strings.Join(who, ", ")) + ": " + t.Text + ".\nsynod " + t.Command,
			}
		}
		if w.o.Portal != "" {
			note.Link = w.o.Portal + "networks/" + n.ID.Name
		}
		calls[key] = note
	}
	return calls
}

// taskPrefix begins the keys in Calls of a network's tasks.
func taskPrefix(n model.Network) string { return n.ID.Key() + " " }

// taskCalls returns the notifications of a network's tasks: those of the last reading, or else the stored ones.
func (w *Watcher) taskCalls(n model.Network) Calls {
	s := w.services[n.ID.Key()]
	if s != nil && s.calls != nil {
		return s.calls
	}
	stored := Calls{}
	for key, note := range w.calls {
		if strings.HasPrefix(key, taskPrefix(n)) {
			stored[key] = note
		}
	}
	return stored
}
