package provision

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"

	"synod/internal/crypto/attest/snp"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// Options configure a Manager.
type Options struct {
	Store    Store
	Driver   Driver
	Operator *Operator
	Releases interface {
		// Get returns a release by its name, or the release of new networks if the name is empty.
		Get(name string) (Release, bool)
	}
	Log *slog.Logger
	// Now is the clock for certificates and records; nil is time.Now.
	Now func() time.Time

	// Key returns the name of a network for the driver and for files. It must be unique. Nil means
	// the network's name in lower case.
	Key func(model.NetworkID) string

	// Endpoints gives each network its permanent address. Nil means a TCP proxy in this process,
	// for which the following fields are.
	Endpoints Endpoints
	// EndpointBind is the address on which the networks' endpoints listen, EndpointHost the host
	// name for clients. Both default to 127.0.0.1. The first port is PortsFrom, the last one is
	// PortsTo-1; the defaults are 8500 and 9500.
	EndpointBind, EndpointHost string
	PortsFrom, PortsTo         int
	// Hosts are additional names and addresses in the nodes' certificates.
	Hosts []string
	// IdentityURI returns the address from which clients get a network's certificate.
	IdentityURI func(network model.NetworkID) string
	// LogExport returns why the last export of a network's log lines failed; "" if it succeeded. It
	// is nil if logs are not exported.
	LogExport func(network string) string

	// Stores are the allowed backup stores. Scratch is a directory for temporary copies of backups.
	Stores  backup.Policy
	Scratch string

	// Owners is nil if only the management API writes networks: it checks who may restore a backup.
	Owners Owners

	// Handlers run the kinds of operations that do not change the desired state of a network, such
	// as backups. They add to the Manager's own handlers or replace them.
	Handlers map[string]Handler

	// Roots are trusted for simulated hardware, in tests; see snp.Roots. No release sets them.
	Roots snp.Roots

	// Fault is called before and after each step. Tests use it to kill the process.
	Fault func(when string, s Step)
}

// Handler runs an operation. After a crash it is called again for the same operation. report adds a
// step to the operation's record, or updates the last step if it has the same name. Meanwhile the
// server keeps the network healthy, but does not remove the files of retired nodes.
type Handler func(ctx context.Context, n model.Network, op model.Operation, report func(name, status, message string)) (result json.RawMessage, err error)

// Manager keeps all networks of a store in their desired state.
type Manager struct {
	o       Options
	running context.Context // of Run

	mu      sync.Mutex
	workers map[string]*worker     // guarded by mu, by the key of the network
	backups map[string]backupState // the same
	files   map[string]connected   // the same
}

// New returns a Manager. Call Run to start it.
func New(o Options) (*Manager, error) {
	if o.Store == nil || o.Driver == nil || o.Operator == nil || o.Releases == nil || o.Log == nil {
		return nil, errors.New("a manager needs a store, a driver, an operator, releases and a log")
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	for _, s := range []*string{&o.EndpointBind, &o.EndpointHost} {
		if *s == "" {
			*s = "127.0.0.1"
		}
	}
	if o.PortsFrom == 0 {
		o.PortsFrom, o.PortsTo = 8500, 9500
	}
	if o.PortsTo <= o.PortsFrom {
		return nil, fmt.Errorf("port range empty: %d to %d", o.PortsFrom, o.PortsTo)
	}
	if o.Key == nil {
		o.Key = keyByName
	}
	if o.Endpoints == nil {
		o.Hosts = append([]string{o.EndpointHost}, o.Hosts...)
		o.Endpoints = &proxies{bind: o.EndpointBind, host: o.EndpointHost, from: o.PortsFrom, to: o.PortsTo}
	}
	if err := o.Operator.pollingErr; err != nil {
		o.Log.Warn("the nodes' logs and metrics will show this server's own reads until its next start", "err", err.Error())
	}
	m := &Manager{o: o, workers: map[string]*worker{}, backups: map[string]backupState{}, files: map[string]connected{}}
	m.o.Handlers = map[string]Handler{model.KindBackup: m.backup, model.KindRehearse: m.rehearse}
	maps.Copy(m.o.Handlers, o.Handlers)
	return m, nil
}

// Run manages all networks until the context ends. The nodes keep running after that.
func (m *Manager) Run(ctx context.Context) error {
	var owned sync.WaitGroup
	defer owned.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.running = ctx
	if err := m.tidyScratch(ctx); err != nil {
		m.o.Log.WarnContext(ctx, "failed to remove copies of backups", "err", err.Error())
	}
	// Goroutine: copies ledgers until the context ends. Run waits.
	owned.Go(func() { m.keepBackups(ctx) })
	changes := m.o.Store.Watch(ctx)
	if err := m.tendAll(ctx, &owned); err != nil && ctx.Err() == nil {
		return err
	}
	for change := range changes {
		switch change.Kind {
		case model.ChangeNetwork, model.ChangeOperation:
			m.tend(ctx, &owned, change.Network)
		case model.ChangeAll:
			if err := m.tendAll(ctx, &owned); err != nil && ctx.Err() == nil {
				return err
			}
		}
	}
	return nil
}

// tendAll calls tend for every network, and for deleted networks whose operation has not ended.
func (m *Manager) tendAll(ctx context.Context, owned *sync.WaitGroup) error {
	networks, err := m.o.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return err
	}
	for _, n := range networks {
		m.tend(ctx, owned, n.ID)
	}
	operations, err := m.o.Store.RunningOperations(ctx)
	if err != nil {
		return err
	}
	for _, op := range operations {
		m.tend(ctx, owned, op.Network)
	}
	return nil
}

// tend wakes the worker of a network. It starts the worker if there is none.
func (m *Manager) tend(ctx context.Context, owned *sync.WaitGroup, id model.NetworkID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if w := m.workers[id.Key()]; w != nil {
		w.wake()
		return
	}
	w := newWorker(m, id)
	m.workers[id.Key()] = w
	// Goroutine: owns this network's worker, until the network is deleted or the context ends. Run waits.
	owned.Go(func() {
		w.run(ctx)
		m.mu.Lock()
		delete(m.workers, id.Key())
		m.mu.Unlock()
		// A new network may have got the same name meanwhile.
		select {
		case <-w.nudge:
			if ctx.Err() == nil {
				m.tend(ctx, owned, id)
			}
		default:
		}
	})
}

// remoteDisks reports whether the nodes' disks are on other machines, which fetch backups themselves.
func (m *Manager) remoteDisks() bool {
	_, local := m.o.Driver.(LocalDriver)
	return !local
}

func keyByName(id model.NetworkID) string { return strings.ToLower(id.Name) }

func (m *Manager) callFault(when string, s Step) {
	if m.o.Fault != nil {
		m.o.Fault(when, s)
	}
}

func trimScheme(uri string) string { return strings.TrimPrefix(uri, "https://") }
