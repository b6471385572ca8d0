package lifecycle

import (
	"bytes"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"synod"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/consensus/recovery"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/filesync"
	"synod/internal/node/host"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// PublicRecovery makes a new service from the public part of a ledger. It runs before the
// replica. Later, the transactions that open the service read its fields.
type PublicRecovery struct {
	PublicRecoveryDeps
	gate    *custody.Gate
	initial *filesync.SnapshotLoader

	Previous *PreviousService // nil unless this node recovers a service
	resumed  atomic.Pointer[resumeStart]
}

// PublicRecoveryDeps has what the PublicRecovery uses of its node. All fields are required.
type PublicRecoveryDeps struct {
	Config            *config.Config
	Log               core.Logger
	Progress          *core.Progress
	Self              synod.NodeID
	Service           *custody.Service
	Origin            *core.Origin
	Platform          *core.Platform
	Life              *core.LifeCycle
	Store             *kv.Store
	Tree              *tree.Tree
	Machine           *apply.Machine
	Ledger            *ledger.Log
	Replica           *consensus.Replica
	Transact          core.Transact
	Roster            *core.Roster
	Host              *host.Host
	WriteCertificates func() error
}

// NewPublicRecovery returns the first part of a recovery.
func NewPublicRecovery(gate *custody.Gate, previous *PreviousService, initial *filesync.SnapshotLoader, deps PublicRecoveryDeps) *PublicRecovery {
	return &PublicRecovery{PublicRecoveryDeps: deps, gate: gate, Previous: previous, initial: initial}
}

// PreviousService describes the service that this node recovers.
type PreviousService struct {
	Cert        string // PEM of the service's certificate
	Subject     []byte // of that certificate, DER
	serviceData json.RawMessage
	outcome     *recovery.Outcome // result for the public part; nil before it is read
	resumed     bool              // the service keeps its key, and takes its secrets from sealed files
	addsNoCode  bool              // the join policy allows this node, and stays as it is: sealed files may provide the secrets
	notAllowed  error             // why this node must not use sealed files
	notAdmitted string            // see founding.Previous
	before      int               // number of nodes that the service had
}

// ReadPreviousService reads the files in a Recover configuration.
func ReadPreviousService(cfg *config.Config) (*PreviousService, error) {
	if cfg.Command.Recover.PreviousServiceIdentityFile == "" {
		return nil, errors.New("Recovery requires a previous service identity certificate") //nolint:staticcheck // CCF's text
	}
	pem, err := cfg.Command.Recover.ReadPreviousIdentity()
	if err != nil {
		return nil, err
	}
	cert, err := identity.ParseCertPEM(pem)
	if err != nil {
		return nil, fmt.Errorf("command.recover.previous_service_identity_file: %w", err)
	}
	r := &PreviousService{Cert: identity.CertPEM(cert.Raw), Subject: cert.RawSubject}
	if r.serviceData, err = cfg.ReadServiceData(); err != nil {
		return nil, err
	}
	_, err = cfg.ReadNodeData()
	return r, err
}

// run reads the public ledger up to the last valid signature, drops the rest, and makes this
// node the first of the recovered service
// (CCF: src/node/node_state.h, recover_public_ledger_end).
func (r *PublicRecovery) run(ctx context.Context) error {
	ctx, done := r.Progress.Show(ctx)
	defer done()
	begin := recovery.Begin{}
	if f := r.initial.File; f != nil {
		loaded, err := r.initial.LoadInto(ctx, r.Store, r.initial.Trust(f), nil)
		if err != nil {
			return err
		}
		if err := r.initial.TellGate(loaded); err != nil {
			return err
		}
		r.initial.FetchBefore(loaded)
		begin = recovery.Begin{TxID: loaded.TxID, Tree: loaded.Tree.Release(), ViewStarts: loaded.ViewStarts, Evidence: r.initial.Evidence}
	}
	r.Log.Info(ctx, "Starting to read public ledger", slog.Uint64("after", uint64(begin.TxID.SeqNo)))
	out, err := recovery.Public(ctx, r.Ledger, r.Store, begin, func(synod.TxID) {})
	if err != nil {
		return fmt.Errorf("recover the public ledger: %w", err)
	}
	if err := r.check(ctx, out); err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: err}
	}
	if err := r.Ledger.Truncate(out.Last.SeqNo); err != nil {
		return fmt.Errorf("truncate the ledger after %s: %w", out.Last, err)
	}
	r.Previous.outcome = out
	r.logDropped(ctx, out)
	if err := r.adoptSignatureNames(); err != nil {
		return err
	}
	return r.foundService(out)
}

// check returns an error if the service cannot go on from these tables, before any file is changed.
func (r *PublicRecovery) check(ctx context.Context, out *recovery.Outcome) error {
	tx := r.Store.Begin()
	defer tx.Release()
	if err := r.gate.CheckSnapshot(tx); err != nil {
		return err
	}
	if err := r.checkSnapshotKey(tx, out); err != nil {
		return err
	}
	if err := r.checkKeyInUse(tx, out); err != nil {
		return err
	}
	r.warnIfUnopened(ctx, tx)
	return r.checkResume(tx, out)
}

// warnIfUnopened is for a ledger that ends inside an earlier recovery, for example because somebody has removed
// .recovery from the names of its files. The members' shares are those of the service before, whose secret cannot
// authenticate the last signature. They would learn that only after they have voted and sent their shares.
func (r *PublicRecovery) warnIfUnopened(ctx context.Context, tx *kv.Tx) {
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	unfinished := info.Status == tables.ServiceRecovering || info.Status == tables.ServiceWaitingForRecoveryShares
	if err != nil || !unfinished || info.CurrentServiceCreateTxID == nil || r.Config.Command.Recover.PreviousSealedSecretLocation != "" {
		return
	}
	r.Log.LogAttrs(ctx, slog.LevelWarn, fmt.Sprintf("The ledger ends in a recovery that has not opened its service, so no shares fit it: use the longer ledger of another node; "+
		"or move the files from ledger_%d on out of the directory, and give the certificate from before that recovery in command.recover.previous_service_identity_file",
		info.CurrentServiceCreateTxID.SeqNo))
}

// checkSnapshotKey makes sure that the key in the founding statement vouches for the snapshot too: by its
// receipt, or by a signature over its evidence. The host could otherwise put tables under its own key and
// secret before a true signature, and give that a new tag.
func (r *PublicRecovery) checkSnapshotKey(tx *kv.Tx, out *recovery.Outcome) error {
	if !r.gate.OnHardware() || r.initial.File == nil || r.initial.Evidence != nil {
		return nil
	}
	signer, err := KeyIDOf(r.initial.SignedBy)
	if err != nil {
		return err
	}
	if out.Key != nil {
		if last := identity.ServiceKID(out.Key); signer != last {
			return fmt.Errorf("the ledger is signed with another key (%s) than the snapshot (%s): "+
				"give the last identity of the service in command.recover.previous_service_identity_file, or remove the snapshot", last, signer)
		}
		return nil
	}
	// No signature follows, so the statement names the signer. Its roots also cover the records of earlier
	// services' snapshots. See checkKeyInUse for those that name it.
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err == nil && !identity.SameKey(info.Cert, r.initial.SignedBy) {
		err = fmt.Errorf("the snapshot has the state of another service key than its receipt (%s): remove the snapshot", signer)
	}
	return err
}

// checkKeyInUse makes sure that the tables are not older than the key in the founding statement. A recovery
// shows its new key before it reads the ledger, so a former primary can name that key in an entry or a
// snapshot, for which the new nodes give receipts. But the key certifies no node until the ledger is read.
func (r *PublicRecovery) checkKeyInUse(tx *kv.Tx, out *recovery.Outcome) error {
	if !r.gate.OnHardware() {
		return nil
	}
	var key crypto.PublicKey = out.Key
	if out.Key == nil {
		signer, err := identity.ParseCertPEM([]byte(r.initial.SignedBy))
		if err != nil {
			return err
		}
		key = signer.PublicKey
	} else if at, _ := tx.VersionOfPreviousWrite(tables.COSESignatures, tables.UnitKey()); at == out.Last.SeqNo {
		return nil // unlike a node's key, the service's signs no root of an earlier service
	}
	for _, row := range rowsOf(tx, tables.NodeEndorsedCertificates) {
		// Values written by CCF's C++ code can end with a zero byte.
		if cert, err := identity.ParseCertPEM(bytes.TrimRight(row.Value, "\x00")); err == nil && identity.EndorsedBy(cert, key) == nil {
			return nil
		}
	}
	return fmt.Errorf("the state at %s names a service key that has certified none of its nodes: use the ledger and snapshots of another node", out.Last)
}

// logDropped logs the end of the recovered ledger, the dropped entries, and a dropped second identity.
func (r *PublicRecovery) logDropped(ctx context.Context, out *recovery.Outcome) {
	r.Log.Info(ctx, fmt.Sprintf("End of public ledger recovery - Truncating ledger to last signed TxID: %s", out.Last))
	if out.Reason != "" {
		r.Log.LogAttrs(ctx, slog.LevelWarn, "The recovery drops entries at the end of the ledger",
			slog.Uint64("from", uint64(out.Last.SeqNo+1)), slog.Uint64("to", uint64(out.Present)),
			slog.Uint64("readable_to", uint64(out.Read)), slog.String("reason", out.Reason))
	}
	if !out.Unchecked.IsZero() {
		r.Log.LogAttrs(ctx, slog.LevelWarn, "The recovered service has no ML-DSA identity", slog.String("unchecked", out.Unchecked.Describe()))
	}
}

// adoptSignatureNames takes issuer and subject of future signatures from the last signature
// in the ledger.
func (r *PublicRecovery) adoptSignatureNames() error {
	tx := r.Store.Begin()
	defer tx.Release()
	envelope, ok, err := tables.GetJSON[tables.Bytes](tx, tables.COSESignatures, tables.UnitKey())
	if err != nil {
		return err
	}
	r.Host.Issuer, r.Host.Subject = "", ""
	if !ok {
		return nil // a ledger from before they were introduced
	}
	sig, _, err := cose.ParseLedgerSignature(envelope)
	if err != nil {
		return fmt.Errorf("read the last service signature of the ledger: %w", err)
	}
	r.Host.Issuer, r.Host.Subject = sig.Issuer, sig.Subject
	return nil
}

// foundService makes this node the only replica of the recovered service, which continues the
// ledger two views later, with a new ledger secret.
func (r *PublicRecovery) foundService(out *recovery.Outcome) error {
	origin := out.Last.SeqNo + 1
	r.Tree.Adopt(tree.Of(out.Tree, out.Last.SeqNo))
	if err := r.gate.FoundRecovered(out.Last.SeqNo); err != nil {
		return err
	}
	r.Machine.After(origin)
	r.Machine.Begin(out.Last.SeqNo)
	r.Life.AwaitOpening(out.Last.SeqNo)
	r.Origin.Store(uint64(origin))
	name, err := consensus.RaftID(r.Self)
	if err != nil {
		return err
	}
	if err := r.Replica.Join(&consensus.Start{
		After: out.Last, First: firstHeld(r.Ledger, out.Last.SeqNo), ViewStarts: out.ViewStarts, Signatures: out.Signatures,
		Origin: origin, Configuration: consensus.Founding(name),
	}); err != nil {
		return err
	}
	r.Life.EnterService()
	return nil
}

// firstHeld returns the oldest entry from which no entry is missing up to last, or 0 if the
// ledger lacks last.
func firstHeld(files *ledger.Log, last synod.SeqNo) synod.SeqNo {
	if first := files.First(); first <= last {
		return first
	}
	return 0
}
