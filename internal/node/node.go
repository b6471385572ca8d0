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
	"synod/internal/consensus"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/cors"
	"synod/internal/node/filesync"
	"synod/internal/node/frontend"
	"synod/internal/node/join"
	"synod/internal/node/lifecycle"
	"synod/internal/node/membership"
	"synod/internal/node/nodeapi"
	"synod/internal/node/tee"
)

// Options are the arguments of Start.
type Options struct {
	Config  *config.Config
	App     *app.App // nil: the JavaScript application that members deploy
	Logger  *slog.Logger
	Version string // the version in /node/version
	// Machine is where the node looks for its TEE. Tests simulate one.
	Machine tee.Machine
}

// Node is one node of a service. It makes the parts and starts their goroutines; each part
// owns its state. See newNode for which part uses which.
type Node struct {
	*core.Base
	opts      Options
	wrotePID  bool
	disproven chan error // buffer of one: the node began from a snapshot that is not its service's

	// What Start makes and nobody changes later.
	front   *frontend.Server
	handler *cors.Handler // front, as the listeners see it
	api     *nodeapi.API

	peers *membership.Peers

	// How this node begins: for Start and runReplica, before the replica runs.
	initial  *filesync.StartSnapshot
	client   *join.Client
	joiner   *lifecycle.Joiner
	founder  *lifecycle.Founder
	recovery *lifecycle.PublicRecovery

	// Each has a goroutine that Run starts.
	membership  *membership.Keeper
	sealer      *lifecycle.Sealer
	snapshotter *filesync.SnapshotWriter
	private     *lifecycle.PrivateRecovery
	tokens      *tokenKeys
	policyWatch *join.PolicyWatch
	catchUp     *filesync.CatchUp
	backfill    *filesync.Backfill
	scrubber    *filesync.Scrubber
	copier      *filesync.SnapshotCopier
	pending     *join.PendingNodes

	// They serve requests and have no goroutine.
	admission *join.Admission
	files     *filesync.FileServer
	opener    *lifecycle.ServiceOpener
}

// newNode makes the parts of a node. Each may use those that are made before it.
func newNode(opts Options) *Node {
	b := core.NewBase(opts.Config, opts.Logger, opts.Machine)
	n := &Node{Base: b, opts: opts, disproven: make(chan error, 1)}
	n.peers = &membership.Peers{Base: b}
	n.membership = membership.NewKeeper(b, n.peers)
	n.client = &join.Client{Base: b}
	n.backfill = filesync.NewBackfill(b, n.client)
	n.scrubber = filesync.NewScrubber(b)
	n.initial = filesync.NewStartSnapshot(b, n.client, n.backfill)
	n.catchUp = filesync.NewCatchUp(b, n.initial, n.client, n.backfill)
	n.copier = filesync.NewSnapshotCopier(b, n.client, n.backfill)
	n.snapshotter = filesync.NewSnapshotWriter(b)
	n.files = filesync.NewFileServer(b, n.catchUp)
	n.pending = join.NewPendingNodes(b)
	n.admission = join.NewAdmission(b, n.catchUp.LogStart, n.pending)
	n.policyWatch = join.NewPolicyWatch(b, n.client)
	n.sealer = lifecycle.NewSealer(b)
	n.recovery = lifecycle.NewPublicRecovery(b, n.initial)
	n.opener = lifecycle.NewServiceOpener(b, n.recovery)
	n.private = lifecycle.NewPrivateRecovery(b, n.initial, n.sealer, n.membership)
	n.joiner = lifecycle.NewJoiner(b, n.initial, n.client)
	n.founder = lifecycle.NewFounder(b, opts.App, n.membership, n.recovery)
	n.membership.WhileLeading = []func(context.Context){n.recovery.TryResume, n.opener.TryOpenRecovered}
	n.tokens = &tokenKeys{Base: b, wake: make(chan struct{}, 1), send: func(to synod.NodeID, m []byte) bool { return n.peers.Links.Send(to, m) }}
	n.api = &nodeapi.API{
		Base: b, Version: opts.Version, App: opts.App, Peers: n.peers, Admission: n.admission, PolicyWatch: n.policyWatch,
		Initial: n.initial, Backfill: n.backfill, Files: n.files, Recovery: n.recovery, Private: n.private, Sealer: n.sealer,
		Scrubber: n.scrubber, TokenMetrics: n.tokens.refreshes,
	}
	return n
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
	served := make(chan struct{}, len(n.Listeners.Clients))
	for name, l := range n.Listeners.Clients {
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
	group.Go(func() error { return n.catchUp.Run(ctx) })
	group.Go(func() error { return n.backfill.Run(ctx) })
	group.Go(func() error { return n.scrubber.Run(ctx) })
	group.Go(func() error { return n.copier.Run(ctx) })
	group.Go(func() error { return n.pending.Run(ctx) })
	group.Go(func() error { return n.files.RunSnapshotClock(ctx) })
	group.Go(func() error { return n.files.CleanChunks(ctx) })
	group.Go(func() error { return n.History.Run(ctx) })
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
	for _, l := range n.Listeners.Clients {
		l.Close()
	}
	if n.Listeners.NodeToNode != nil {
		_ = n.Listeners.NodeToNode.Close()
	}
	if n.Host != nil {
		n.Host.Close()
	}
	if n.Ledger != nil {
		if err := n.Ledger.Close(); err != nil {
			n.Log.LogAttrs(context.Background(), slog.LevelWarn, "failed to close the ledger", slog.String("err", err.Error()))
		}
	}
	if n.Engine != nil {
		n.Engine.Close()
	}
}

// runReplica joins or recovers a service if so configured, and then takes part in consensus
// until the replica or ctx ends. done receives the result of the replica.
func (n *Node) runReplica(ctx, replicaCtx context.Context, done chan<- error) error {
	var begin func(context.Context) error
	switch n.Config.Command.Type {
	case config.CommandJoin:
		begin = n.joiner.Join
	case config.CommandStart, config.CommandRecover:
		begin = n.founder.Found
	}
	if begin != nil {
		err := begin(ctx)
		if err != nil || ctx.Err() != nil {
			done <- nil
			return err
		}
	}
	// What a snapshot brought is there by now, and no transaction of this node's
	// log yet: an index misses nothing.
	if n.opts.App != nil {
		if err := n.Host.InstallIndexes(n.opts.App); err != nil {
			done <- nil
			return err
		}
	}
	ended := make(chan error, 1)
	// Goroutines: the replica ends with its own context, the listener for peers with the node's.
	// The caller waits.
	go func() {
		err := n.Base.Replica.Run(replicaCtx)
		ended <- err
		done <- err
	}()
	links := make(chan error, 1)
	go func() { links <- n.peers.Links.Serve(replicaCtx, n.Listeners.NodeToNode) }()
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
	for range n.Listeners.Clients {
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
	role := n.Base.Replica.Role()
	if !role.Leading || n.Base.Replica.Uncommitted() == 0 {
		return
	}
	// The node stops in any case, and its clients were not promised a commit.
	_, _, _ = n.Base.Replica.WaitCommitted(ctx, synod.TxID{View: role.View, SeqNo: n.Base.Replica.Ordered()}, false)
}

// handOff lets another node lead before this one goes. A node that received the lead less than
// an election timeout ago does not hand it over. All nodes are probably being stopped, and each
// handover would open a useless view. It reports whether it tried.
func (n *Node) handOff() bool {
	if !n.Base.Replica.Role().Leading || len(n.Roster.TrustedVoters()) < 2 {
		return false
	}
	if handed := n.Base.Replica.Peers().HandedTo; !handed.IsZero() && time.Since(handed) < n.Config.Consensus.ElectionTimeout {
		return false
	}
	n.Base.Replica.Leave()
	deadline := time.After(handOffWait)
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for n.Base.Replica.Role().Leading {
		select {
		case <-deadline:
			return true
		case <-tick.C:
		}
	}
	return true
}

// Opened returns a channel that is closed when this node begins to serve the application.
func (n *Node) Opened() <-chan struct{} { return n.Ready.Opened }

// SetStopNotice announces in /node/state that the node will stop soon.
func (n *Node) SetStopNotice() { n.Ready.StopNotice.Store(true) }

// Address returns the bound address of a client interface, host:port, or "" for an unknown name.
func (n *Node) Address(name string) string {
	if l := n.Listeners.Clients[name]; l != nil {
		return l.Addr().String()
	}
	return ""
}

// ServiceCertificate returns the service certificate as PEM.
func (n *Node) ServiceCertificate() string { return n.Service.PEM() }

// Replica returns this node's replica, for metrics and benchmarks.
func (n *Node) Replica() *consensus.Replica { return n.Base.Replica }
