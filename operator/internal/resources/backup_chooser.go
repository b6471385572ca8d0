package resources

import (
	"context"
	"encoding/json"
	"errors"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

// choice is in the annotation v1alpha1.AnnotationBackupChooser.
type choice struct {
	// URI is what was chosen. An address that somebody has set with kubectl since depends on nobody's role.
	URI string `json:"uri"`
	model.Chooser
}

// chooserOf returns the value of model.BackupPolicy.ChosenBy.
func chooserOf(o *v1alpha1.Network) *model.Chooser {
	var c choice
	err := json.Unmarshal([]byte(o.Annotations[v1alpha1.AnnotationBackupChooser]), &c)
	if err != nil || o.Spec.Backup == nil || o.Spec.Backup.URI != c.URI || len(c.Names) == 0 {
		return nil
	}
	return &c.Chooser
}

// setChooser records who has chosen the address in the spec. by may be nil.
func setChooser(o *v1alpha1.Network, by *model.Chooser) error {
	if by == nil || o.Spec.Backup == nil {
		annotate(&o.ObjectMeta, v1alpha1.AnnotationBackupChooser, "")
		return nil
	}
	text, err := json.Marshal(choice{o.Spec.Backup.URI, *by})
	if err != nil {
		return err
	}
	annotate(&o.ObjectMeta, v1alpha1.AnnotationBackupChooser, string(text))
	return nil
}

// EndOrphanedTargets gives each network the default store whose chooser has lost the right to its backups. The roles are in
// accounts, so no transaction can change both. The management API repeats the call, also after a conflict.
func (s *Store) EndOrphanedTargets(ctx context.Context, accounts *model.Store) error {
	all, err := s.list(ctx, "")
	for i := range all {
		if chooserOf(&all[i]) != nil {
			err = errors.Join(err, s.endOrphanedTarget(ctx, accounts, all[i].DeepCopy()))
		}
	}
	return err
}

// endOrphanedTarget does not use PutDesired, which would mark a waiting change by kubectl as handled.
func (s *Store) endOrphanedTarget(ctx context.Context, accounts *model.Store, o *v1alpha1.Network) error {
	n, err := toModel(o)
	if err != nil {
		return err
	}
	return accounts.EndOrphanedTarget(ctx, n, func() error {
		o.Spec.Backup.BackupTarget = v1alpha1.BackupTarget{}
		annotate(&o.ObjectMeta, v1alpha1.AnnotationBackupChooser, "")
		return explain("write network", s.client.Update(ctx, o, owner))
	})
}
