package resources

import (
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

func TestNetworkIsBackedUpUnaskedIfThereIsADefaultStore(t *testing.T) {
	policyOf := func(s *Store, o *v1alpha1.Network) model.BackupPolicy {
		return testkit.Must(s.network(t.Context(), o)).Desired.Backup
	}
	s, o := &Store{hasDefaultStore: true}, bank()
	if policyOf(s, o) != model.DefaultBackupPolicy() || policyOf(&Store{}, o) != (model.BackupPolicy{}) {
		t.Fatalf("got %+v with the store and %+v without", policyOf(s, o), policyOf(&Store{}, o))
	}
	// The management API changes the policy.
	d := testkit.Must(s.network(t.Context(), o)).Desired
	testkit.NoError(t, s.setDesiredWithDefault(o, d))
	if o.Spec.Backup != nil {
		t.Errorf("got %+v, want that the resource stays as its manifest is", o.Spec.Backup)
	}
	for _, want := range []model.BackupPolicy{{}, {Every: time.Hour}, {}, model.DefaultBackupPolicy()} {
		d.Backup = want
		testkit.NoError(t, s.setDesiredWithDefault(o, d))
		if policyOf(s, o) != want {
			t.Errorf("got %+v, want %+v", policyOf(s, o), want)
		}
	}
}
