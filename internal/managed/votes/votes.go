package votes

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/consortium/tally"
	"synod/internal/consortium/todo"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

const (
	// interval is the time between two rounds.
	interval = 10 * time.Second
	// tasksInterval is the time between two readings of a network's tasks, while its proposals stay the same.
	tasksInterval = time.Minute
	// askTimeout bounds the requests to one network in a round.
	askTimeout = 10 * time.Second
	// askingMax is the number of networks that are asked for their proposals at once.
	askingMax = 16
	// openMax is the number of open proposals of a network of which people are told.
	openMax = 100
)

// Options configure a Watcher.
type Options struct {
	Document  model.Document // stores the State
	Calls     model.Document // stores the Calls
	Networks  func(context.Context, model.Filter) ([]model.Network, error)
	Decisions *decisions.Store // has the titles
	// Notify must ignore a notification that it has had before.
	Notify func(notify.Notification) error
	Portal string // address for links, which ends with a slash; "" without a portal
	Log    *slog.Logger
	// Subscriptions has those of members, which the Watcher ends when they leave; nil: there are none.
	Subscriptions *notify.Notifier
	// Polling returns the options that mark a client's reads as the server's own; nil: there are none.
	Polling func(context.Context) []client.Option
}

// titles are the titles of open proposals, by ID.
type titles = map[string]string

// State is what a Watcher stores: the open proposals of which people know, by network.
type State map[string]titles

// Watcher follows the open proposals of all networks.
type Watcher struct {
	o        Options
	services map[string]*service // by network; only Run uses it
	calls    Calls               // only Run uses it

	mu    sync.Mutex
	open  State // guarded by mu
	dirty bool  // guarded by mu: open differs from the document
}

// New loads the stored proposals.
func New(ctx context.Context, o Options) (*Watcher, error) {
	var stored State
	if err := o.Document.Load(ctx, &stored); err != nil {
		return nil, err
	}
	w := &Watcher{o: o, services: map[string]*service{}, open: State{}}
	maps.Copy(w.open, stored)
	return w, o.Calls.Load(ctx, &w.calls)
}

// Open returns how many proposals of a network were open in the last round, up to 100. Any goroutine
// may call it.
func (w *Watcher) Open(id model.NetworkID) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.open[id.Key()])
}

// Run asks the networks every ten seconds, until ctx ends.
func (w *Watcher) Run(ctx context.Context) error {
	defer w.closeExcept(nil)
	for {
		if ctxtime.Sleep(ctx, interval) != nil {
			return nil //nolint:nilerr // the server stops
		}
		if err := w.round(ctx); err != nil && ctx.Err() == nil {
			w.o.Log.WarnContext(ctx, "failed to follow open proposals; retrying", "err", err.Error())
		}
	}
}

func (w *Watcher) round(ctx context.Context) error {
	subscribers := w.subscribers()
	networks, err := w.o.Networks(ctx, model.Filter{})
	if err != nil {
		return err
	}
	w.unsubscribeDeleted(subscribers, networks)
	callErr := w.callMembers(networks)
	var asking sync.WaitGroup
	slots, exists := make(chan struct{}, askingMax), map[string]bool{}
	for _, n := range networks {
		exists[n.ID.Key()] = true
		s := w.primaryOf(ctx, n)
		if s == nil {
			continue
		}
		calls := w.taskCalls(n)
		slots <- struct{}{}
		// Goroutines: one for each network, with a timeout. round waits.
		asking.Go(func() {
			defer func() { <-slots }()
			if err := w.follow(ctx, n, s, calls, subscribers[n.Instance()]); err != nil { // alerts tell of networks that do not respond
				w.o.Log.DebugContext(ctx, "failed to follow the proposals of a network", "network", n.ID.Name, "err", err.Error())
			}
		})
	}
	asking.Wait()
	w.closeExcept(exists)
	return errors.Join(callErr, w.store(exists))
}

// store forgets the networks that no longer exist, and saves the document if anything has changed.
func (w *Watcher) store(exists map[string]bool) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	before := len(w.open)
	maps.DeleteFunc(w.open, func(key string, _ titles) bool { return !exists[key] })
	if !w.dirty && len(w.open) == before {
		return nil
	}
	err := w.o.Document.Save(w.open)
	w.dirty = err != nil
	return err
}

// follow tells of the proposals of a network that have begun or ended since the last round, and finds the
// calls for the next round. calls has the present ones.
func (w *Watcher) follow(ctx context.Context, n model.Network, s *service, calls Calls, subscribers []notify.Subscriber) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	listed, err := s.client.Proposals(ctx)
	if err != nil {
		return err
	}
	// After reading the proposals, so that a key hears of none that was made after its removal.
	err = w.unsubscribeFormer(ctx, n, s.client, subscribers)
	if err != nil {
		return err
	}
	proposals := []string{n.Status.ServiceStatus, strconv.FormatBool(n.Status.Waiting.ForPeople())}
	for _, p := range listed {
		if p.State == client.ProposalOpen {
			proposals = append(proposals, p.ID)
		}
	}
	slices.Sort(proposals)
	if slices.Equal(proposals, s.proposals) && time.Since(s.readAt) < tasksInterval {
		return nil
	}
	electorate, err := tally.ReadElectorate(ctx, s.client.Governance)
	if err != nil {
		return err
	}
	in, incomplete := ReadTasks(ctx, n, s.client, electorate)
	if in == nil {
		return incomplete
	}
	tasks := todo.List(in)
	if incomplete == nil && !in.IsRecovering() { // else a call would end because nobody has looked
		s.calls = w.callsFor(n, in, tasks, calls)
	}
	// A later proposal waits for the next round, which must see that the open ones have changed when it ends.
	tasks = slices.DeleteFunc(tasks, func(t todo.Task) bool { return !slices.Contains(proposals, t.Proposal) })
	err = w.followProposals(ctx, n, s.client, listed, in, tasks)
	if err == nil {
		s.proposals = proposals
		s.readAt = time.Now()
	}
	return errors.Join(err, incomplete)
}

// followProposals ends the proposals that are decided or can have no effect, and announces those that have a task.
func (w *Watcher) followProposals(ctx context.Context, n model.Network, c *client.Client, listed []client.Proposal, in *todo.Input, tasks []todo.Task) error {
	w.mu.Lock()
	before := w.open[n.ID.Key()]
	w.mu.Unlock()
	open := titles{}
	var err error
	for id, title := range before {
		i := slices.IndexFunc(listed, func(p client.Proposal) bool { return p.ID == id })
		outcome := " It is still open, but can no longer have an effect."
		switch {
		case i < 0:
			outcome = " The ledger has its outcome."
		case listed[i].State != client.ProposalOpen:
			outcome = outcomeOf(ctx, c, &listed[i])
		case !slices.Contains(in.Dead, id):
			open[id] = title
			continue
		}
		err = errors.Join(err, w.tell(n.ID, id, title, notify.Ended, "The proposal needs no more votes."+outcome))
	}
	unknown := map[string]*tally.Tally{}
	for _, t := range tasks {
		_, known := before[t.Proposal]
		if t.Proposal != "" && !known {
			unknown[t.Proposal] = t.Votes
		}
	}
	if len(unknown) > 0 && len(open) < openMax {
		err = errors.Join(err, w.announce(ctx, n, c, unknown, open))
	}
	if err == nil && !maps.Equal(before, open) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.open[n.ID.Key()], w.dirty = open, true
	}
	return err
}

// announce tells of the proposals with these votes, and adds them to open.
func (w *Watcher) announce(ctx context.Context, n model.Network, c *client.Client, votes map[string]*tally.Tally, open titles) error {
	live, err := w.o.Decisions.Live(ctx, n.Instance(), c)
	if err != nil {
		return err
	}
	for _, p := range live {
		if votes[p.ID] == nil || p.State != string(client.ProposalOpen) || len(open) >= openMax {
			continue
		}
		text := "Proposed by " + p.Proposer + "." + votesText(votes[p.ID])
		if err := w.tell(n.ID, p.ID, p.Title, notify.Began, text+reasonOf(ctx, c, p.ID)); err != nil {
			return err
		}
		open[p.ID] = p.Title
	}
	return nil
}

func (w *Watcher) tell(network model.NetworkID, id, title, state, text string) error {
	note := notify.Notification{
		ID: "vote-" + strings.ToLower(network.Name) + "-" + id, State: state, Kind: notify.KindVote,
		At: time.Now().UTC(), Network: network.Name, Title: "Vote: " + title, Text: text,
	}
	if w.o.Portal != "" {
		note.Link = w.o.Portal + "networks/" + network.Name + "/proposals/" + id
	}
	return w.o.Notify(note)
}
