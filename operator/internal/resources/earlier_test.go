package resources

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
	"synod/operator/api/v1alpha1"
)

func TestNetworkThatIsCreatedAgainWaitsForAPerson(t *testing.T) {
	st := testkit.Must(backupstore.OpenDir(t.TempDir()))
	for _, name := range []string{"own-20270101-030000", "scheduled-live-0a0a0a0a", "new-one-20270101-030000"} {
		testkit.NoError(t, st.Put(t.Context(), name+"/manifest.json", strings.NewReader("{}"), 2))
	}
	o := newOperator(t, true, backupstore.Policy{Named: map[string]backupstore.Store{"offsite": st}})
	close(o.hold)
	for _, name := range []string{"disks", "older"} {
		o.create(&corev1.PersistentVolumeClaim{
			ObjectMeta: metav1.ObjectMeta{Name: name + "-0", Labels: map[string]string{v1alpha1.LabelNetwork: name, v1alpha1.LabelRetained: "true"}},
			Spec: corev1.PersistentVolumeClaimSpec{
				AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
				Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
			},
		})
	}
	offsite := v1alpha1.BackupTarget{URI: "store:offsite"}
	schedule := &v1alpha1.ScheduledBackup{
		ObjectMeta: metav1.ObjectMeta{Name: "nightly"},
		Spec:       v1alpha1.ScheduledBackupSpec{Schedule: "0 3 * * *", Suspend: true, BackupSpec: v1alpha1.BackupSpec{Network: "scheduled", Target: &offsite}},
	}
	o.create(schedule)
	o.await("the operator has seen the schedule", func() bool { return o.get(schedule, "nightly") && schedule.Status.Message != "" })

	for _, tt := range []struct {
		name, store string
		from        *v1alpha1.RestoreSource
		says        string
	}{
		{"disks", "", nil, "has left the disks disks-0"},
		{"older", "", &v1alpha1.RestoreSource{Target: &offsite, Share: "own-20270101-030000"}, "has left the disks older-0"},
		{"own", offsite.URI, nil, "such as own-20270101-030000"},
		{"scheduled", "", nil, "such as scheduled-live-0a0a0a0a"},
		{"unknown", "store:gone", nil, "the backup store cannot be read"},
		{"new", offsite.URI, nil, ""},
	} {
		n := bank()
		n.Name, n.Spec.RestoreFrom = tt.name, tt.from
		n.Spec.Backup = &v1alpha1.BackupPolicy{BackupTarget: v1alpha1.BackupTarget{URI: tt.store}}
		n.Annotations = map[string]string{v1alpha1.AnnotationIgnoreEarlier: "the UID of the deleted Network"}
		o.create(n)
		o.await(tt.name+" has a status", func() bool { return o.get(n, tt.name) && len(n.Status.Conditions) > 0 })
		ready := meta.FindStatusCondition(n.Status.Conditions, conditionReady)
		waits := ready.Reason == v1alpha1.ReasonEarlierData && !adopted(n)
		if waits != (tt.says != "") || !strings.Contains(ready.Message, tt.says) {
			t.Fatalf("%s: got %+v, want %q", tt.name, ready, tt.says)
		}
		if waits {
			_, uid, _ := strings.Cut(ready.Message, v1alpha1.AnnotationIgnoreEarlier+"=")
			o.patch(n, `{"metadata":{"annotations":{"`+v1alpha1.AnnotationIgnoreEarlier+`":"`+uid+`"}}}`)
		}
		o.await(tt.name+" starts", func() bool { return strings.HasSuffix(o.kinds(tt.name), " Succeeded") })
	}
}
