package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"synod"
	"synod/app"
	"synod/internal/base/shortage"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/cors"
	"synod/internal/node/custody"
	"synod/internal/node/frontend"
	"synod/internal/node/historical"
	"synod/internal/node/host"
	"synod/internal/node/memory"
	"synod/internal/node/tee"
	"synod/internal/script/attestation"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tree"
)

// Options are the arguments of Start.
type Options struct {
	Config  *config.Config
	App     *app.App // nil: the JavaScript application that members deploy
	Logger  *slog.Logger
	Version string // the version in /node/version
	// Machine is where the node looks for its TEE. Tests simulate one.
	Machine tee.Machine
	// Memory is for a node that shares its process; see memory.Divide. Without it, the node has the process's limit.
	Memory memory.Budget
	// SimulatedEvidence is only for the sandbox. With it, applications accept evidence that no hardware has signed.
	SimulatedEvidence attestation.Simulation
	// KeysOfTest is only for tests. Without it, the node makes its own encryption key.
	KeysOfTest custody.KeysOfTest
	// LeafLength is only for tests. See indexing.Config.
	LeafLength synod.SeqNo
	// LedgerDisk is only for tests. Without it, the ledger is on the machine's file system.
	LedgerDisk ledger.FS
}

// Node is one node of a service. It makes the parts and starts their goroutines; each part
// owns its state. No part gets the Node: parts.go gives each one what it uses.
type Node struct {
	opts      Options
	wrotePID  bool
	disproven chan error // buffer of one: the node began from a snapshot that is not its service's

	// Start sets the fields below, and they do not change later. The values behind them are safe for
	// concurrent use, unless a comment says otherwise.
	cfg      *config.Config
	memory   memory.Budget
	log      core.Logger
	progress *core.Progress
	pauses   *shortage.Pauses
	life     *core.LifeCycle

	gate       *custody.Gate // has all private keys and ledger secrets
	id         *core.Identity
	service    *custody.Service
	origin     *core.Origin
	platform   *core.Platform
	joinPolicy *core.JoinPolicy

	store     *kv.Store
	tree      *tree.Tree     // only the replica's goroutine appends to it
	machine   *apply.Machine // belongs to the replica's goroutine when this runs
	ledger    *ledger.Log
	snapshots *snapshot.Dir
	history   *historical.History

	replica  *consensus.Replica
	transact core.Transact
	roster   *core.Roster
	locator  *core.Locator

	listeners *core.Listeners
	engine    *js.Engine
	host      *host.Host // its issuer and subject are final before the replica runs
	front     *frontend.Server
	handler   *cors.Handler // front, as the listeners see it

	parts
}

// newNode makes what needs no file, key or address. Start makes the rest.
func newNode(opts Options) *Node {
	return &Node{
		opts:      opts,
		disproven: make(chan error, 1),
		cfg:       opts.Config,
		memory:    budgetOf(opts),
		log:       core.Logger{Logger: opts.Logger},
		progress:  core.NewProgress(opts.Logger),
		pauses:    shortage.NewPauses(opts.Logger),
		service:   &custody.Service{},
		origin:    core.UnknownOrigin(),
		platform:  core.NewPlatform(opts.Config, opts.Logger, opts.Machine),
		listeners: core.NewListeners(opts.Config, opts.Logger),
		roster:    core.NewRoster(),
	}
}

// Start prepares a node according to its configuration: it writes files, binds listeners and
// makes identities. Call Run next. If Start fails, it closes the listeners and removes the PID
// file, so that a second attempt can succeed. The error can be an *Error with an exit code.
func Start(opts Options) (*Node, error) {
	n := newNode(opts)
	if err := n.start(); err != nil {
		n.close()
		n.removePID()
		return nil, err
	}
	return n, nil
}

// Run serves until ctx ends, and then stops all parts in order and returns nil. If a part
// fails, Run stops the node and returns the error. Call it once.
func (n *Node) Run(ctx context.Context) error {
	defer n.close()
	// Sessions end before the replica does, so that nobody who got a response
	// is left without an order.
	replicaCtx, stopReplica := context.WithCancel(context.WithoutCancel(ctx))
	defer stopReplica()
	group, ctx := errgroup.WithContext(ctx)
	replicaDone := make(chan error, 1)
	// Goroutines: one for each part, which owns that part's fields. They end with the context, the
	// replica last. Run waits.
	group.Go(func() error { return n.runReplica(ctx, replicaCtx, replicaDone) })
	served := make(chan struct{}, len(n.listeners.Clients))
	for name, l := range n.listeners.Clients {
		group.Go(func() error {
			defer func() { served <- struct{}{} }()
			if err := l.Serve(ctx, n.handler); err != nil {
				return fmt.Errorf("serve interface %s: %w", name, err)
			}
			return nil
		})
	}
	group.Go(func() error { return n.membership.Run(ctx) })
	group.Go(func() error { return n.sealer.Run(ctx) })
	group.Go(func() error { return n.snapshotter.Run(ctx) })
	group.Go(func() error { return n.private.Run(ctx) })
	group.Go(func() error { return n.tokens.run(ctx) })
	group.Go(func() error { return n.policyWatch.Run(ctx) })
	group.Go(func() error { return n.policyWatch.WatchRevocations(ctx) })
	group.Go(func() error { return n.policyWatch.WatchTCB(ctx) })
	group.Go(func() error { return n.catchUp.Run(ctx) })
	group.Go(func() error { return n.backfill.Run(ctx) })
	group.Go(func() error { return n.scrubber.Run(ctx) })
	group.Go(func() error { return n.copier.Run(ctx) })
	group.Go(func() error { return n.pending.Run(ctx) })
	group.Go(func() error { return n.retention.Run(ctx) })
	group.Go(func() error { return n.files.RunSnapshotClock(ctx) })
	group.Go(func() error { return n.files.CleanChunks(ctx) })
	group.Go(func() error { return n.history.Run(ctx) })
	group.Go(func() error { n.front.ForgetKeys(ctx); return nil })
	group.Go(func() error { n.stepDown(ctx, served); return nil })
	err := group.Wait()
	stopReplica()
	if rerr := <-replicaDone; err == nil {
		err = rerr
	}
	n.peers.Links.Close()
	if errors.Is(err, context.Canceled) {
		err = nil
	}
	return err
}

// close releases what Start took.
func (n *Node) close() {
	for _, l := range n.listeners.Clients {
		_ = l.Close()
	}
	if n.listeners.NodeToNode != nil {
		_ = n.listeners.NodeToNode.Close()
	}
	if n.host != nil {
		n.host.Close()
	}
	if n.ledger != nil {
		if err := n.ledger.Close(); err != nil {
			n.log.LogAttrs(context.Background(), slog.LevelWarn, "failed to close the ledger", slog.String("err", err.Error()))
		}
	}
	if n.engine != nil {
		n.engine.Close()
	}
}

// runReplica joins or recovers a service if so configured, and then takes part in consensus
// until the replica or ctx ends. done receives the result of the replica.
func (n *Node) runReplica(ctx, replicaCtx context.Context, done chan<- error) error {
	var begin func(context.Context) error
	switch n.cfg.Command.Type {
	case config.CommandJoin:
		begin = n.joiner.Join
	case config.CommandStart, config.CommandRecover:
		begin = n.founder.Found
	}
	if begin != nil {
		err := begin(ctx)
		if err != nil || ctx.Err() != nil {
			done <- nil
			return n.withOnlyCopy(err)
		}
	}
	// What a snapshot brought is there by now, and no transaction of this node's
	// log yet: an index misses nothing.
	n.host.MayRecord = func() bool { return ctx.Err() == nil && n.life.Established() }
	n.host.ListGovernance()
	if n.opts.App != nil {
		if err := n.host.InstallIndexes(n.opts.App); err != nil {
			done <- nil
			return err
		}
	}
	ended := make(chan error, 1)
	// Goroutines: the replica ends with its own context, the listener for peers with the node's.
	// The caller waits.
	go func() {
		err := n.replica.Run(replicaCtx)
		ended <- err
		done <- err
	}()
	links := make(chan error, 1)
	go func() { links <- n.peers.Links.Serve(replicaCtx, n.listeners.NodeToNode) }()
	select {
	case err := <-ended:
		if err == nil {
			err = errors.New("consensus ended")
		}
		return err
	case err := <-n.disproven:
		return err
	case err := <-links:
		if ctx.Err() == nil {
			return fmt.Errorf("serve the node-to-node interface: %w", err)
		}
		return nil
	case <-ctx.Done():
		return nil
	}
}

const (
	// handOffAfter is how long a node that stops still leads, so that it can respond to most requests
	// itself. Others can take much longer, for example if a client reads slowly.
	handOffAfter = 200 * time.Millisecond
	// handOffWait bounds how long a node that stops waits for its successor.
	handOffWait = time.Second
	// lastCommitWait bounds how long a node that stops waits for the commit of the writes that it has acknowledged.
	lastCommitWait = time.Second
	// forwardedWait bounds how long a node that stops still responds to requests that others forward.
	forwardedWait = time.Second
)

// stepDown hands over the lead after ctx ends. served receives a value from each client interface
// that has no requests left.
func (n *Node) stepDown(ctx context.Context, served <-chan struct{}) {
	<-ctx.Done()
	late := time.NewTimer(handOffAfter)
	defer late.Stop()
	for range n.listeners.Clients {
		select {
		case <-served:
			continue
		case <-late.C:
		}
		break
	}
	ctx = context.WithoutCancel(ctx)
	n.commitAcknowledged(ctx)
	// Only a node that leads, or has led, gets forwarded requests.
	if n.handOff() || n.front.Routing().Received > 0 {
		ctx, cancel := context.WithTimeout(ctx, forwardedWait)
		defer cancel()
		n.front.DrainForwarded(ctx)
	}
}

// commitAcknowledged ends writes, and lets a primary sign and commit its last transactions. If the whole
// service stops, a recovery would drop them without a signature.
func (n *Node) commitAcknowledged(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lastCommitWait)
	defer cancel()
	n.front.StopWrites(ctx)
	role := n.replica.Role()
	if !role.Leading || n.replica.Uncommitted() == 0 {
		return
	}
	// The node stops in any case, and its clients were not promised a commit.
	_, _, _ = n.replica.WaitCommitted(ctx, synod.TxID{View: role.View, SeqNo: n.replica.Ordered()}, false)
}

// handOff lets another node lead before this one goes. A node that received the lead less than
// an election timeout ago does not hand it over. All nodes are probably being stopped, and each
// handover would open a useless view. It reports whether it tried.
func (n *Node) handOff() bool {
	if !n.replica.Role().Leading || len(n.roster.TrustedVoters()) < 2 {
		return false
	}
	if handed := n.replica.Peers().HandedTo; !handed.IsZero() && time.Since(handed) < n.cfg.Consensus.ElectionTimeout {
		return false
	}
	n.replica.Leave()
	deadline := time.After(handOffWait)
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for n.replica.Role().Leading {
		select {
		case <-deadline:
			return true
		case <-tick.C:
		}
	}
	return true
}

// Opened returns a channel that is closed when this node begins to serve the application.
func (n *Node) Opened() <-chan struct{} { return n.life.Opened() }

// SetStopNotice announces in /node/state that the node will stop soon.
func (n *Node) SetStopNotice() { n.life.AnnounceStop() }

// Address returns the bound address of a client interface, host:port, or "" for an unknown name.
func (n *Node) Address(name string) string {
	if l := n.listeners.Clients[name]; l != nil {
		return l.Addr().String()
	}
	return ""
}

// ServiceCertificate returns the service certificate as PEM.
func (n *Node) ServiceCertificate() string { return n.service.PEM() }

// Replica returns this node's replica, for metrics and benchmarks.
func (n *Node) Replica() *consensus.Replica { return n.replica }

// isReadReplica reports whether this node is a read replica.
func (n *Node) isReadReplica() bool {
	return n.cfg.Command.Type == config.CommandJoin && n.cfg.Command.Join.Reader
}
