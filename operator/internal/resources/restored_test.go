package resources

import (
	"reflect"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
	"synod/operator/internal/pods"
)

// withoutStatus returns the metadata with which a backup tool creates a resource again.
func withoutStatus(saved client.Object) metav1.ObjectMeta {
	return metav1.ObjectMeta{Name: saved.GetName(), Labels: saved.GetLabels(), Annotations: saved.GetAnnotations(), Finalizers: saved.GetFinalizers()}
}

func TestRestoredOperationsDoNotRunAgain(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	n := bank()
	o.create(n)
	o.await("the creation", func() bool { return o.kinds("bank") == "create Succeeded" })
	made := &v1alpha1.Operation{ObjectMeta: metav1.ObjectMeta{Name: "by-hand"}, Spec: v1alpha1.OperationSpec{Network: "bank", Kind: model.KindRecover}}
	o.create(made)
	o.await("the recovery", func() bool { return o.kinds("bank") == "create Succeeded, recover Succeeded" })
	o.await("its records", func() bool {
		o.get(n, "bank")
		o.get(made, made.Name)
		return n.Annotations[v1alpha1.AnnotationOperation] == "" && made.Annotations[v1alpha1.AnnotationRecord] != ""
	})
	var saved v1alpha1.OperationList
	testkit.NoError(t, o.kubectl.List(t.Context(), &saved, client.InNamespace(o.namespace)))
	testkit.Elapse(time.Second, "the time of a resource's creation has whole seconds")

	o.namespace = apiserver.Namespace(t, o.kubectl)
	o.create(&v1alpha1.Network{ObjectMeta: withoutStatus(n), Spec: n.Spec})
	for i := range saved.Items {
		o.create(&v1alpha1.Operation{ObjectMeta: withoutStatus(&saved.Items[i]), Spec: saved.Items[i].Spec})
	}
	ofOldRelease := v1alpha1.Operation{ObjectMeta: metav1.ObjectMeta{Name: "old", Labels: map[string]string{pods.LabelRestoredBy: "r"}}, Spec: made.Spec}
	o.create(&ofOldRelease)
	o.await("the refusal of the operation without an annotation", func() bool {
		o.get(&ofOldRelease, "old")
		return ofOldRelease.Status.Message == restoredMessage
	})
	var states []string
	o.await("the end of both operations", func() bool {
		states = nil
		for _, op := range saved.Items {
			var now v1alpha1.Operation
			o.get(&now, op.Name)
			if (model.Operation{Status: now.Status.State}).Ended() {
				states = append(states, now.Status.State)
			}
		}
		return len(states) == 2
	})
	if got := strings.Join(states, " "); got != "Canceled Canceled" {
		t.Errorf("got %s, want both canceled", got)
	}
}

func TestRestoredBackupsStillNameTheirBackups(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	made := &v1alpha1.Backup{ObjectMeta: metav1.ObjectMeta{Name: "monday"}, Spec: v1alpha1.BackupSpec{Network: "bank", Target: &v1alpha1.BackupTarget{URI: "store:far"}}}
	o.create(bank(), made)
	isNoted := func() bool { return o.get(made, "monday") && made.Annotations[v1alpha1.AnnotationRecord] != "" }
	o.await("the note of the result", isNoted)
	o.patch(made, `{"metadata":{"annotations":null}}`) // as release 0.6.0 has left it
	o.await("the note on an earlier Backup", isNoted)

	o.namespace = apiserver.Namespace(t, o.kubectl)
	restored := &v1alpha1.Backup{ObjectMeta: withoutStatus(made), Spec: made.Spec}
	unnoted := &v1alpha1.Backup{ObjectMeta: metav1.ObjectMeta{Name: "old", Labels: map[string]string{pods.LabelRestoredBy: "r"}}, Spec: made.Spec}
	o.create(restored, unnoted)
	o.await("their status", func() bool {
		return o.get(restored, "monday") && o.get(unnoted, "old") && restored.Status.State != "" && unnoted.Status.State != ""
	})
	if made.Status.Share == "" || !reflect.DeepEqual(restored.Status, made.Status) || unnoted.Status.Message != restoredBackupMessage {
		t.Errorf("got %+v and %+v, want %+v and how to find the backup", restored.Status, unnoted.Status, made.Status)
	}
	var started v1alpha1.OperationList
	testkit.NoError(t, o.kubectl.List(t.Context(), &started, client.InNamespace(o.namespace)))
	if len(started.Items) > 0 {
		t.Errorf("got %d operations, want none", len(started.Items))
	}

	renamed := &v1alpha1.Backup{ObjectMeta: withoutStatus(made), Spec: made.Spec}
	renamed.Name = "tuesday"
	o.create(bank(), renamed)
	o.await("a backup of its own", func() bool { return o.get(renamed, "tuesday") && renamed.Status.State == stateSucceeded })
	if renamed.Status.Share == made.Status.Share {
		t.Error("a copy of the manifest with another name has got the earlier backup")
	}
}

func TestNetworkThatWaitsForAPersonIsNotActive(t *testing.T) {
	for reason, want := range map[string]string{model.ReasonDisksFound: stateWaiting, model.ReasonStatusLost: stateWaiting, "Serving": model.RunningActive} {
		got := summary(model.Status{RunningState: model.RunningActive, Conditions: []model.Condition{{Type: model.ConditionAvailable, Reason: reason}}})
		if got != want {
			t.Errorf("%s: got %s, want %s", reason, got, want)
		}
	}
}
