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
		if err := p.client.List(t.Context(), &all); err != nil || code != 0 {
			t.Fatalf("got %v, exit code %d: %s", err, code, errs)
		}
		got := ""
		if target := all.Items[0].Spec.Target; target != nil {
			got = target.URI
		}
		if got != want || strings.Contains(errs, "different stores") != (want == "") {
			t.Errorf("with a second schedule of %s: got the store %q and %q, want %q", second, got, errs, want)
		}
	}
}
