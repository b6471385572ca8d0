package main

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"synod/operator/api/v1alpha1"
)

func TestBackupGoesToTheStoreOfTheSchedule(t *testing.T) {
	schedule := func(store, of string) *v1alpha1.ScheduledBackup {
		s := &v1alpha1.ScheduledBackup{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: store}}
		s.Spec.BackupSpec = v1alpha1.BackupSpec{Network: of, Target: &v1alpha1.BackupTarget{URI: "store:" + store}}
		return s
	}
	for second, want := range map[string]string{"shop": "store:near", "bank": ""} {
		p := newPlugin(t, network("bank"), schedule("near", "bank"), schedule("far", second))
		code, _, errs := p.run("backup", "bank", "--no-wait")
		var all v1alpha1.BackupList
		err := p.client.List(t.Context(), &all)
		if err != nil {
			t.Fatal(err)
		}
		switch {
		case want == "" && (code != exitFailed || len(all.Items) > 0 || !strings.Contains(errs, "different stores")):
			t.Errorf("with two stores: got exit code %d, %d backups and %q, want only a refusal", code, len(all.Items), errs)
		case want != "" && (code != 0 || all.Items[0].Spec.Target.URI != want):
			t.Errorf("got exit code %d, %v and %q, want the store %q", code, all.Items, errs, want)
		}
	}
}

func TestStatusOfARestoredNetworkNamesItsLastBackup(t *testing.T) {
	n := network("bank")
	n.CreationTimestamp = metav1.Now()
	backup := func(share string, created, completed time.Duration) *v1alpha1.Backup {
		return &v1alpha1.Backup{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: share, CreationTimestamp: metav1.NewTime(n.CreationTimestamp.Add(-created))},
			Spec:       v1alpha1.BackupSpec{Network: "bank"},
			Status:     v1alpha1.BackupStatus{Share: share, CompletedAt: new(metav1.NewTime(n.CreationTimestamp.Add(-completed)))},
		}
	}
	p := newPlugin(t, n, backup("last", time.Second, 2*time.Hour), backup("old", time.Second, 9*time.Hour), backup("of-a-deleted-network", 2*time.Minute, time.Minute))
	_, out, _ := p.run("status", "bank")
	if !strings.Contains(out, "last, 120m ago") {
		t.Errorf("got\n%swant the backup last", out)
	}
}
