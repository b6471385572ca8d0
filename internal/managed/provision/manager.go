package provision

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/crypto/attest/snp"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/endpoint"
	"synod/internal/managed/provision/member"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/release"
	"synod/internal/node/nodewire/headroom"
)

// Options configure a Manager.
type Options struct {
	Store    Store
	Driver   driver.Driver
	Operator *member.Operator
	Releases release.Source
	Log      *slog.Logger
	// Now is the clock for certificates and records; nil is time.Now.
	Now func() time.Time
	// Lifetimes shorten the certificates of networks.
	Lifetimes plan.Lifetimes

	// Key returns the name of a network for the driver and for files. It must be unique. Nil means
	// the network's name in lower case.
	Key func(model.NetworkID) string

	// Endpoints gives each network its permanent address. Nil means a TCP proxy in this process,
	// for which the following fields are.
	Endpoints endpoint.Provider
	// EndpointBind is the address on which the networks' endpoints listen, EndpointHost the host
	// name for clients. Both default to 127.0.0.1. The first port is PortsFrom, the last one is
	// PortsTo-1; the defaults are 8500 and 9500.
	EndpointBind, EndpointHost string
	PortsFrom, PortsTo         int
	// Hosts are additional names and addresses in the nodes' certificates, such as earlier values of EndpointHost.
	Hosts []string
	// SharedPort gives each network a name at the portal's port. It may be nil.
	SharedPort *endpoint.SharedPort
	// IdentityURI returns the address from which clients get a network's certificate.
	IdentityURI func(network model.NetworkID) string
	// LogExport returns why the last export of a network's log lines failed; "" if it succeeded. It
	// is nil if logs are not exported.
	LogExport func(network string) string
	// Sizes returns a network's recent sizes from the metrics history. If it is nil, growth is measured
	// from the start of the Manager.
	Sizes func(n model.Network, now time.Time) ([]headroom.Sample, error)

	// Stores are the allowed backup stores. Scratch is a directory for temporary copies of backups.
	Stores  backupstore.Policy
	Scratch string
	// Deleted lists the deleted networks. If it is nil, no final backup expires.
	Deleted func(context.Context) ([]model.Deleted, error)
	// LastRecords returns the last record of each deleted network, in a store without Deleted. It is nil if only the
	// management API starts restores: the API itself refuses those that undo retention.
	LastRecords func(context.Context) ([]model.Network, error)
	// HasSchedule reports whether something else than its policy backs a network up. It is nil if every new network
	// has a policy.
	HasSchedule func(model.NetworkID) bool

	// Entra is the cloud of new ledgers' Entra users.
	Entra Entra

	// Owners is nil if only the management API writes networks: it checks who may restore a backup.
	Owners Owners

	// Handlers run the kinds of operations that do not change the desired state of a network, such
	// as backups. They add to the Manager's own handlers or replace them.
	Handlers map[string]Handler

	// MinimumTCB stands in where a release has no release.SNPMinimumTCB, as images have none. Without either, the
	// operator sends no recovery share to hardware.
	MinimumTCB string

	// Roots are trusted for simulated hardware, in tests; see snp.Roots. No release sets them.
	Roots snp.Roots

	// Fault is called before and after each step. Tests use it to kill the process.
	Fault func(when string, s plan.Step)
}

// Handler runs an operation. After a crash it is called again for the same operation. report adds a
// step to the operation's record, or updates the last step if it has the same name. Meanwhile the
// server keeps the network healthy, but does not remove the files of retired nodes.
type Handler func(ctx context.Context, n model.Network, op model.Operation, report func(name, status, message string)) (result json.RawMessage, err error)

// Manager keeps all networks of a store in their desired state.
type Manager struct {
	o       Options
	host    string // see plan.Host
	backups *backupjob.Runner

	mu      sync.Mutex
	workers map[string]*worker // guarded by mu, by the key of the network
}

// New returns a Manager. Call Run to start it.
func New(o Options) (*Manager, error) {
	if o.Store == nil || o.Driver == nil || o.Operator == nil || o.Releases == nil || o.Log == nil {
		return nil, errors.New("a manager needs a store, a driver, an operator, releases and a log")
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.EndpointBind, o.EndpointHost = cmp.Or(o.EndpointBind, "127.0.0.1"), cmp.Or(o.EndpointHost, "127.0.0.1")
	if o.PortsFrom == 0 {
		o.PortsFrom, o.PortsTo = 8500, 9500
	}
	if o.PortsTo <= o.PortsFrom {
		return nil, fmt.Errorf("port range empty: %d to %d", o.PortsFrom, o.PortsTo)
	}
	if o.Key == nil {
		o.Key = keyByName
	}
	host := ""
	if o.Endpoints == nil {
		host = asInCertificate(o.EndpointHost)
		others := slices.DeleteFunc(slices.Clone(o.Hosts), func(other string) bool { return other == host })
		o.Hosts = append([]string{host}, others...)
		o.Endpoints = &endpoint.Proxies{Bind: o.EndpointBind, Host: o.EndpointHost, From: o.PortsFrom, To: o.PortsTo, Assigned: assignedURIs(o.Store), Shared: o.SharedPort}
	}
	o.Operator.WarnUnlessPolling(o.Log)
	m := &Manager{o: o, host: host, workers: map[string]*worker{}, backups: backupjob.New(backupjob.Options{
		Store: o.Store, Driver: o.Driver, Operator: o.Operator, Releases: o.Releases, Log: o.Log, Now: o.Now,
		Key: o.Key, Hosts: o.Hosts, Stores: o.Stores, Scratch: o.Scratch, Deleted: o.Deleted, LastRecords: o.LastRecords, HasSchedule: o.HasSchedule,
	})}
	m.o.Handlers = map[string]Handler{model.KindBackup: m.backups.Backup, model.KindRehearse: m.backups.Rehearse}
	maps.Copy(m.o.Handlers, o.Handlers)
	return m, nil
}

// assignedURIs returns a function that lists the addresses with the ports of all networks in a store.
func assignedURIs(store Store) func(context.Context) ([]string, error) {
	return func(ctx context.Context) ([]string, error) {
		networks, err := store.Networks(ctx, model.Filter{})
		uris := make([]string, 0, 2*len(networks))
		for _, n := range networks {
			uris = append(uris, cmp.Or(n.Status.PortURI, n.Status.AppURI), cmp.Or(n.Status.ReadersPortURI, n.Status.ReadersURI))
		}
		return uris, err
	}
}

// Backups returns the runner of the networks' backups.
func (m *Manager) Backups() *backupjob.Runner { return m.backups }

// Run manages all networks until the context ends. The nodes keep running after that.
func (m *Manager) Run(ctx context.Context) error {
	var owned sync.WaitGroup
	defer owned.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := m.backups.CleanScratch(ctx); err != nil {
		m.o.Log.WarnContext(ctx, "failed to remove copies of backups", "err", err.Error())
	}
	// Goroutine: makes backups until the context ends. Run waits.
	owned.Go(func() { m.backups.Run(ctx) })
	changes := m.o.Store.Watch(ctx)
	if err := m.reconcileAll(ctx, &owned); err != nil && ctx.Err() == nil {
		return err
	}
	for change := range changes {
		switch change.Kind {
		case model.ChangeNetwork, model.ChangeOperation:
			m.reconcile(ctx, &owned, change.Network)
		case model.ChangeAll:
			if err := m.reconcileAll(ctx, &owned); err != nil && ctx.Err() == nil {
				return err
			}
		}
	}
	return nil
}

// reconcileAll calls reconcile for every network, and for deleted networks whose operation has not ended.
func (m *Manager) reconcileAll(ctx context.Context, owned *sync.WaitGroup) error {
	networks, err := m.o.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return err
	}
	for _, n := range networks {
		m.reconcile(ctx, owned, n.ID)
	}
	operations, err := m.o.Store.RunningOperations(ctx)
	if err != nil {
		return err
	}
	for _, op := range operations {
		m.reconcile(ctx, owned, op.Network)
	}
	return nil
}

// reconcile wakes the worker of a network. It starts the worker if there is none.
func (m *Manager) reconcile(ctx context.Context, owned *sync.WaitGroup, id model.NetworkID) {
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
				m.reconcile(ctx, owned, id)
			}
		default:
		}
	})
}

func keyByName(id model.NetworkID) string { return strings.ToLower(id.Name) }

func (m *Manager) callFault(when string, s plan.Step) {
	if m.o.Fault != nil {
		m.o.Fault(when, s)
	}
}
