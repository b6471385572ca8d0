package main

import (
	"strings"
	"testing"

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
