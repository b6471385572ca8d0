package lifecycle

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"synod/internal/consensus/recovery"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/sealing"
	"synod/internal/store/tables"
)

// Unseal reads the identity of the service to resume from this node's disk.
func (p *PreviousService) Unseal(gate *custody.Gate, cfg *config.Config, platform *core.Platform) error {
	if err := gate.Unseal(previousSealed(cfg, platform), p.Cert); err != nil {
		return &core.Error{Exit: core.ExitValidation, Err: fmt.Errorf("sealed resume: %w", err)}
	}
	p.resumed = true
	return nil
}

func previousSealed(cfg *config.Config, platform *core.Platform) *sealing.Dir {
	return sealing.NewDir(cfg.Command.Recover.PreviousSealedSecretLocation, nil, platform.SealingKey)
}

// checkResume returns an error if the service cannot resume with this ledger. It uses the
// certificate from the ledger, which may be newer than the sealed one.
func (r *PublicRecovery) checkResume(tx *kv.Tx, out *recovery.Outcome) error {
	if !r.Previous.resumed {
		// No member checks a node that takes the ledger secret from sealed files. So on hardware,
		// it either allows no more than the lost service did, or it needs shares.
		if r.Platform.Guest != nil && r.Config.Command.Recover.PreviousSealedSecretLocation != "" {
			r.Previous.notAllowed = r.checkUnsealing(tx)
			r.Previous.addsNoCode = r.Previous.notAllowed == nil
		}
		return nil
	}
	// No member takes part in a resume, so it adds no code to the join policy. This check is the
	// first: a node that members have removed has also sealed no later secret.
	r.Previous.addsNoCode = true
	if err := r.Platform.CheckOwnEvidence(tx); err != nil {
		return fmt.Errorf("sealed resume: the join policy does not allow this node: %w: remove sealed_resume, and recover with members' shares", err)
	}
	leaf, err := out.Tree.Leaf(uint64(out.Last.SeqNo))
	if err == nil {
		err = r.gate.Resume(tx, out.Last, leaf)
	}
	if err != nil {
		return fmt.Errorf("sealed resume: %w", err)
	}
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil {
		return err
	}
	if err := r.Service.Set(info.Cert); err != nil {
		return err
	}
	return r.WriteCertificates()
}

// checkUnsealing returns an error if the recovered service would give its keys to nodes that the lost one refused.
func (r *PublicRecovery) checkUnsealing(tx *kv.Tx) error {
	if err := r.Platform.CheckOwnEvidence(tx); err != nil {
		return fmt.Errorf("the join policy of the ledger does not allow this node: %w", err)
	}
	if !r.Config.Attestation.AllowVirtualNodes {
		return nil
	}
	row, err := founding.Current(tx)
	if err != nil || row == nil { // CCF, 0.1.0 and 0.2.0 have no ceiling
		return err
	}
	lost, err := founding.Parse(row.Statement)
	if err == nil && lost.Ceiling {
		err = errors.New("the lost service allowed no virtual nodes, but this node has attestation.allow_virtual_nodes")
	}
	return err
}

// useSealed gives the nodes the ledger secrets of the previous service from the sealed files. It
// returns false without an error if no sealed files are configured.
func (r *PublicRecovery) useSealed(tx *kv.Tx) (bool, error) {
	if r.Previous == nil || r.Config.Command.Recover.PreviousSealedSecretLocation == "" {
		return false, nil
	}
	if err := r.Previous.notAllowed; err != nil {
		return false, err
	}
	err := r.gate.RecoverUnsealed(tx, previousSealed(r.Config, r.Platform))
	return err == nil, err
}

// awaitShares is the second part of a recovery. The service waits for members' shares,
// unless the sealed files provide the ledger secrets (CCF: src/node/node_state.h,
// transition_service_to_open).
func (r *PublicRecovery) awaitShares(tx *kv.Tx, info tables.ServiceInfo) error {
	tx.Clear(tables.SubmittedShares)
	info.Status = tables.ServiceWaitingForRecoveryShares
	kind := tables.RecoveryByShares
	unsealed, err := r.useSealed(tx)
	if err != nil {
		r.Log.LogAttrs(context.Background(), slog.LevelWarn, "Sealed ledger secrets cannot be used; the service needs recovery shares", slog.String("err", err.Error()))
	}
	if unsealed {
		kind = tables.RecoveryLocalUnsealing
	}
	if err := tables.PutJSON(tx, tables.LastRecoveryType, tables.UnitKey(), kind); err != nil {
		return err
	}
	return tables.PutJSON(tx, tables.Service, tables.UnitKey(), info)
}

// withFormerVoters returns the data of a resuming node. Nobody takes part in a resume who could notice that the other
// nodes are late. So unless the data states another number, writes wait for most of the former voters.
func (p *PreviousService) withFormerVoters(tx *kv.Tx, nodeData json.RawMessage) (json.RawMessage, error) {
	stated, err := tables.IntendedVoters(nodeData)
	// An earlier resume may have stopped before the others had joined.
	former := max(p.before, core.AwaitedVoters(tx))
	if err != nil || stated > 0 || former <= 1 {
		return nodeData, err
	}
	return tables.WithIntendedVoters(nodeData, former)
}

// resumeStart is the time at which a service began to resume, and its former number of voters.
type resumeStart struct {
	at    time.Time
	nodes int
}

// ResumeProgress returns the progress of a resuming service: the number of missing nodes,
// its former number of nodes, and the time until which it waits. ok is false if this node
// does not resume a service.
func (r *PublicRecovery) ResumeProgress() (missing, of int, until time.Time, ok bool) {
	begun := r.resumed.Load()
	if begun == nil || r.Life.ServiceOpen() || !r.Life.PrivateHidden() {
		return 0, 0, time.Time{}, false
	}
	return max(begun.nodes-len(r.Roster.TrustedVoters()), 0), begun.nodes, begun.at.Add(r.Config.Command.Recover.SealedResumeWait), true
}

// TryResume continues the resume of a service, which members have allowed in advance. While
// the service is Recovering, nodes that have sealed its key are trusted at once; see
// trustsAtOnce.
func (r *PublicRecovery) TryResume(ctx context.Context) {
	missing, _, until, ok := r.ResumeProgress()
	if !ok || (missing > 0 && time.Now().Before(until)) {
		return
	}
	err := r.Transact(func(tx *kv.Tx) error {
		info, ok, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
		if err != nil || !ok || info.Status != tables.ServiceRecovering {
			return err
		}
		return r.awaitShares(tx, info)
	})
	r.Log.WarnIfFailed(ctx, "failed to resume the service; retrying", err)
}
