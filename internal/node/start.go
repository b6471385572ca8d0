package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"synod/internal/base/keysearch"
	"synod/internal/crypto/identity"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/join"
	"synod/internal/node/lifecycle"
	"synod/internal/script/js"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/wholefile"
)

// start does everything before the node serves requests. CCF's test infrastructure expects
// this order of files: PID file, address files, attestation files, certificates.
func (n *Node) start() error {
	// The indexes are installed only after the node has founded, recovered or joined a service.
	err := keysearch.CheckVersions(n.opts.App.Indexes())
	if err != nil {
		return err
	}
	in, err := n.checkStart()
	if err != nil {
		return err
	}
	if in.releases != nil {
		err = in.releases.Run(context.Background())
		if err != nil {
			return err
		}
	}
	if err := n.writePID(); err != nil {
		return err
	}
	// The identity is made below, and no handshake begins before Run.
	certificate := func(authority config.Authority) *tls.Certificate { return n.id.CertificateFor(authority) }
	if err := n.listeners.Bind(n.opts.App.AllowedBodies(), n.memory.Clients, n.pauses, certificate); err != nil {
		return err
	}
	if err := n.listeners.WriteAddresses(); err != nil {
		return err
	}
	if err := n.platform.Find(); err != nil {
		return err
	}
	if err := n.newIdentities(time.Now().Add(-backdated), in.previous); err != nil {
		return err
	}
	if err := n.openSnapshots(); err != nil {
		return err
	}
	n.makeEarlyParts(in)
	if err := n.chooseSnapshot(context.Background(), in.previous); err != nil {
		return err
	}
	if err := n.openLedger(); err != nil {
		return err
	}
	if err := n.platform.Attest(n.gate.PublicKey()); err != nil {
		return err
	}
	if err := n.build(in); err != nil {
		return err
	}
	switch n.cfg.Command.Type {
	case config.CommandJoin:
		n.life.AskToJoin()
	case config.CommandRecover:
		n.life.ReadPublicLedger()
	}
	if err := core.KeepServiceCertificate(n.cfg, n.log, n.service); err != nil {
		return err
	}
	return n.writeCertificates()
}

func (n *Node) writeCertificates() error { return core.WriteCertificates(n.cfg, n.id, n.service) }

// chooseSnapshot selects the snapshot from which a joining or recovering node begins.
func (n *Node) chooseSnapshot(ctx context.Context, previous *lifecycle.PreviousService) error {
	ctx, done := n.progress.Show(ctx)
	defer done()
	switch n.cfg.Command.Type {
	case config.CommandJoin:
		return n.initial.ChooseToJoin(ctx)
	case config.CommandRecover:
		return n.withOnlyCopy(n.initial.ChooseToRecover(ctx, previous.Cert))
	}
	return nil
}

// withOnlyCopy adds a warning to the error of a recovery from pruned files. Several such errors advise removing a
// snapshot, which does no harm only if the ledger can be replayed.
func (n *Node) withOnlyCopy(err error) error {
	if err == nil || n.cfg.Command.Type != config.CommandRecover {
		return err
	}
	for _, dir := range append([]string{n.cfg.Ledger.Directory}, n.cfg.Ledger.ReadOnlyDirectories...) {
		needed, _ := snapshot.NeededIn(dir) // a directory that cannot be read has an error of its own
		if needed > 0 {
			return fmt.Errorf("%w. The ledger has pruned files, so the state is lost without a snapshot: keep a copy of each snapshot that you take away", err)
		}
	}
	return err
}

// inputs has what the files of the configured command say. A command sets only its own fields.
type inputs struct {
	genesis   *lifecycle.Genesis         // Start
	statement []byte                     // Join, if it has a transparent statement
	releases  *join.ReleaseCheck         // Join
	previous  *lifecycle.PreviousService // Recover
}

// checkStart reads the inputs, and refuses a start that would fail later or overwrite files.
func (n *Node) checkStart() (in inputs, err error) {
	if _, err := os.Lstat(n.cfg.OutputFiles.PIDFile); err == nil {
		return in, pidFileExists(n.cfg.OutputFiles.PIDFile)
	}
	switch n.cfg.Command.Type {
	case config.CommandJoin:
		certificateErr := n.readServiceCertificate()
		in.releases = &join.ReleaseCheck{Config: n.cfg, Service: n.service}
		in.statement, err = join.ReadStatement(n.cfg)
		return in, errors.Join(certificateErr, err)
	case config.CommandRecover:
		in.previous, err = lifecycle.ReadPreviousService(n.cfg)
	default:
		in.genesis, err = n.readGenesis()
	}
	if err != nil {
		return in, &core.Error{Exit: core.ExitValidation, Err: err}
	}
	return in, nil
}

// readGenesis reads the files of a new service, and checks that its constitution can run.
func (n *Node) readGenesis() (*lifecycle.Genesis, error) {
	genesis, err := lifecycle.ReadGenesis(n.cfg)
	if err != nil {
		return nil, err
	}
	if err := n.startEngine(); err != nil {
		return nil, err
	}
	return genesis, genesis.CheckConstitution(n.engine)
}

// pidFileExists returns CCF's error, which must be the last line of the log, because CCF's
// test suites compare it.
func pidFileExists(name string) error {
	return &core.Error{Exit: core.ExitPIDFile, Err: fmt.Errorf("PID file %s already exists. Exiting.", name)} //nolint:staticcheck // see above
}

func (n *Node) openLedger() error {
	dir := n.cfg.Ledger.Directory
	entries, err := os.ReadDir(dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return fmt.Errorf("read ledger directory: %w", err)
	case len(entries) > 0 && n.cfg.Command.Type == config.CommandStart:
		return &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("On start, ledger directory should not exist or be empty (%s)", dir)} //nolint:staticcheck // CCF's text, compared by its suites
	}
	n.ledger, err = ledger.Open(ledger.Config{
		Dir: dir, ReadOnlyDirs: n.cfg.Ledger.ReadOnlyDirectories, Log: n.log.Logger, After: n.initial.Seqno(),
		Recover: n.cfg.Command.Type == config.CommandRecover, FS: cmp.Or(n.opts.LedgerDisk, n.disk()),
	})
	if errors.Is(err, ledger.ErrInUse) {
		return &core.Error{Exit: core.ExitValidation, Err: err}
	}
	return err
}

// startEngine makes the JavaScript engine, if there is none yet.
func (n *Node) startEngine() (err error) {
	if n.engine != nil {
		return nil
	}
	if n.engine, err = js.NewEngine(js.Config{Log: n.log.Logger, MemoryBytes: n.memory.Scripts, SpareBytes: n.spareMemory}); err != nil {
		return fmt.Errorf("start the JavaScript engine: %w", err)
	}
	return nil
}

// readServiceCertificate reads the service certificate from the joining node's
// configuration.
func (n *Node) readServiceCertificate() error {
	name := n.cfg.Command.ServiceCertificateFile
	text, err := hostfile.ReadPEM(name)
	if err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("command.service_certificate_file: %w", err)}
	}
	if err := n.service.Set(string(text)); err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("%s: %w", name, err)}
	}
	return nil
}

// writePID writes the process ID to a file that must not exist. As in CCF, a node does not
// remove it at the end.
func (n *Node) writePID() error {
	name := n.cfg.OutputFiles.PIDFile
	if name == "" {
		return nil
	}
	err := wholefile.Create(name, []byte(strconv.Itoa(os.Getpid())), 0o644)
	if errors.Is(err, os.ErrExist) {
		return pidFileExists(name)
	}
	if err != nil {
		return fmt.Errorf("write PID file: %w", err)
	}
	n.wrotePID = true
	return nil
}

// removePID removes the PID file after a failed start.
func (n *Node) removePID() {
	if n.wrotePID {
		_ = os.Remove(n.cfg.OutputFiles.PIDFile)
	}
}

func (n *Node) openSnapshots() error {
	var err error
	n.snapshots, err = snapshot.OpenDir(snapshot.Config{
		Main: n.cfg.Snapshots.Directory, ReadOnly: n.cfg.Snapshots.ReadOnlyDirectory, FS: n.disk(),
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
func (n *Node) newIdentities(from time.Time, previous *lifecycle.PreviousService) error {
	var err error
	n.gate, err = custody.New(identity.Curve(n.cfg.NodeCertificate.CurveID), n.service, n.opts.KeysOfTest)
	if err != nil {
		return err
	}
	n.id, err = core.NewIdentity(n.cfg, n.gate, from)
	if err != nil {
		return err
	}
	if n.cfg.Command.Type == config.CommandJoin {
		return nil // a joining node gets the service's key when it is trusted
	}
	if n.cfg.Command.Recover.SealedResume {
		return previous.Unseal(n.gate, n.cfg, n.platform)
	}
	start := n.cfg.Command.Start
	request := identity.SelfSignedRequest{Subject: start.ServiceSubjectName, NotBefore: from, Days: int(start.InitialValidityDays)}
	if previous != nil {
		request.RawSubject, request.Days = previous.Subject, int(n.cfg.Command.Recover.InitialValidityDays)
	}
	return n.gate.NewServiceKey(request)
}

// Error is a failure to start, with the exit code of the process.
type Error = core.Error

// The exit codes of a node that failed to start.
const (
	ExitPIDFile    = core.ExitPIDFile
	ExitValidation = core.ExitValidation
)

// disk returns the machine's file system, which logs slow operations.
func (n *Node) disk() ledger.FS {
	return ledger.LogSlow(ledger.Disk(), n.cfg.SlowIOThreshold, n.log.Logger)
}
