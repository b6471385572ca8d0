package apiserver

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"synod/internal/managed/model"
)

// Store is a store of networks.
type Store interface {
	NetworkAndOperation(ctx context.Context, id model.NetworkID) (model.Network, *model.Operation, error)
	RunningOperations(ctx context.Context) ([]model.Operation, error)
	PutStatus(ctx context.Context, id model.NetworkID, status model.Status) error
	UpdateOperation(ctx context.Context, op model.Operation) error
	DeleteNetwork(ctx context.Context, id model.NetworkID) error
}

// certificate is the certificate of all services. Only its presence counts.
const certificate = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"

// Reconcile ends all operations until ctx ends, as the reconciler does when it has taken all steps. It
// starts no nodes. Operations on networks whose names begin with broken fail.
func Reconcile(ctx context.Context, s Store) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		all, err := s.RunningOperations(ctx)
		for _, op := range all {
			err = errors.Join(err, end(ctx, s, op.Network))
		}
		if err != nil && ctx.Err() == nil {
			return err
		}
	}
}

// end ends the running operation of a network, if there is still one.
func end(ctx context.Context, s Store, id model.NetworkID) error {
	n, op, err := s.NetworkAndOperation(ctx, id)
	gone := errors.Is(err, model.ErrNotFound)
	if err != nil && !gone || op == nil {
		return ignore(err)
	}
	op.Status = model.OperationSucceeded
	switch {
	case gone:
		return ignore(s.UpdateOperation(ctx, *op))
	case n.Desired.Deleted:
		return errors.Join(ignore(s.DeleteNetwork(ctx, id)), ignore(s.UpdateOperation(ctx, *op)))
	case op.CancelRequested:
		op.Status, op.Error = model.OperationCanceled, &model.Error{Code: "OperationCanceled", Message: "The operation was canceled."}
	case strings.HasPrefix(n.ID.Name, "broken"):
		op.Status, op.Error = model.OperationFailed, &model.Error{Code: "NodeStartFailed", Message: "Node 0 has ended."}
	case op.Kind == model.KindBackup || op.Kind == model.KindRestore:
		record := &model.BackupRecord{Share: n.ID.Name + "-" + op.ID[:8], At: time.Now(), Seqno: 7, SizeBytes: 100}
		if op.Result, err = json.Marshal(model.MessageResult{Message: op.Kind + " " + record.Share + ": done", Backup: record}); err != nil {
			return err
		}
	}
	status := &n.Status
	status.ProvisioningState, status.RunningState, status.ObservedRevision = model.StateSucceeded, n.Desired.RunningState, n.Revision
	if op.Status == model.OperationFailed {
		status.ProvisioningState = model.StateFailed
	} else {
		status.ServiceCertificate, status.AppURI = certificate, "https://"+n.ID.Name+".example:443"
	}
	if status.MadeAt.IsZero() && op.Error == nil {
		status.MadeAt = time.Now()
	}
	status.ObservedAt = time.Now()
	status.Conditions = []model.Condition{{Type: model.ConditionAvailable, Status: "True", Reason: "Serving", Since: time.Now()}}
	return errors.Join(ignore(s.PutStatus(ctx, id, *status)), ignore(s.UpdateOperation(ctx, *op)))
}

// ignore returns nil for the errors that mean that somebody else was faster.
func ignore(err error) error {
	if errors.Is(err, model.ErrNotFound) || errors.Is(err, model.ErrOperationEnded) {
		return nil
	}
	return err
}
