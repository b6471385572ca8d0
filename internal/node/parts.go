package node

import (
	"context"

	"synod/internal/node/core"
	"synod/internal/node/filesync"
	"synod/internal/node/join"
	"synod/internal/node/lifecycle"
	"synod/internal/node/membership"
	"synod/internal/node/nodeapi"
	"synod/internal/node/retention"
)

// parts has the parts of a node. Each gets only what it uses, so this file shows who can reach the
// key gate, the ledger or the replica.
type parts struct {
	peers  *membership.Peers
	signer *membership.Signer

	// How this node begins: for Start and runReplica, before the replica runs.
	initial  *filesync.StartSnapshot
	loader   *filesync.SnapshotLoader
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
	retention   *retention.Keeper

	// They serve requests and have no goroutine.
	api       *nodeapi.API
	admission *join.Admission
	files     *filesync.FileServer
	opener    *lifecycle.ServiceOpener
}

// makeEarlyParts makes the parts that choose a snapshot, which happens before the ledger is opened.
func (n *Node) makeEarlyParts(in inputs) {
	n.client = &join.Client{
		Config:      n.cfg,
		Log:         n.log,
		ID:          n.id,
		ReadReplica: n.isReadReplica(),
		Service:     n.service,
		Platform:    n.platform,
		Listeners:   n.listeners,
		Snapshots:   n.snapshots,
		Statement:   in.statement,
		Releases:    in.releases,
	}
	n.initial = filesync.NewStartSnapshot(n.client, filesync.StartSnapshotDeps{
		Config:    n.cfg,
		Log:       n.log,
		Service:   n.service,
		Snapshots: n.snapshots,
	})
}

// makeParts makes the other parts. Each copies its dependencies, so these must be made before it.
func (n *Node) makeParts(in inputs) {
	n.backfill = filesync.NewBackfill(n.client, filesync.BackfillDeps{
		Config:  n.cfg,
		Log:     n.log,
		Pauses:  n.pauses,
		Self:    n.id.Node,
		State:   n.life.State,
		Store:   n.store,
		Ledger:  n.ledger,
		Roster:  n.roster,
		Locator: n.locator,
	})
	n.history = n.newHistory()
	n.host = n.newHost()
	n.joinPolicy = core.NewJoinPolicy(n.platform, n.service, n.history, n.engine)
	n.makeMembershipParts()
	n.makeSnapshotParts()
	n.makeFileParts()
	n.makeRetention()
	n.makeJoinParts()
	n.makeRecoveryParts(in.previous)
	n.makeStartParts(in.genesis)
	n.membership.WhileLeading = []func(context.Context){n.recovery.TryResume, n.opener.TryOpenRecovered, n.opener.TryKeepRoot}
	n.tokens = &tokenKeys{
		cfg:      n.cfg,
		log:      n.log,
		state:    n.life.State,
		store:    n.store,
		replica:  n.replica,
		transact: n.transact,
		locator:  n.locator,
		send:     n.peers.Links.Send,
		wake:     make(chan struct{}, 1),
	}
	n.makeAPI()
}

func (n *Node) makeMembershipParts() {
	n.peers = &membership.Peers{
		Config:  n.cfg,
		Log:     n.log,
		Service: n.service,
		Origin:  n.origin,
		Replica: n.replica,
		Roster:  n.roster,

		StateLimit: n.memory.State,
	}
	n.peers.Links = n.newLinks()
	n.signer = &membership.Signer{Self: n.id.Node, Store: n.store, SignedAs: n.host.SignedAs, SignWithKeys: n.gate.Sign}
	n.membership = membership.NewKeeper(n.peers, membership.KeeperDeps{
		Log:         n.log,
		Self:        n.id.Node,
		ReadReplica: n.isReadReplica(),
		Life:        n.life,
		Listeners:   n.listeners,
		Store:       n.store,
		Replica:     n.replica,
		Transact:    n.transact,
		Roster:      n.roster,
		RekeyIfDue:  n.gate.RekeyIfDue,
	})
}

func (n *Node) makeSnapshotParts() {
	n.loader = filesync.NewSnapshotLoader(n.gate, n.initial, n.backfill, filesync.SnapshotLoaderDeps{
		Origin:  n.origin,
		State:   n.life.State,
		Store:   n.store,
		Tree:    n.tree,
		Machine: n.machine,
	})
	n.catchUp = filesync.NewCatchUp(n.initial, n.client, n.backfill, filesync.CatchUpDeps{
		Config:       n.cfg,
		Log:          n.log,
		Progress:     n.progress,
		Self:         n.id.Node,
		Service:      n.service,
		Origin:       n.origin,
		State:        n.life.State,
		Machine:      n.machine,
		Snapshots:    n.snapshots,
		Replica:      n.replica,
		Transact:     n.transact,
		Roster:       n.roster,
		History:      n.history,
		ContinueKeys: n.gate.Continue,
	})
	n.copier = filesync.NewSnapshotCopier(n.client, n.backfill, filesync.SnapshotCopierDeps{
		Config:    n.cfg,
		Log:       n.log,
		Pauses:    n.pauses,
		Service:   n.service,
		Store:     n.store,
		Snapshots: n.snapshots,
		Replica:   n.replica,
		Roster:    n.roster,
		Locator:   n.locator,
	})
	n.snapshotter = filesync.NewSnapshotWriter(filesync.SnapshotWriterDeps{
		Config:     n.cfg,
		Log:        n.log,
		Pauses:     n.pauses,
		Self:       n.id.Node,
		OnHardware: n.gate.OnHardware(),
		Origin:     n.origin,
		State:      n.life.State,
		Store:      n.store,
		Tree:       n.tree,
		Machine:    n.machine,
		Snapshots:  n.snapshots,
		Replica:    n.replica,
		Transact:   n.transact,
		Host:       n.host,
		Secrets:    n.gate.LedgerSecrets(),
	})
}

func (n *Node) makeFileParts() {
	n.scrubber = filesync.NewScrubber(filesync.ScrubberDeps{
		Config:  n.cfg,
		Log:     n.log,
		Pauses:  n.pauses,
		State:   n.life.State,
		Store:   n.store,
		Ledger:  n.ledger,
		Replica: n.replica,
		History: n.history,
	})
	n.files = filesync.NewFileServer(n.catchUp, filesync.FileServerDeps{
		Config:    n.cfg,
		Log:       n.log,
		Self:      n.id.Node,
		State:     n.life.State,
		Listeners: n.listeners,
		Store:     n.store,
		Ledger:    n.ledger,
		Snapshots: n.snapshots,
		Replica:   n.replica,
		Transact:  n.transact,
		Roster:    n.roster,
		Locator:   n.locator,
	})
}

func (n *Node) makeRetention() {
	if f := n.initial.File; f != nil && n.ledger.PrunedTo() > 0 {
		n.snapshots.Protect(f.Name) // newer files may be damaged, and max_snapshots would prefer them
	}
	clock := &retention.Clock{ClockDeps: retention.ClockDeps{
		Log:      n.log,
		Store:    n.store,
		Replica:  n.replica,
		Transact: n.transact,
	}}
	mover := &retention.Mover{MoverDeps: retention.MoverDeps{
		Log:      n.log,
		Store:    n.store,
		Ledger:   n.ledger,
		History:  n.history,
		Replica:  n.replica,
		Transact: n.transact,
		Roster:   n.roster,
		Forget:   n.forgetUpTo,
	}}
	pruner := retention.NewPruner(retention.PrunerDeps{
		Config:          n.cfg,
		Log:             n.log,
		Service:         n.service,
		Origin:          n.origin,
		Store:           n.store,
		Ledger:          n.ledger,
		Snapshots:       n.snapshots,
		Secrets:         n.gate.LedgerSecrets(),
		History:         n.history,
		Replica:         n.replica,
		Roster:          n.roster,
		FetchSnapshot:   n.copier.FetchForRetention,
		RequestSnapshot: n.snapshotter.Request,
	})
	n.retention = retention.NewKeeper(clock, mover, pruner, retention.KeeperDeps{
		State:         n.life.State,
		Store:         n.store,
		Authenticated: n.gate.Authenticated,
	})
}

func (n *Node) makeJoinParts() {
	n.pending = join.NewPendingNodes(join.PendingNodesDeps{
		Config:   n.cfg,
		Log:      n.log,
		State:    n.life.State,
		Replica:  n.replica,
		Transact: n.transact,
	})
	n.admission = join.NewAdmission(n.gate, n.catchUp.LogStart, n.pending, join.AdmissionDeps{
		Self:       n.id.Node,
		Config:     n.cfg,
		Log:        n.log,
		Origin:     n.origin,
		JoinPolicy: n.joinPolicy,
		State:      n.life.State,
		Listeners:  n.listeners,
		Store:      n.store,
		Replica:    n.replica,
		Roster:     n.roster,
		Locator:    n.locator,
		SignedAs:   n.host.SignedAs,
		PrunedTo:   n.ledger.PrunedTo,
	})
	n.policyWatch = join.NewPolicyWatch(n.client, join.PolicyWatchDeps{
		Log:        n.log,
		Self:       n.id.Node,
		Platform:   n.platform,
		JoinPolicy: n.joinPolicy,
		Store:      n.store,
	})
}

func (n *Node) makeRecoveryParts(previous *lifecycle.PreviousService) {
	n.sealer = lifecycle.NewSealer(n.gate, lifecycle.SealerDeps{
		Config:   n.cfg,
		Log:      n.log,
		Pauses:   n.pauses,
		Service:  n.service,
		Platform: n.platform,
		State:    n.life.State,
		Store:    n.store,
	})
	n.recovery = lifecycle.NewPublicRecovery(n.gate, previous, n.loader, lifecycle.PublicRecoveryDeps{
		Config:            n.cfg,
		Log:               n.log,
		Progress:          n.progress,
		Self:              n.id.Node,
		Service:           n.service,
		Origin:            n.origin,
		Platform:          n.platform,
		Life:              n.life,
		Store:             n.store,
		Tree:              n.tree,
		Machine:           n.machine,
		Ledger:            n.ledger,
		Replica:           n.replica,
		Transact:          n.transact,
		Roster:            n.roster,
		Host:              n.host,
		WriteCertificates: n.writeCertificates,
	})
	n.private = lifecycle.NewPrivateRecovery(n.gate, n.loader, n.sealer, n.membership, lifecycle.PrivateRecoveryDeps{
		Log:      n.log,
		Pauses:   n.pauses,
		Progress: n.progress,
		Life:     n.life,
		Store:    n.store,
		Tree:     n.tree,
		Machine:  n.machine,
		Ledger:   n.ledger,
		Replica:  n.replica,
	})
}

func (n *Node) makeStartParts(genesis *lifecycle.Genesis) {
	n.joiner = lifecycle.NewJoiner(n.loader, n.client, lifecycle.JoinerDeps{
		Config:     n.cfg,
		Log:        n.log,
		Progress:   n.progress,
		ID:         n.id,
		Origin:     n.origin,
		Life:       n.life,
		Machine:    n.machine,
		Replica:    n.replica,
		Roster:     n.roster,
		Host:       n.host,
		AcceptKeys: n.gate.Accept,
	})
	n.founder = lifecycle.NewFounder(n.gate, genesis, n.opts.App, n.membership, n.recovery, lifecycle.FounderDeps{
		Config:    n.cfg,
		Log:       n.log,
		ID:        n.id,
		Service:   n.service,
		Platform:  n.platform,
		Listeners: n.listeners,
		Store:     n.store,
		Tree:      n.tree,
		Ledger:    n.ledger,
	})
	n.opener = lifecycle.NewServiceOpener(n.gate, n.recovery, lifecycle.ServiceOpenerDeps{
		Log:      n.log,
		Service:  n.service,
		State:    n.life.State,
		Transact: n.transact,
	})
}

func (n *Node) makeAPI() {
	n.api = &nodeapi.API{
		Config:       n.cfg,
		Log:          n.log,
		Progress:     n.progress,
		Pauses:       n.pauses,
		ID:           n.id,
		ReadReplica:  n.isReadReplica(),
		Service:      n.service,
		Platform:     n.platform,
		State:        n.life.State,
		Listeners:    n.listeners,
		Store:        n.store,
		Ledger:       n.ledger,
		Replica:      n.replica,
		Roster:       n.roster,
		Locator:      n.locator,
		Host:         n.host,
		History:      n.history,
		Engine:       n.engine,
		Custody:      n.gate,
		Version:      n.opts.Version,
		App:          n.opts.App,
		MemoryBudget: n.memory.Total,
		Peers:        n.peers,
		Admission:    n.admission,
		PolicyWatch:  n.policyWatch,
		Initial:      n.initial,
		Backfill:     n.backfill,
		Scrubber:     n.scrubber,
		Files:        n.files,
		Recovery:     n.recovery,
		Private:      n.private,
		Sealer:       n.sealer,
		Retention:    n.retention.Status,
		TokenMetrics: n.tokens.refreshes,
	}
}
