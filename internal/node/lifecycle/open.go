package lifecycle

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// ServiceOpener opens the service, in transactions. It has no state.
type ServiceOpener struct {
	ServiceOpenerDeps
	gate     *custody.Gate
	recovery *PublicRecovery
}

// ServiceOpenerDeps has what the ServiceOpener uses of its node. All fields are required.
type ServiceOpenerDeps struct {
	Log      core.Logger
	Service  *custody.Service
	State    *core.State
	Transact core.Transact
}

// NewServiceOpener returns the part that opens a service.
func NewServiceOpener(gate *custody.Gate, recovery *PublicRecovery, deps ServiceOpenerDeps) *ServiceOpener {
	return &ServiceOpener{ServiceOpenerDeps: deps, gate: gate, recovery: recovery}
}

// Open opens a new service. It sets the status, and makes the recovery shares and the
// service's endorsement of itself, which later recoveries need. A recovered service then
// waits for recovery shares (CCF: src/node/node_state.h, transition_service_to_open).
func (o *ServiceOpener) Open(tx *kv.Tx, previous, next []byte) error {
	info, ok, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("Service information cannot be found to transition service to open")
	}
	switch info.Status {
	case tables.ServiceOpen:
		return nil
	case tables.ServiceRecovering, tables.ServiceWaitingForRecoveryShares:
		// Unlike in CCF, also if somebody has voted before: a forged ledger has members of its own.
		err = checkPrevious(tx, previous)
	case tables.ServiceOpening:
		if previous != nil {
			err = fmt.Errorf("a previous service identity was given, but this service has none.")
		}
	default:
		err = fmt.Errorf("its status is %s.", info.Status)
	}
	if err != nil {
		return err
	}
	if !identity.SameKey(string(next), info.Cert) {
		return fmt.Errorf("Service identity mismatch: the next service identity in the transition_service_to_open proposal does not match the current service identity:\nNext:\n%s\nCurrent:\n%s",
			next, info.Cert)
	}
	switch info.Status {
	case tables.ServiceRecovering:
		return o.recovery.awaitShares(tx, info)
	case tables.ServiceOpening:
		return o.markOpen(tx, info)
	default:
		return nil
	}
}

// checkPrevious makes sure that members know which service they recover. Otherwise they
// could recover a forked ledger. Unlike CCF, it compares keys: a member's own copy of the
// certificate is usually older than the last renewal.
func checkPrevious(tx *kv.Tx, previous []byte) error {
	recorded, ok, err := tables.GetJSON[string](tx, tables.PreviousServiceIdentity, tables.UnitKey())
	switch {
	case err != nil:
		return err
	case !ok || previous == nil:
		return fmt.Errorf("Recovery with service certificates requires both, a previous service identity written to the KV during recovery genesis and a transition_service_to_open proposal that contains previous and next service certificates")
	case !identity.SameKey(string(previous), recorded):
		return fmt.Errorf("Previous service identity does not match.\nActual:\n%s\nIn proposal:\n%s", recorded, previous)
	}
	return nil
}

// markOpen opens the service. It makes the recovery shares and the endorsement of the
// previous service, and updates the service's row.
func (o *ServiceOpener) markOpen(tx *kv.Tx, info tables.ServiceInfo) error {
	// Members may have activated before. During a recovery, the threshold had to stay that of the lost service's shares.
	_, err := tables.CountNewHolders(tx)
	if err != nil {
		return err
	}
	if err := o.gate.IssueShares(tx); err != nil {
		return err
	}
	if err := o.endorsePrevious(tx, info); err != nil {
		return err
	}
	info.Status = tables.ServiceOpen
	tx.SetFlag(kv.FlagSnapshot)
	return tables.PutJSON(tx, tables.Service, tables.UnitKey(), info)
}

// endorsePrevious signs the key of the previous service with the current one, so that older
// signatures can be verified. A first service signs its own key (CCF:
// src/service/internal_tables_access.h, endorse_previous_identity).
func (o *ServiceOpener) endorsePrevious(tx *kv.Tx, info tables.ServiceInfo) error {
	if info.CurrentServiceCreateTxID == nil {
		return errors.New("the service information has no create transaction")
	}
	der, err := identity.PublicKeyDER(o.Service.Key())
	if err != nil {
		return err
	}
	begin := *info.CurrentServiceCreateTxID
	e := cose.Endorsement{IssuedAt: time.Now().Unix(), EpochStart: begin, EndorsedKey: der}
	row := tables.COSEEndorsement{EndorsingKey: der}
	last, ok, err := tables.GetJSON[tables.COSEEndorsement](tx, tables.ServiceEndorsement, tables.UnitKey())
	if err != nil {
		return err
	}
	if ok {
		if e.EpochRoot, err = lastRoot(tx); err != nil {
			return err
		}
		e.EndorsedKey, e.EpochStart = last.EndorsingKey, last.EndorsementEpochBegin
		if end := last.EndorsementEpochEnd; end != nil {
			e.EpochStart = synod.TxID{View: end.View + 2, SeqNo: end.SeqNo + 1}
		}
		e.EpochEnd = synod.TxID{View: begin.View - 2, SeqNo: begin.SeqNo - 1}
		row.EndorsementEpochEnd = &e.EpochEnd
		if at, ok := tx.VersionOfPreviousWrite(tables.ServiceEndorsement, tables.UnitKey()); ok {
			row.PreviousVersion = new(uint64(at))
		}
	}
	row.EndorsementEpochBegin = e.EpochStart
	if row.Endorsement, err = o.gate.EndorseEpoch(e); err != nil {
		return fmt.Errorf("endorse the previous identity of the service: %w", err)
	}
	return tables.PutJSON(tx, tables.ServiceEndorsement, tables.UnitKey(), row)
}

// lastRoot returns the root that the last signature of the previous service covers.
func lastRoot(tx *kv.Tx) ([]byte, error) {
	text, ok, err := tables.GetJSON[string](tx, tables.PreviousServiceRoot, tables.UnitKey())
	if err != nil {
		return nil, err
	}
	root, err := hex.DecodeString(text)
	if !ok || err != nil || len(root) != 32 {
		return nil, errors.New("the last signed root of the previous service is not recorded")
	}
	return root, nil
}

// openRecovered opens the recovered service, when this node is primary and has the private
// data. It makes shares of the new ledger secret, stores the older secrets, and endorses
// the previous identity (CCF: src/node/node_state.h, recover_private_ledger_end).
func (o *ServiceOpener) openRecovered() error {
	if o.State.PrivateHidden() || o.State.ServiceOpen() {
		return nil
	}
	return o.Transact(func(tx *kv.Tx) error {
		info, ok, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
		if err != nil || !ok || info.Status != tables.ServiceWaitingForRecoveryShares {
			return err
		}
		tx.Clear(tables.SubmittedShares)
		return o.markOpen(tx, info)
	})
}

// TryOpenRecovered opens a recovered service, if this node is primary and the service is
// ready.
func (o *ServiceOpener) TryOpenRecovered(ctx context.Context) {
	o.Log.WarnIfFailed(ctx, "failed to open the recovered service; retrying", o.openRecovered())
}

// TryKeepRoot updates the lasting root, if this node is primary. A node that still lacks the private tables would take
// the root for missing, and replace it.
func (o *ServiceOpener) TryKeepRoot(ctx context.Context) {
	if o.State.AppOpen() {
		o.Log.WarnIfFailed(ctx, "failed to update the lasting root; retrying", o.Transact(o.gate.KeepRoot))
	}
}
