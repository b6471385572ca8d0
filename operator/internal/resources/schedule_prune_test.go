package resources

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/operator/api/v1alpha1"
)

// deletions is a client that records which resources are deleted.
type deletions struct {
	client.Client
	names []string
}

// Get returns a Network that was created at networkSince.
func (d *deletions) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	o.SetCreationTimestamp(networkSince)
	return nil
}

var networkSince = metav1.Unix(1_800_000_000, 0)

func (d *deletions) Delete(_ context.Context, o client.Object, _ ...client.DeleteOption) error {
	d.names = append(d.names, o.GetName())
	return nil
}

func TestDamagedOrMissingBackupDisplacesNoGoodOne(t *testing.T) {
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	var made []v1alpha1.Backup
	for _, name := range []string{"gone", "damaged", "good", "old", "of-a-deleted-network"} {
		manifest := strings.NewReader(fmt.Sprintf(`{"format":1,"name":%q}`, name))
		err = errors.Join(err, st.Put(t.Context(), name+"/manifest.json", manifest, manifest.Size()))
		made = append(made, v1alpha1.Backup{ObjectMeta: metav1.ObjectMeta{Name: name, CreationTimestamp: networkSince}, Status: v1alpha1.BackupStatus{State: stateSucceeded, Share: name}})
	}
	if err := errors.Join(err, backup.Delete(t.Context(), st, "gone"), backup.RecordCheck(t.Context(), st, "damaged", backup.ErrDamaged)); err != nil {
		t.Fatal(err)
	}
	made[4].CreationTimestamp = metav1.Unix(networkSince.Unix()-1, 0)
	deleted := &deletions{}
	s := &schedules{Store: &Store{client: deleted, stores: backupstore.Policy{Named: map[string]backupstore.Store{"default": st}}}}
	err = s.prune(t.Context(), &v1alpha1.ScheduledBackup{Spec: v1alpha1.ScheduledBackupSpec{Keep: 1}}, made)
	if err != nil || !slices.Equal(deleted.names, []string{"old"}) {
		t.Errorf("got %v, %v, want only this network's oldest deleted", deleted.names, err)
	}
}
