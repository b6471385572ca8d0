package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"synod"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/lifecycle"
	"synod/internal/node/membership"
	"synod/internal/script/js"
	"synod/internal/store/hostfile"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tree"
	"synod/internal/store/wholefile"
)

// start does everything before the node serves requests. CCF's test infrastructure expects
// this order of files: PID file, address files, attestation files, certificates.
func (n *Node) start() error {
	if err := n.checkStart(); err != nil {
		return err
	}
	if err := n.writePID(); err != nil {
		return err
	}
	if err := n.Listeners.Bind(n.opts.App.AllowedBodies()); err != nil {
		return err
	}
	if err := n.Listeners.WriteAddresses(); err != nil {
		return err
	}
	if err := n.Platform.Find(); err != nil {
		return err
	}
	if err := n.newIdentities(time.Now().Add(-backdated)); err != nil {
		return err
	}
	if err := n.openSnapshots(); err != nil {
		return err
	}
	if err := n.chooseSnapshot(context.Background()); err != nil {
		return err
	}
	if err := n.openLedger(); err != nil {
		return err
	}
	if err := n.Platform.Attest(n.Gate.PublicKey()); err != nil {
		return err
	}
	n.Ready.SetState(core.StateInitialized)
	if err := n.build(); err != nil {
		return err
	}
	switch n.Config.Command.Type {
	case config.CommandJoin:
		n.Ready.SetState(core.StatePending)
	case config.CommandRecover:
		n.Ready.SetState(core.StateReadingPublicLedger)
	}
	if err := n.KeepServiceCertificate(); err != nil {
		return err
	}
	return n.WriteCertificates()
}

// chooseSnapshot selects the snapshot from which a joining or recovering node begins.
func (n *Node) chooseSnapshot(ctx context.Context) error {
	ctx, done := n.ShowProgress(ctx)
	defer done()
	switch n.Config.Command.Type {
	case config.CommandJoin:
		return n.initial.ChooseToJoin(ctx)
	case config.CommandRecover:
		return n.initial.ChooseToRecover(ctx, n.recovery.Previous.Cert)
	}
	return nil
}

// checkStart refuses a start that would fail later or overwrite files.
func (n *Node) checkStart() error {
	if _, err := os.Lstat(n.Config.OutputFiles.PIDFile); err == nil {
		return pidFileExists(n.Config.OutputFiles.PIDFile)
	}
	var err error
	switch n.Config.Command.Type {
	case config.CommandJoin:
		return errors.Join(n.readServiceCertificate(), n.client.ReadStatement())
	case config.CommandRecover:
		if n.recovery.Previous, err = lifecycle.ReadPreviousService(n.Config); err != nil {
			return &core.Error{Exit: core.ExitValidation, Err: err}
		}
		return nil
	}
	if n.founder.Genesis, err = lifecycle.ReadGenesis(n.Config); err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: err}
	}
	if err := n.startEngine(); err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: err}
	}
	if err := n.founder.CheckConstitution(n.Engine); err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: err}
	}
	return nil
}

// pidFileExists returns CCF's error, which must be the last line of the log, because CCF's
// test suites compare it.
func pidFileExists(name string) error {
	return &core.Error{Exit: core.ExitPIDFile, Err: fmt.Errorf("PID file %s already exists. Exiting.", name)} //nolint:staticcheck // see above
}

func (n *Node) openLedger() error {
	dir := n.Config.Ledger.Directory
	entries, err := os.ReadDir(dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return fmt.Errorf("read ledger directory: %w", err)
	case len(entries) > 0 && n.Config.Command.Type == config.CommandStart:
		return &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("On start, ledger directory should not exist or be empty (%s)", dir)} //nolint:staticcheck // CCF's text, compared by its suites
	}
	n.Ledger, err = ledger.Open(ledger.Config{
		Dir: dir, ReadOnlyDirs: n.Config.Ledger.ReadOnlyDirectories, Log: n.Log, After: n.initial.Seqno,
		Recover: n.Config.Command.Type == config.CommandRecover, FS: n.Disk(),
	})
	if errors.Is(err, ledger.ErrInUse) {
		return &core.Error{Exit: core.ExitValidation, Err: err}
	}
	return err
}

// startEngine makes the JavaScript engine, if there is none yet.
func (n *Node) startEngine() (err error) {
	if n.Engine != nil {
		return nil
	}
	if n.Engine, err = js.NewEngine(js.Config{Log: n.Log}); err != nil {
		return fmt.Errorf("start the JavaScript engine: %w", err)
	}
	return nil
}

// build connects the parts of a node.
func (n *Node) build() error {
	if err := n.startEngine(); err != nil {
		return err
	}
	n.Store = kv.New()
	n.Tree = tree.NewTree()
	n.Gate.Attach(custody.Node{
		Store: n.Store, Tree: n.Tree, Ledger: n.Ledger, Claims: n.Platform.Evidence.Claims.Claims,
		Evidence: n.Platform.Evidence.Quote, Verifier: func() attest.Verifier { return n.Platform.Verifier(nil) },
	})
	n.Machine = apply.New(n.Store, n.Tree, n.Gate.LedgerSecrets(), uint64(n.Config.Ledger.ChunkSize)) //nolint:gosec // the configuration refuses negative values
	n.Machine.SnapshotEvery(uint64(n.Config.Snapshots.TxCount))                                       //nolint:gosec // the configuration refuses negative values
	n.Machine.OnReceive, n.Machine.OnSecrets, n.Machine.Amend = n.Gate.OnReceive, n.onRekey, n.Gate.Amend
	n.Machine.Verifiable = n.Accepts
	n.installHooks()
	name, err := consensus.RaftID(n.ID.Node)
	if err != nil {
		return err
	}
	var create func() (*apply.Prepared, error)
	switch n.Config.Command.Type {
	case config.CommandStart:
		if err := n.Gate.Found(1); err != nil {
			return err
		}
		n.Origin.Store(1)
		create = n.founder.FirstTransaction
	case config.CommandRecover:
		n.Ready.HidePrivate()
		create = n.founder.FirstTransaction
	}
	n.peers.Links = n.newLinks()
	prove := func(to uint64, first, last synod.SeqNo) []byte {
		receiver, _ := n.Roster.ByRaftID(to) // as in Peers.Send; no node takes a proof for an empty ID
		return n.Gate.Prove(name, receiver, first, last)
	}
	var checkProof func(uint64, synod.SeqNo, []byte) bool
	if n.Gate.OnHardware() {
		checkProof = n.Gate.CheckProof
	}
	n.Base.Replica, err = consensus.New(consensus.Config{
		ID: name, Log: n.Ledger, Machine: n.Machine, Signer: &membership.Signer{Base: n.Base, Peers: n.peers}, Create: create, Recover: n.recovery.Previous != nil,
		Send: n.peers.Send, Verify: n.peers.VerifySignature, Wanted: n.Roster.Membership, Begins: n.Roster.LogStart, Offer: n.catchUp.Offer, Fetch: n.catchUp.NoteOffer, RecordChange: n.membership.RecordChange, Snapshot: n.snapshotter.Pin,
		ReadReplica: n.IsReader(), IsReadReplica: n.Roster.NamesReader, Prove: prove, CheckProof: checkProof,
		Tick: raftTick(n.Config), ElectionTimeout: n.Config.Consensus.ElectionTimeout, MessageTimeout: n.Config.Consensus.MessageTimeout,
		SignatureTxCount: int(n.Config.LedgerSignatures.TxCount), SignatureDelay: n.Config.LedgerSignatures.Delay, Hold: consensus.DefaultHold,
		Logger: n.Log,
	})
	if err != nil {
		return err
	}
	return n.buildFrontend()
}

// raftTick returns raft's unit of time. It is small enough for the configured timeouts.
func raftTick(cfg *config.Config) time.Duration {
	return max(min(cfg.Consensus.MessageTimeout/4, 10*time.Millisecond), time.Millisecond)
}

// readServiceCertificate reads the service certificate from the joining node's
// configuration.
func (n *Node) readServiceCertificate() error {
	name := n.Config.Command.ServiceCertificateFile
	text, err := hostfile.ReadPEM(name)
	if err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("command.service_certificate_file: %w", err)}
	}
	if err := n.Service.Set(string(text)); err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("%s: %w", name, err)}
	}
	return nil
}

// writePID writes the process ID to a file that must not exist. As in CCF, a node does not
// remove it at the end.
func (n *Node) writePID() error {
	name := n.Config.OutputFiles.PIDFile
	if name == "" {
		return nil
	}
	f, err := wholefile.Create(name, 0o644)
	if errors.Is(err, os.ErrExist) {
		return pidFileExists(name)
	}
	if err != nil {
		return fmt.Errorf("write PID file: %w", err)
	}
	n.wrotePID = true
	_, err = f.WriteString(strconv.Itoa(os.Getpid()))
	return errors.Join(err, f.Close())
}

// removePID removes the PID file after a failed start.
func (n *Node) removePID() {
	if n.wrotePID {
		_ = os.Remove(n.Config.OutputFiles.PIDFile)
	}
}

func (n *Node) openSnapshots() error {
	var err error
	n.Snapshots, err = snapshot.OpenDir(snapshot.Config{
		Main: n.Config.Snapshots.Directory, ReadOnly: n.Config.Snapshots.ReadOnlyDirectory, FS: n.Disk(),
	})
	if err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("open the snapshot directory: %w", err)}
	}
	return nil
}

// backdated is how long before the start a node's first certificates become valid: other nodes and
// clients check them at once, and their clocks may be slower.
const backdated = 5 * time.Minute

// newIdentities makes the node's keys and, for a new or recovered service, the service's
// keys. Their certificates are valid from the given time.
func (n *Node) newIdentities(from time.Time) error {
	if err := n.NewNodeIdentity(from); err != nil {
		return err
	}
	if n.Config.Command.Type == config.CommandJoin {
		return nil // a joining node gets the service's key when it is trusted
	}
	if n.Config.Command.Recover.SealedResume {
		return n.recovery.UnsealService()
	}
	start := n.Config.Command.Start
	request := identity.SelfSignedRequest{Subject: start.ServiceSubjectName, NotBefore: from, Days: int(start.InitialValidityDays)}
	if n.recovery.Previous != nil {
		request.RawSubject, request.Days = n.recovery.Previous.Subject, int(n.Config.Command.Recover.InitialValidityDays)
	}
	return n.Gate.NewServiceKey(request)
}

// Error is a failure to start, with the exit code of the process.
type Error = core.Error

// The exit codes of a node that failed to start.
const (
	ExitPIDFile    = core.ExitPIDFile
	ExitValidation = core.ExitValidation
)
