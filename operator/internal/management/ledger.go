package management

import (
	"context"
	"fmt"
	"sync"

	"synod/client"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/member"
	"synod/operator/internal/resources"
)

// files reads backup stores, and the ledgers of running nodes. Its backupjob.Runner makes no backups.
type files struct {
	options backupjob.Options
	member  func(ctx context.Context) (*member.Operator, error) // reads the operator's keys

	mu       sync.Mutex
	ledgers  *backupjob.Runner // guarded by mu: nil until somebody reads a ledger
	operator *member.Operator  // guarded by mu: set with ledgers
}

// ledger returns the source of a network's ledger files: its running nodes.
func (f *files) ledger(ctx context.Context, n model.Network) (nodefiles.Source, error) {
	m, err := f.reader(ctx)
	if err != nil {
		return nil, err
	}
	return m.LedgerNow(ctx, n)
}

// askNode reads a path of a node as a member.
func (f *files) askNode(ctx context.Context, n model.Network, address, path string) ([]byte, error) {
	m, err := f.reader(ctx)
	if err != nil {
		return nil, err
	}
	return m.AskNode(ctx, n, address, path)
}

// polling returns the options for clients that watch a network. Without the operator's keys there are
// none, and nodes log these reads like all others.
func (f *files) polling(ctx context.Context) []client.Option {
	if _, err := f.reader(ctx); err != nil {
		f.options.Log.DebugContext(ctx, "nodes will log this server's polls", "err", err.Error())
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.operator.Polling()
}

func (f *files) reader(ctx context.Context) (*backupjob.Runner, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ledgers != nil {
		return f.ledgers, nil
	}
	// Nodes send their ledger to members only.
	op, err := f.member(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the operator's keys: %w", err)
	}
	o := f.options
	op.WarnUnlessPolling(o.Log)
	o.Operator, f.operator = op, op
	f.ledgers = backupjob.New(o)
	return f.ledgers, nil
}

// running is a driver that knows from the status of a network which nodes run. It has no other method.
type running struct {
	driver.Driver // nil
	store         *resources.Store
}

// Nodes implements driver.Driver.
func (d running) Nodes(ctx context.Context, network string) ([]driver.Node, error) {
	n, err := d.store.NetworkWithKey(ctx, network)
	if err != nil {
		return nil, err
	}
	var all []driver.Node
	for _, s := range n.Status.Nodes {
		all = append(all, driver.Node{Ordinal: s.Ordinal, Address: s.Address, NodeID: s.NodeID, Alive: s.Address != "" && s.Health != model.HealthReplacement})
	}
	return all, nil
}
