package lifecycle

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/shortage"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/sealing"
	"synod/internal/store/secrets"
)

// Sealer stores the service's secrets on this node's disk, encrypted for this machine, if
// members allow it. The fields belong to the goroutine of run.
type Sealer struct {
	SealerDeps
	gate *custody.Gate

	changed chan struct{}               // buffer of one: run has work
	dir     *sealing.Dir                // nil if the configuration has no directory
	last    atomic.Pointer[sealedState] // safe to read from any goroutine
}

// SealerDeps has what the Sealer uses of its node. All fields are required.
type SealerDeps struct {
	Config   *config.Config
	Log      core.Logger
	Pauses   *shortage.Pauses
	Service  *custody.Service
	Platform *core.Platform
	State    *core.State
	Store    *kv.Store
}

// NewSealer returns a sealer that has sealed nothing.
func NewSealer(gate *custody.Gate, deps SealerDeps) *Sealer {
	return &Sealer{SealerDeps: deps, gate: gate, changed: make(chan struct{}, 1)}
}

// sealedState describes the last sealing.
type sealedState struct {
	policyAt, latest synod.SeqNo
	cert             string
	secret           *secrets.Secret // the latest
	committed        synod.TxID
	source           string // description of the platform's key
	err              error  // reason of a failure; then only policyAt is set in addition
}

// settled reports whether the latest secret was already committed at the time of sealing.
// The sealed files record the last commit, and a ledger that ends before it is refused. So
// the files must be written again after the commit.
func (s *sealedState) settled() bool { return s.err != nil || s.latest <= s.committed.SeqNo+1 }

// Wake makes run check for work.
func (s *Sealer) Wake() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// OnSealedResume is the commit hook for the members' permission to seal.
func (s *Sealer) OnSealedResume(synod.TxID, kv.MapWrites) { s.Wake() }

// sealEvery is the pause after a failed attempt to seal, or to remove the sealed files.
const sealEvery = time.Second

// installEvery is the time between two checks whether the entry of a new ledger secret is in the store.
const installEvery = 5 * time.Millisecond

// settleEvery is the time between two checks whether a sealed ledger secret is committed.
const settleEvery = 100 * time.Millisecond

// checkEvery is the time between two checks whether the sealed files are still on the disk.
const checkEvery = 5 * time.Second

// Run seals the service's key and newest ledger secrets, or removes the sealed files, as
// members have decided. It changes nothing before the service is open, because a failed resume
// may need the old files again.
func (s *Sealer) Run(ctx context.Context) error {
	if !s.Platform.CanSeal() {
		return s.warnOfPermission(ctx)
	}
	path := s.Config.OutputFiles.SealedLedgerSecretLocation
	if path == "" {
		return nil
	}
	s.dir = sealing.NewDir(path, nil, s.Platform.SealingKey)
	check := time.NewTicker(checkEvery)
	defer check.Stop()
	var again <-chan time.Time
	var logged string // a refusal by the join policy can last for days
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.changed:
		case <-again:
		case <-check.C:
			lost := s.noteLoss(ctx)
			if !lost {
				continue
			}
		}
		again = nil
		err := s.seal(ctx)
		s.Pauses.Record(ctx, "sealing", err)
		if errors.Is(err, custody.ErrRekeyPending) { // a node gets the secret before its store has the entry
			again = time.After(installEvery)
			continue
		}
		if errors.Is(err, sealing.ErrNotAllowed) { // by an entry that is not committed, and may be undone
			again = time.After(settleEvery)
			continue
		}
		if err != nil {
			if err.Error() != logged {
				s.Log.LogAttrs(ctx, slog.LevelWarn, "failed to update the sealed secrets of the service; retrying",
					slog.String("directory", path), slog.String("err", err.Error()))
			}
			logged = err.Error()
			again = time.After(sealEvery)
			continue
		}
		logged = ""
		if last := s.last.Load(); last != nil && !last.settled() {
			again = time.After(settleEvery)
		}
	}
}

// noteLoss forgets the last sealing if its file is gone or damaged, and reports whether it has. Otherwise the
// node would promise a resume until the reboot at which that fails.
func (s *Sealer) noteLoss(ctx context.Context) bool {
	last := s.last.Load()
	if last == nil || last.err != nil {
		return false
	}
	err := s.dir.Check()
	if err == nil {
		return false
	}
	s.Log.LogAttrs(ctx, slog.LevelWarn, "the sealed secrets are missing or damaged; sealing them again",
		slog.String("directory", s.dir.Path()), slog.String("err", err.Error()))
	s.last.Store(nil)
	return true
}

// warnOfPermission tells the operator each time that members allow what this platform cannot do.
func (s *Sealer) warnOfPermission(ctx context.Context) error {
	var warned synod.SeqNo
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.changed:
		}
		tx := s.Store.Begin()
		allowed, err := sealing.Allowed(tx)
		tx.Release()
		if err == nil && allowed > warned {
			warned = allowed
			_, reason := s.Platform.SealingSource()
			s.Log.LogAttrs(ctx, slog.LevelWarn, "Members allow sealed resume, but this node seals nothing: a recovery here needs members' shares",
				slog.String("reason", reason.Error()))
		}
	}
}

func (s *Sealer) seal(ctx context.Context) error {
	if !s.State.Established() {
		return nil
	}
	tx := s.Store.BeginCompacted()
	defer tx.Release()
	allowed, err := sealing.Allowed(tx)
	if err != nil {
		return err
	}
	if allowed == 0 {
		return s.remove(ctx)
	}
	newest := s.Store.Begin()
	defer newest.Release()
	next := &sealedState{policyAt: allowed, cert: s.Service.PEM(), committed: tx.ReadVersion()}
	next.latest, next.secret = s.gate.LedgerSecrets().Latest()
	if last := s.last.Load(); last != nil && last.err == nil && last.policyAt == next.policyAt && last.latest == next.latest &&
		last.secret == next.secret && last.cert == next.cert && last.settled() == next.settled() {
		return nil
	}
	err = s.Platform.MaySeal(newest)
	if err == nil {
		next.source, err = s.gate.Seal(s.dir, tx, newest)
	}
	if errors.Is(err, custody.ErrRekeyPending) || errors.Is(err, sealing.ErrNotAllowed) {
		return err
	}
	if err != nil {
		s.last.Store(&sealedState{policyAt: allowed, err: err})
		return err
	}
	s.last.Store(next)
	s.Log.Info(ctx, "Sealed the service key and ledger secrets on this node's disk, as members allow",
		slog.String("directory", s.dir.Path()), slog.String("sealing_key", next.source), slog.Uint64("ledger_secret_seqno", uint64(next.latest)))
	return nil
}

// sealOpening seals the new ledger secret of a recovered service that has just opened. Run writes nothing
// until the ledger files have their final names, so another goroutine may call this before.
func (s *Sealer) sealOpening() error {
	path := s.Config.OutputFiles.SealedLedgerSecretLocation
	if path == "" || !s.Platform.CanSeal() {
		return nil
	}
	committed := s.Store.BeginCompacted()
	defer committed.Release()
	allowed, err := sealing.Allowed(committed)
	if err != nil || allowed == 0 {
		return err
	}
	newest := s.Store.Begin()
	defer newest.Release()
	if err := s.Platform.MaySeal(newest); err != nil {
		return err
	}
	_, err = s.gate.SealOpening(sealing.NewDir(path, nil, s.Platform.SealingKey), committed, newest)
	return err
}

// remove removes the sealed files.
func (s *Sealer) remove(ctx context.Context) error {
	if err := s.dir.Remove(); err != nil {
		return err
	}
	if s.last.Swap(nil) != nil {
		s.Log.Info(ctx, "Removed the sealed secrets: members no longer allow them", slog.String("directory", s.dir.Path()))
	}
	return nil
}

// These texts replace a path and an error of this machine in responses for everybody.
const (
	sealingDirectoryKey = "output_files.sealed_ledger_secret_location"
	sealingErrorHidden  = "see this node's log, or ask with a member's certificate"
)

// Status reports whether members allow nodes to seal the service's secrets, and what
// this node has sealed. Members also get the directory and the last error. CCF does not
// have this endpoint.
func (s *Sealer) Status(c *app.Context) (*nodewire.Sealing, error) {
	allowed, err := sealing.Allowed(c.Tx())
	if err != nil {
		return nil, err
	}
	source, keyErr := s.Platform.SealingSource()
	directory := s.Config.OutputFiles.SealedLedgerSecretLocation
	member := c.Caller.Policy == app.MemberCert.Name()
	if (member && keyErr != nil) || !s.Platform.CanSeal() { // the platform is public
		source += ": " + keyErr.Error()
	}
	if !member && directory != "" {
		directory = sealingDirectoryKey
	}
	out := &nodewire.Sealing{Allowed: allowed != 0, AllowedSince: allowed, SealingKey: source, Directory: directory}
	switch last := s.last.Load(); {
	case last == nil:
	case last.err != nil && member:
		out.Error = last.err.Error()
	case last.err != nil:
		out.Error = sealingErrorHidden
	default:
		out.SealedAt, out.LedgerSecretSeqno = new(last.committed), new(last.latest)
	}
	return out, nil
}
