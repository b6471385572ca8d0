package resources

import (
	"context"
	"encoding/json"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/pods"
)

// Backup tools such as Velero restore resources without their status. An Operation that has ended long ago then
// looks new, or running. It must not run again: it may recover a network, restore an old backup, or delete the network.

const restoredMessage = "The operation is from before this Network was restored or created, so it does not run again."

// markStarted records in an annotation that people's operations have started. The operator's own have it from the beginning.
func (s *Store) markStarted(ctx context.Context, started []v1alpha1.Operation) error {
	for i := range started {
		o := &started[i]
		if o.Annotations[v1alpha1.AnnotationRecord] != "" {
			continue
		}
		r, _ := storedRecord(o)
		text, err := json.Marshal(operationRecord{ID: r.ID, Status: model.OperationRunning, StartedAt: r.StartedAt, UpdatedAt: r.StartedAt})
		if err != nil {
			return err
		}
		before := o.DeepCopy()
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha1.AnnotationRecord, string(text))
		err = s.client.Patch(ctx, o, client.MergeFrom(before), owner)
		if client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}

// endRestored ends those of a network's unclaimed operations that began before the Network was created. It
// reports whether there were any.
func (s *Store) endRestored(ctx context.Context, o *v1alpha1.Network, unclaimed []v1alpha1.Operation) (found bool, err error) {
	restored := slices.DeleteFunc(slices.Clone(unclaimed), func(op v1alpha1.Operation) bool {
		r, _ := storedRecord(&op)
		return !r.StartedAt.Before(o.CreationTimestamp.Time)
	})
	if len(restored) == 0 {
		return false, nil
	}
	return true, s.endUnclaimed(ctx, o, restored, func(op *model.Operation) {
		op.Status, op.EndedAt = model.OperationCanceled, s.now().UTC()
		op.Error = &model.Error{Code: model.CodeCanceled, Message: restoredMessage}
	})
}

// backupResult is in the annotation v1alpha1.AnnotationRecord of a Backup that has ended.
type backupResult struct {
	// Name is that of the Backup. A copy of its manifest with another name asks for a new backup.
	Name   string                `json:"name"`
	Status v1alpha1.BackupStatus `json:"status"`
}

const restoredBackupMessage = "This Backup was restored without its result, so it does not run again. " +
	"Its files may still be in the store: synod backup list shows them, and spec.restoreFrom.share of a Network can name them."

// noteResult copies the status of a Backup that has ended to where backup tools keep it.
func (s *Store) noteResult(ctx context.Context, b *v1alpha1.Backup) error {
	text, err := json.Marshal(backupResult{b.Name, b.Status})
	if err != nil || b.Annotations[v1alpha1.AnnotationRecord] == string(text) {
		return err
	}
	before := b.DeepCopy()
	metav1.SetMetaDataAnnotation(&b.ObjectMeta, v1alpha1.AnnotationRecord, string(text))
	return client.IgnoreNotFound(s.client.Patch(ctx, b, client.MergeFrom(before), owner))
}

// restoredStatus returns the status of a Backup that a tool has restored.
func restoredStatus(b *v1alpha1.Backup) (status v1alpha1.BackupStatus, isRestored bool) {
	var noted backupResult
	err := json.Unmarshal([]byte(b.Annotations[v1alpha1.AnnotationRecord]), &noted)
	hasEnded := err == nil && (noted.Status.State == stateSucceeded || noted.Status.State == stateFailed)
	if hasEnded {
		return noted.Status, noted.Name == b.Name
	}
	return v1alpha1.BackupStatus{State: stateFailed, Message: restoredBackupMessage}, b.Labels[pods.LabelRestoredBy] != ""
}
