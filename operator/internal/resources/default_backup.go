package resources

import (
	"context"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// The default policy is not written to a Network. So the resource stays as its manifest is, and existing networks get
// their backups as soon as the operator gets a store.

// DefaultBackup returns the policy of a network without spec.backup.
func (s *Store) DefaultBackup() model.BackupPolicy {
	if !s.hasDefaultStore {
		return model.BackupPolicy{}
	}
	return model.DefaultBackupPolicy()
}

// setDesiredWithDefault is setDesired for a state that has the default policy in place of a missing spec.backup.
func (s *Store) setDesiredWithDefault(o *v1alpha1.Network, d model.Desired) error {
	keepsDefault := o.Spec.Backup == nil && d.Backup == s.DefaultBackup()
	if keepsDefault {
		d.Backup = model.BackupPolicy{}
	}
	err := setDesired(o, d)
	if o.Spec.Backup == nil && !keepsDefault {
		o.Spec.Backup = &v1alpha1.BackupPolicy{} // backups are turned off
	}
	return err
}

// HasSchedule is provision.Options.HasSchedule.
func (s *Store) HasSchedule(id model.NetworkID) bool {
	key := keyOf(id)
	var all v1alpha1.ScheduledBackupList
	err := s.client.List(context.Background(), &all, client.InNamespace(key.Namespace), client.UnsafeDisableDeepCopy) // the cache responds at once
	return err == nil && slices.ContainsFunc(all.Items, func(b v1alpha1.ScheduledBackup) bool {
		return b.Spec.Network == key.Name && b.Status.NextTime != nil // a suspended or invalid one has no next time
	})
}
