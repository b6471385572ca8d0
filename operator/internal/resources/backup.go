package resources

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// annotationBackup names the Backup for which an Operation was made.
const annotationBackup = v1alpha1.Group + "/backup"

// reconcileBackup makes the operation of a Backup, and copies its state. The name of the operation is the UID
// of the Backup, so that there is only one.
func (s *Store) reconcileBackup(ctx context.Context, key types.NamespacedName) (again time.Duration, err error) {
	b := new(v1alpha1.Backup)
	if err := s.client.Get(ctx, key, b); err != nil {
		return 0, client.IgnoreNotFound(err)
	}
	if b.Status.State == stateSucceeded || b.Status.State == stateFailed {
		return 0, s.noteResult(ctx, b)
	}
	restored, isRestored := restoredStatus(b)
	if isRestored {
		b.Status = restored
		return 0, s.client.Status().Update(ctx, b, owner)
	}
	name := string(b.UID)
	resource := new(v1alpha1.Operation)
	err = s.client.Get(ctx, types.NamespacedName{Namespace: b.Namespace, Name: name}, resource)
	if client.IgnoreNotFound(err) != nil {
		return 0, err
	}
	if err != nil {
		if resource, err = s.backupOperation(b, name); err != nil {
			return 0, err
		}
		if err := s.client.Create(ctx, resource, owner); err != nil {
			return 0, err
		}
	}
	next := b.Status
	next.Operation, next.State, next.Message = name, statePending, resource.Status.Message
	if op, err := toOperation(resource); err != nil {
		return 0, err
	} else if hasStarted(resource) {
		if next.Target == nil { // the policy of the network may change later
			target, err := s.backupTarget(ctx, b)
			if err != nil {
				return 0, err
			}
			next.Target = &target
		}
		describeBackup(&next, op)
	}
	if reflect.DeepEqual(next, b.Status) {
		return 0, nil
	}
	b.Status = next
	return 0, s.client.Status().Update(ctx, b, owner)
}

func (s *Store) backupOperation(b *v1alpha1.Backup, name string) (*v1alpha1.Operation, error) {
	input, err := json.Marshal(model.BackupInput{URI: shortAddress(targetAddress(b.Namespace, b.Spec.Target))})
	if err != nil {
		return nil, err
	}
	return &v1alpha1.Operation{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: b.Namespace, Name: name, Annotations: map[string]string{annotationBackup: b.Name}, Labels: map[string]string{v1alpha1.LabelNetwork: b.Spec.Network},
		},
		Spec: v1alpha1.OperationSpec{Network: b.Spec.Network, Kind: model.KindBackup, Input: &runtime.RawExtension{Raw: input}, RequestedBy: byKubectl},
	}, nil
}

// backupTarget returns the store of a backup.
func (s *Store) backupTarget(ctx context.Context, b *v1alpha1.Backup) (v1alpha1.BackupTarget, error) {
	if b.Spec.Target != nil {
		return *b.Spec.Target, nil
	}
	o := new(v1alpha1.Network)
	err := s.client.Get(ctx, types.NamespacedName{Namespace: b.Namespace, Name: b.Spec.Network}, o)
	if err == nil && o.Spec.Backup != nil {
		return o.Spec.Backup.BackupTarget, nil
	}
	return v1alpha1.BackupTarget{}, client.IgnoreNotFound(err)
}

func describeBackup(to *v1alpha1.BackupStatus, op model.Operation) {
	to.State, to.Message = stateRunning, ""
	if !op.Ended() {
		return
	}
	to.CompletedAt = ptr.To(metav1.NewTime(op.EndedAt))
	var result model.MessageResult
	if op.Status != model.OperationSucceeded || json.Unmarshal(op.Result, &result) != nil || result.Backup == nil {
		why := errors.New("the operation has no result")
		if op.Error != nil {
			why = op.Error
		}
		to.State, to.Message = stateFailed, why.Error()
		return
	}
	to.State, to.Message = stateSucceeded, result.Message
	to.Share, to.Bytes, to.Seqno = result.Backup.Share, result.Backup.SizeBytes, int64(result.Backup.Seqno) //nolint:gosec // sequence numbers are positive
}
