package departures

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/managed/decisions"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

const (
	// interval is the time between two checks of a network.
	interval = 2 * time.Second
	// checkTimeout bounds one check.
	checkTimeout = 20 * time.Second
	// document is the name under which the records are stored.
	document = "members"
)

// Options configure a Watcher.
type Options struct {
	Store    *model.Store
	Networks func(context.Context, model.Filter) ([]model.Network, error)
	// Removals returns those in a network's ledger. With an error, it returns those that it knows.
	Removals func(context.Context, model.Network, *client.Client) ([]decisions.Removal, error)
	// Polling returns the options that mark a client's reads as the server's own.
	Polling func(context.Context) []client.Option
	Log     *slog.Logger
}

// Watcher follows the members of all networks.
type Watcher struct {
	o Options

	mu      sync.Mutex
	records map[string]record // guarded by mu: by the instance of the network
}

// New loads the members that were last seen.
func New(ctx context.Context, o Options) (*Watcher, error) {
	w := &Watcher{o: o, records: map[string]record{}}
	return w, o.Store.Document(document).Load(ctx, &w.records)
}

// IsMember reports whether a key was a member at the last check. Any goroutine may call it.
func (w *Watcher) IsMember(n model.Network, id string) bool {
	return slices.Contains(w.recordOf(n).Members, id)
}

func (w *Watcher) recordOf(n model.Network) record {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.records[n.Instance()]
}

func (w *Watcher) save(n model.Network, r record) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if reflect.DeepEqual(w.records[n.Instance()], r) {
		return nil
	}
	next := maps.Clone(w.records)
	next[n.Instance()] = r
	err := w.o.Store.Document(document).Save(next)
	if err == nil {
		w.records = next
	}
	return err
}

// Run checks the networks until ctx ends.
func (w *Watcher) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	followers := map[string]chan model.Network{}
	for ctx.Err() == nil {
		networks, err := w.o.Networks(ctx, model.Filter{})
		if err == nil {
			w.forgetOthers(networks, followers)
		} else {
			w.o.Log.DebugContext(ctx, "failed to list the networks", "err", err.Error())
		}
		for _, n := range networks {
			turns := followers[n.Instance()]
			if turns == nil {
				turns = make(chan model.Network, 1)
				followers[n.Instance()] = turns
				// Goroutine: one for each network, until its channel is closed.
				running.Go(func() { w.follow(ctx, turns) })
			}
			select {
			case turns <- n:
			default: // it is still busy
			}
		}
		_ = ctxtime.Sleep(ctx, interval) // the loop ends with ctx
	}
	for _, turns := range followers {
		close(turns)
	}
	return nil
}

// forgetOthers drops the followers and records of deleted networks. The next save stores that.
func (w *Watcher) forgetOthers(networks []model.Network, followers map[string]chan model.Network) {
	exists := map[string]bool{}
	for _, n := range networks {
		exists[n.Instance()] = true
	}
	for instance, turns := range followers {
		if !exists[instance] {
			close(turns)
			delete(followers, instance)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.records, func(instance string, _ record) bool { return !exists[instance] })
}

func (w *Watcher) follow(ctx context.Context, turns <-chan model.Network) {
	f := &follower{Watcher: w}
	defer f.disconnect()
	for n := range turns {
		if err := f.turn(ctx, n); err != nil { // alerts tell of networks that do not respond
			w.o.Log.DebugContext(ctx, "failed to follow the members of a network", "network", n.ID.Name, "err", err.Error())
		}
	}
}

// turn asks the primary, because another node may not have a new member yet. It skips a recovering service,
// which has the members of a ledger that they may still refuse.
func (f *follower) turn(ctx context.Context, n model.Network) error {
	i := slices.IndexFunc(n.Status.Nodes, func(s model.NodeStatus) bool {
		return s.Role == model.RolePrimary && s.Health == model.HealthOk && s.Address != ""
	})
	status := tables.ServiceStatus(n.Status.ServiceStatus)
	if i < 0 || (status != tables.ServiceOpen && status != tables.ServiceOpening) {
		return nil
	}
	address := n.Status.Nodes[i].Address
	if f.address != address || f.certificate != n.Status.ServiceCertificate {
		own := []client.Option{client.WithServiceCertificate([]byte(n.Status.ServiceCertificate)), client.WithRetries(0), client.WithoutProxy()}
		c, err := client.Dial("https://"+address, slices.Concat(own, f.o.Polling(ctx))...)
		if err != nil {
			return err
		}
		f.disconnect()
		f.client = c
		f.address = address
		f.certificate = n.Status.ServiceCertificate
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	return f.check(ctx, n)
}

func (f *follower) disconnect() {
	if f.client != nil {
		f.client.Close()
	}
}
