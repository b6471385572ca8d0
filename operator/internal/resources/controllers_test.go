package resources

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
	"synod/operator/internal/apiserver/account"
)

// operator is a store with its controllers, and something that ends operations instead of a reconciler.
type operator struct {
	*Store
	t         *testing.T
	kubectl   client.Client
	namespace string
	hold      chan struct{} // operations end only while it is closed
}

// newOperator starts an operator in a new namespace. release is whether there is a release.
func newOperator(t *testing.T, release bool, stores backupstore.Policy) *operator {
	t.Helper()
	config := apiserver.Start(t)
	m := newManager(t, account.Use(t, config, "operator", nil))
	s := newStore(t, m, time.Now)
	if err := s.AddControllers(m, stores); err != nil {
		t.Fatal(err)
	}
	o := &operator{Store: s, t: t, kubectl: newKubectl(t, config, m.GetScheme()), hold: make(chan struct{})}
	o.namespace = apiserver.Namespace(t, o.kubectl)
	if release {
		o.release("r1", true)
	}
	t.Cleanup(func() {
		if err := o.kubectl.DeleteAllOf(context.Background(), &v1alpha1.Release{}); err != nil {
			t.Error(err)
		}
	})
	run(t, m)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		select {
		case <-o.hold:
		case <-ctx.Done():
		}
		if err := apiserver.Reconcile(ctx, s); err != nil {
			t.Error(err)
		}
	}()
	t.Cleanup(func() { cancel(); <-ended })
	return o
}

// newKubectl returns a client with all rights.
func newKubectl(t *testing.T, config *rest.Config, scheme *runtime.Scheme) client.Client {
	t.Helper()
	c, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (o *operator) release(name string, current bool) {
	o.t.Helper()
	o.create(&v1alpha1.Release{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.ReleaseSpec{Image: name, HostData: strings.Repeat("a1", 32), Current: current}})
}

func (o *operator) create(all ...client.Object) {
	o.t.Helper()
	for _, one := range all {
		if _, ok := one.(*v1alpha1.Release); !ok {
			one.SetNamespace(o.namespace)
		}
		if err := o.kubectl.Create(o.t.Context(), one); err != nil {
			o.t.Fatal(err)
		}
	}
}

// patch changes a resource as kubectl patch does.
func (o *operator) patch(into client.Object, patch string) {
	o.t.Helper()
	if err := o.kubectl.Patch(o.t.Context(), into, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		o.t.Fatal(err)
	}
}

// await waits until a condition holds. what describes it.
func (o *operator) await(what string, holds func() bool) {
	o.t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for timeout := time.After(2 * time.Minute); !holds(); {
		select {
		case <-tick.C:
		case <-timeout:
			o.t.Fatalf("not within two minutes: %s\n%s", what, o.dump())
		}
	}
}

func (o *operator) dump() string {
	var b strings.Builder
	var networks v1alpha1.NetworkList
	var operations v1alpha1.OperationList
	if err := errors.Join(o.kubectl.List(o.t.Context(), &networks), o.kubectl.List(o.t.Context(), &operations)); err != nil {
		return err.Error()
	}
	for _, n := range networks.Items {
		fmt.Fprintf(&b, "network %s: %v, finalizers %v, deleted %v, state %s, conditions %v\n", n.Name, n.Annotations, n.Finalizers, n.DeletionTimestamp, n.Status.State, n.Status.Conditions)
	}
	for _, op := range operations.Items {
		fmt.Fprintf(&b, "operation %s: %s on %s: %s %s\n", op.Name, op.Spec.Kind, op.Spec.Network, op.Status.State, op.Status.Message)
	}
	return b.String()
}

// kinds returns the kinds of all operations of the network, oldest first, with their states.
func (o *operator) kinds(name string) string {
	o.t.Helper()
	all, err := o.Operations(o.t.Context(), o.id(name), -1)
	if err != nil {
		o.t.Fatal(err)
	}
	var kinds []string
	for _, op := range all {
		kinds = append([]string{op.Kind + " " + op.Status}, kinds...)
	}
	return strings.Join(kinds, ", ")
}

func (o *operator) id(name string) model.NetworkID {
	return model.NetworkID{Subscription: model.DefaultSubscription, Group: o.namespace, Name: name}
}

func (o *operator) get(into client.Object, name string) bool {
	o.t.Helper()
	err := o.kubectl.Get(o.t.Context(), types.NamespacedName{Namespace: o.namespace, Name: name}, into)
	if err != nil && !apierrors.IsNotFound(err) {
		o.t.Fatal(err)
	}
	return err == nil
}

func bank() *v1alpha1.Network {
	return &v1alpha1.Network{ObjectMeta: metav1.ObjectMeta{Name: "bank"}, Spec: v1alpha1.NetworkSpec{Nodes: 3, AllowOperatorShare: true}}
}

// TestKubectlAloneChangesANetwork changes a network with kubectl alone.
func TestKubectlAloneChangesANetwork(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	o.release("r2", false)
	n := bank()
	o.create(n)
	ready := func() bool {
		o.get(n, "bank")
		return meta.IsStatusConditionTrue(n.Status.Conditions, "Ready") && n.Status.ObservedGeneration == n.Generation && n.Annotations[v1alpha1.AnnotationOperation] == ""
	}
	o.await("the network is ready", ready)
	want := "create Succeeded"
	for _, step := range []struct{ patch, operation string }{
		{`{"spec":{"nodes":5}}`, "update Succeeded"},
		{`{"spec":{"running":false}}`, "update Succeeded"},
		{`{"spec":{"release":"r2"}}`, "upgrade Succeeded"},
		{`{"spec":{"certificateDays":30,"release":"r1"}}`, "update Succeeded"},
		{`{"spec":{"zones":[]}}`, ""},
		{`{"spec":{"backup":{"every":"24h"},"upgradeStrategy":"Unsupervised"}}`, ""},
		{`{"metadata":{"annotations":{"managed.synod/handled":null}}}`, "update Succeeded"},
	} {
		o.patch(n, step.patch)
		if step.operation != "" {
			want += ", " + step.operation
			o.await(step.patch, func() bool { return o.kinds("bank") == want })
			o.await(step.patch+" is done", func() bool { o.get(n, "bank"); return n.Annotations[v1alpha1.AnnotationOperation] == "" })
		}
	}
	all, err := o.Operations(t.Context(), o.id("bank"), -1)
	if err != nil {
		t.Fatal(err)
	}
	var in model.UpdateInput
	if err := json.Unmarshal(all[len(all)-2].Input, &in); err != nil || in.Before == nil || in.Before.NodeCount != 3 {
		t.Errorf("an update has no state to return to: %s, %v", all[len(all)-2].Input, err)
	}

	if err := o.kubectl.Delete(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	o.await("the network is gone", func() bool { return !o.get(n, "bank") })
	o.await("the delete has ended", func() bool { return o.kinds("bank") == want+", delete Succeeded" })
	deleted := testkit.Must(o.LastRecords(t.Context()))
	if len(deleted) != 1 || deleted[0].ID.Name != "bank" || deleted[0].Status.ServiceCertificate == "" {
		t.Errorf("got %+v, want the last status of the deleted network", deleted)
	}
	var events eventsv1.EventList
	o.await("events", func() bool {
		if err := o.kubectl.List(t.Context(), &events, client.InNamespace(o.namespace)); err != nil {
			t.Fatal(err)
		}
		return len(events.Items) > 0 && strings.HasPrefix(events.Items[0].Reason, "Operation")
	})
}

func TestTheOperatorGetsTheOnlyShareOnlyByChoice(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	n := bank()
	n.Spec.AllowOperatorShare = false
	o.create(n)
	o.await("the refusal", func() bool {
		o.get(n, "bank")
		c := meta.FindStatusCondition(n.Status.Conditions, "Ready")
		return c != nil && strings.Contains(c.Message, "spec.allowOperatorShare")
	})
	if got := o.kinds("bank"); got != "" {
		t.Fatalf("got the operations %q, want none", got)
	}
	o.patch(n, `{"spec":{"allowOperatorShare":true}}`)
	o.await("the creation", func() bool { return o.kinds("bank") == "create Succeeded" })

	// A network of an earlier release lacks the field.
	o.patch(n, `{"spec":{"allowOperatorShare":null,"nodes":5}}`)
	o.await("the update", func() bool { return o.kinds("bank") == "create Succeeded, update Succeeded" })
}

// TestFailureShowsUntilASuccess is told in the network, where people look, until an operation succeeds.
func TestFailureShowsUntilASuccess(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	n := bank()
	n.Name = "broken"
	o.create(n)
	says := func() string {
		o.get(n, "broken")
		if c := meta.FindStatusCondition(n.Status.Conditions, "Ready"); c != nil && c.Status == metav1.ConditionFalse {
			return c.Message
		}
		return ""
	}
	const want = "create failed: Node 0 has ended."
	o.await("the cause", func() bool { return says() == want && n.Annotations[v1alpha1.AnnotationOperation] == "" })
	now, err := o.Network(t.Context(), o.id("broken"))
	if err != nil {
		t.Fatal(err)
	}
	now.Status.Conditions = append(now.Status.Conditions, model.Condition{Type: model.ConditionDegraded, Status: "True", Reason: "Few", Since: time.Now()})
	if err := o.PutStatus(t.Context(), now.ID, now.Status); err != nil {
		t.Fatal(err)
	}
	if got := says(); got != want || len(n.Status.Conditions) != 3 {
		t.Errorf("after another status: %q, %+v", got, n.Status.Conditions)
	}
}

// TestNetworkGoesWithItsNamespace deletes a network with its namespace, in which nothing new can be made then.
func TestNetworkGoesWithItsNamespace(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	n := bank()
	o.create(n)
	o.await("the network is ready", func() bool {
		o.get(n, "bank")
		return meta.IsStatusConditionTrue(n.Status.Conditions, "Ready") && n.Annotations[v1alpha1.AnnotationOperation] == ""
	})
	if err := o.kubectl.Delete(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: o.namespace}}); err != nil {
		t.Fatal(err)
	}
	if err := o.kubectl.Delete(t.Context(), n); err != nil { // as Kubernetes does for all of a namespace
		t.Fatal(err)
	}
	o.await("the network is gone", func() bool { return !o.get(n, "bank") })
}

// TestProtectionDelaysDeletion is deleted only after its protection ends.
func TestProtectionDelaysDeletion(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	n := bank()
	n.Spec.DeleteProtection = true
	o.create(n)
	o.await("created", func() bool { return o.kinds("bank") == "create Succeeded" })
	o.create(&v1alpha1.Operation{ObjectMeta: metav1.ObjectMeta{Name: "away"}, Spec: v1alpha1.OperationSpec{Network: "bank", Kind: model.KindDelete}})
	op := new(v1alpha1.Operation)
	o.await("a refusal", func() bool { return o.get(op, "away") && op.Status.State == model.OperationFailed })
	if !strings.Contains(op.Status.Message, "spec.deleteProtection") {
		t.Error(op.Status.Message)
	}
	if err := o.kubectl.Delete(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	// A later change is carried out: the network still runs.
	o.patch(n, `{"spec":{"nodes":5}}`)
	o.await("updated", func() bool { return strings.HasSuffix(o.kinds("bank"), "update Succeeded") })
	o.get(n, "bank")
	if c := meta.FindStatusCondition(n.Status.Conditions, "DeletionBlocked"); c == nil || c.Status != metav1.ConditionTrue {
		t.Errorf("got %+v, want the condition DeletionBlocked", n.Status.Conditions)
	}
	if n.Annotations[v1alpha1.AnnotationBlocked] == "" {
		t.Error("the blocked deletion is not recorded, so deletionPolicy could still remove the disks")
	}
	o.patch(n, `{"spec":{"deleteProtection":false}}`)
	o.await("the network is gone", func() bool { return !o.get(n, "bank") })
}

// TestOperationsFromKubectlRun creates operations with kubectl.
func TestOperationsFromKubectlRun(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	people := func(name, kind, input string) *v1alpha1.Operation {
		op := &v1alpha1.Operation{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.OperationSpec{Network: "bank", Kind: kind}}
		if input != "" {
			op.Spec.Input = &runtime.RawExtension{Raw: []byte(input)}
		}
		o.create(op)
		return op
	}
	state := func(op *v1alpha1.Operation, state, message string) {
		t.Helper()
		o.await(op.Name+" "+state+" "+message, func() bool {
			o.get(op, op.Name)
			return op.Status.State == state && strings.Contains(op.Status.Message, message)
		})
	}
	early := people("early", model.KindRenew, "")
	state(early, "Pending", "waits for the network bank")
	o.create(bank())
	state(early, "Pending", "waits for the end of the operation")
	canceled := people("canceled", model.KindRenew, "")
	o.patch(canceled, `{"spec":{"cancel":true}}`)
	state(canceled, model.OperationCanceled, "")
	close(o.hold)
	state(early, model.OperationSucceeded, "")
	for _, test := range []struct{ name, kind, input, state, message string }{
		{"replace", model.KindReplace, `{"ordinal":1}`, model.OperationSucceeded, ""},
		{"upgrade", model.KindUpgrade, `{"release":"none"}`, model.OperationFailed, "does not exist"},
		{"unnamed", model.KindUpgrade, ``, model.OperationFailed, "spec.input.release"},
		{"restore", model.KindRestore, `{"share":"bank-1"}`, model.OperationFailed, "spec.input.inPlace"},
		{"in-place", model.KindRestore, `{"share":"bank-1","target":"store:offsite","inPlace":true}`, model.OperationSucceeded, ""},
		{"create", model.KindCreate, ``, model.OperationFailed, "already exists"},
		{"broken", model.KindBackup, `{"uri":7}`, model.OperationFailed, "input of the operation"},
		{"recover", model.KindRecover, ``, model.OperationSucceeded, ""},
	} {
		state(people(test.name, test.kind, test.input), test.state, test.message)
	}
	if kinds := o.kinds("bank"); !strings.Contains(kinds, "backup Failed") {
		t.Errorf("the operation with wrong input is not listed: %s", kinds)
	}
	if n, err := o.Network(t.Context(), o.id("bank")); err != nil || n.Desired.RestoreFrom == nil || n.Desired.RestoreFrom.Share != "bank-1" {
		t.Errorf("got %+v, %v, want a restore from bank-1", n.Desired.RestoreFrom, err)
	}
	state(people("delete", model.KindDelete, ""), model.OperationSucceeded, "")
	o.await("the network is gone", func() bool { return !o.get(bank(), "bank") })
}

// TestNetworkWaitsForReleaseAndBackup cannot start before there are a release and its backup.
func TestNetworkWaitsForReleaseAndBackup(t *testing.T) {
	o := newOperator(t, false, backupstore.Policy{})
	close(o.hold)
	n := bank()
	o.create(n)
	why := func(reason string) func() bool {
		return func() bool {
			o.get(n, n.Name)
			c := meta.FindStatusCondition(n.Status.Conditions, "Ready")
			return c != nil && c.Reason == reason
		}
	}
	o.await("no release", why("NoRelease"))
	if len(n.Finalizers) > 0 {
		t.Error("a network without nodes cannot be deleted")
	}
	o.release("r1", true)
	o.await("created", func() bool { return o.kinds("bank") == "create Succeeded" })

	n = &v1alpha1.Network{ObjectMeta: metav1.ObjectMeta{Name: "copy"}, Spec: v1alpha1.NetworkSpec{Nodes: 1, RestoreFrom: &v1alpha1.RestoreSource{Backup: "monday"}}}
	o.create(n)
	o.await("no backup", why("NoBackup"))
	o.create(&v1alpha1.Backup{ObjectMeta: metav1.ObjectMeta{Name: "monday"}, Spec: v1alpha1.BackupSpec{Network: "bank", Target: &v1alpha1.BackupTarget{
		URI: "s3://bucket/a?endpoint=minio", Credentials: &corev1.LocalObjectReference{Name: "keys"},
	}}})
	o.await("restored", func() bool { return o.kinds("copy") == "restore Succeeded" })
	got, err := o.Network(t.Context(), o.id("copy"))
	if err != nil {
		t.Fatal(err)
	}
	if from := got.Desired.RestoreFrom; from == nil || !strings.HasPrefix(from.Share, "bank-") || from.Target != "s3://bucket/a?credentials="+o.namespace+"%2Fkeys&endpoint=minio" {
		t.Errorf("got %+v, want the backup's share and target", from)
	}

	n = &v1alpha1.Network{ObjectMeta: metav1.ObjectMeta{Name: "again"}, Spec: v1alpha1.NetworkSpec{Nodes: 1, RestoreFrom: &v1alpha1.RestoreSource{Retained: "old"}}}
	o.create(n)
	o.await("no disk", why("NoBackup"))
	o.create(&corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Name: "old-3", Labels: map[string]string{v1alpha1.LabelNetwork: "old", v1alpha1.LabelRetained: "true"}},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	})
	o.await("recovered", func() bool { return o.kinds("again") == "restore Succeeded" })
	if got, err := o.Network(t.Context(), o.id("again")); err != nil || got.Desired.RestoreFrom == nil || got.Desired.RestoreFrom.Retained != "old" {
		t.Errorf("got %+v, %v, want a restore from the retained disks of old", got.Desired.RestoreFrom, err)
	}
	if _, why, err := o.retained(t.Context(), o.namespace, "old", model.LedgerPublic); err != nil || !strings.Contains(why, "but this is a public ledger") {
		t.Errorf("disks of another kind: %q, %v", why, err)
	}

	// While a network is being deleted, only some of its disks may be retained.
	const hold = "example.com/hold"
	old := &v1alpha1.Network{ObjectMeta: metav1.ObjectMeta{Name: "old", Finalizers: []string{hold}}, Spec: v1alpha1.NetworkSpec{Nodes: 1, AllowOperatorShare: true}}
	o.create(old)
	if err := o.kubectl.Delete(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	o.await("being deleted", func() bool {
		seen := new(v1alpha1.Network)
		return o.client.Get(t.Context(), client.ObjectKeyFromObject(old), seen) == nil && !seen.DeletionTimestamp.IsZero()
	})
	if _, why, err := o.retained(t.Context(), o.namespace, "old", ""); err != nil || !strings.Contains(why, "still being deleted") {
		t.Errorf("disks of a network that is being deleted: %q, %v", why, err)
	}
	o.patch(old, `{"metadata":{"finalizers":null}}`)
}

func TestScheduleBeginsWhenTheServiceIsOpen(t *testing.T) {
	dir, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	o := newOperator(t, true, backupstore.Policy{Named: map[string]backupstore.Store{"default": dir}})
	close(o.hold)
	plan := &v1alpha1.ScheduledBackup{ObjectMeta: metav1.ObjectMeta{Name: "rare"}, Spec: v1alpha1.ScheduledBackupSpec{
		BackupSpec: v1alpha1.BackupSpec{Network: "bank"}, Schedule: "0 3 29 2 *",
	}}
	o.create(bank(), plan)
	o.await("planned", func() bool {
		return o.kinds("bank") == "create Succeeded" && o.get(plan, "rare") && plan.Status.NextTime != nil
	})
	if plan.Status.LastTime != nil {
		t.Fatal("got a backup before the service was open")
	}
	o.await("only this network has a schedule", func() bool { return o.HasSchedule(o.id("bank")) && !o.HasSchedule(o.id("shop")) })
	n, _, err := o.NetworkAndOperation(t.Context(), o.id("bank"))
	if err != nil {
		t.Fatal(err)
	}
	n.Status.ServiceStatus = "Open"
	if err := o.PutStatus(t.Context(), n.ID, n.Status); err != nil {
		t.Fatal(err)
	}
	o.await("the first backup", func() bool { return o.kinds("bank") == "create Succeeded, backup Succeeded" })
	o.patch(plan, `{"spec":{"suspend":true}}`)
	o.await("a suspended schedule does not count", func() bool { return !o.HasSchedule(o.id("bank")) })
}

// TestBackupsRunOnceAndOnSchedule makes one backup, and those of a schedule.
func TestBackupsRunOnceAndOnSchedule(t *testing.T) {
	dir, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	o := newOperator(t, true, backupstore.Policy{Named: map[string]backupstore.Store{"default": dir}})
	close(o.hold)
	n := bank()
	o.create(n, &v1alpha1.Backup{ObjectMeta: metav1.ObjectMeta{Name: "monday"}, Spec: v1alpha1.BackupSpec{Network: "bank"}})
	b := new(v1alpha1.Backup)
	o.await("backup", func() bool { return o.get(b, "monday") && b.Status.State == "Succeeded" })
	if b.Status.Share == "" || b.Status.Bytes != 100 || b.Status.Seqno != 7 || b.Status.CompletedAt == nil || b.Status.Target == nil {
		t.Errorf("got %+v, want a completed backup of 100 bytes up to 7", b.Status)
	}
	if kinds := o.kinds("bank"); kinds != "create Succeeded, backup Succeeded" {
		t.Error(kinds)
	}

	plan := &v1alpha1.ScheduledBackup{ObjectMeta: metav1.ObjectMeta{Name: "often"}, Spec: v1alpha1.ScheduledBackupSpec{
		BackupSpec: v1alpha1.BackupSpec{Network: "bank"}, Schedule: "* * * * *", Keep: 1,
	}}
	o.create(plan)
	o.await("planned", func() bool { return o.get(plan, "often") && plan.Status.NextTime != nil })
	made := func() []v1alpha1.Backup {
		var all v1alpha1.BackupList
		if err := o.kubectl.List(t.Context(), &all, client.InNamespace(o.namespace), client.MatchingLabels{v1alpha1.LabelSchedule: "often"}); err != nil {
			t.Fatal(err)
		}
		return all.Items
	}
	// Each round is as if no operator had run for some days: only the last backup is made.
	seen := map[string]bool{}
	for round := range 3 {
		plan.Status.LastTime = ptr.To(metav1.NewTime(time.Now().Add(-72 * time.Hour)))
		if err := o.kubectl.Status().Update(t.Context(), plan); err != nil {
			t.Fatal(err)
		}
		o.patch(plan, fmt.Sprintf(`{"spec":{"schedule":"%d * * * *"}}`, time.Now().UTC().Add(-time.Duration(round+1)*2*time.Minute).Minute()))
		o.await("a backup of the schedule", func() bool {
			for _, b := range made() {
				if !seen[b.Name] && b.Status.State == "Succeeded" {
					seen[b.Name] = true
					return true
				}
			}
			return false
		})
		o.get(plan, "often")
	}
	if len(seen) != 3 {
		t.Errorf("backups %v", seen)
	}
	o.patch(plan, `{"spec":{"schedule":"0 3 1 1 *"}}`)
	o.await("the removal of old backups", func() bool { return len(made()) == 1 })
	for _, wrong := range []string{"daily at noon", "@every 1s", "TZ=UTC"} {
		o.patch(plan, `{"spec":{"schedule":"`+wrong+`"}}`)
		o.await("a refusal of "+wrong, func() bool { return o.get(plan, "often") && strings.Contains(plan.Status.Message, "invalid schedule") })
		o.patch(plan, `{"spec":{"schedule":"@yearly"}}`)
		o.await("the correction", func() bool { return o.get(plan, "often") && plan.Status.NextTime != nil })
		if plan.Status.Message != "" {
			t.Fatalf("after the correction: %s", plan.Status.Message)
		}
	}
	o.patch(plan, `{"spec":{"schedule":"0 3 * * *","suspend":true}}`)
	o.await("suspended", func() bool {
		return o.get(plan, "often") && plan.Status.Message == "suspended" && plan.Status.NextTime == nil
	})
}

func TestBackupsRunWhileAnOperationWaitsForMembers(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	n := bank()
	o.create(n)
	running := func(count int) (all []model.Operation) {
		t.Helper()
		o.await(fmt.Sprint(count, " operations and claims"), func() bool {
			var err error
			all, err = o.RunningOperationsOf(t.Context(), o.id("bank"))
			return err == nil && len(all) == count && o.get(n, "bank") && len(readClaims(n)) == count
		})
		return all
	}
	update := func(op model.Operation, status, step string) {
		t.Helper()
		op.Status, op.Steps = status, []model.OperationStep{{Name: step}}
		testkit.NoError(t, o.UpdateOperation(t.Context(), op))
	}
	waiting := running(1)[0]
	testkit.NoError(t, o.PutStatus(t.Context(), o.id("bank"), model.Status{ServiceCertificate: "a certificate"}))
	o.create(&v1alpha1.Backup{ObjectMeta: metav1.ObjectMeta{Name: "monday"}, Spec: v1alpha1.BackupSpec{Network: "bank"}})
	b := new(v1alpha1.Backup)
	o.await("the backup waits", func() bool { return o.get(b, "monday") && strings.Contains(b.Status.Message, "waits for the end") })
	update(waiting, model.OperationRunning, model.StepWaitForMembers)
	update(running(2)[1], model.OperationSucceeded, "VerifyBackup")
	running(1)
	o.create(&v1alpha1.Backup{ObjectMeta: metav1.ObjectMeta{Name: "tuesday"}, Spec: v1alpha1.BackupSpec{Network: "bank"}})
	update(running(2)[0], model.OperationSucceeded, "OpenService")
	update(running(1)[0], model.OperationSucceeded, "VerifyBackup")
	running(0)
	got := o.kinds("bank")
	if got != "create Succeeded, backup Succeeded, backup Succeeded" {
		t.Errorf("got %s, want three operations that have succeeded", got)
	}
}

// TestHalfDoneWritesAreCompleted completes what a process has left that ended between two writes.
func TestHalfDoneWritesAreCompleted(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	n := bank()
	o.create(n)
	current := func() string {
		o.get(n, "bank")
		c, _ := readClaim(n)
		return c.ID
	}
	o.await("a create", func() bool { return current() != "" && o.kinds("bank") == "create Accepted" })
	first := current()
	// It had not made the resource of the operation.
	if err := o.kubectl.Delete(t.Context(), &v1alpha1.Operation{ObjectMeta: metav1.ObjectMeta{Namespace: o.namespace, Name: first}}); err != nil {
		t.Fatal(err)
	}
	o.patch(n, `{"metadata":{"annotations":{"touched":"1"}}}`)
	o.await("the resource of the operation", func() bool { return o.get(new(v1alpha1.Operation), first) })
	// It had not ended the operation that a recovery replaced.
	recovery := model.Operation{Kind: model.KindRecover, Network: o.id("bank")}
	recovery.Begin(time.Now())
	o.get(n, "bank")
	if err := setClaim(n, &recovery, ""); err != nil {
		t.Fatal(err)
	}
	if err := o.kubectl.Update(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	o.await("the end of the first operation", func() bool { return o.kinds("bank") == "create Canceled, recover Accepted" })
	// Somebody has replaced the resource with a file.
	o.patch(n, `{"metadata":{"annotations":null}}`)
	o.await("the running operation", func() bool { return current() == recovery.ID })
	close(o.hold)
	o.await("the end", func() bool {
		return strings.HasPrefix(o.kinds("bank"), "create Canceled, recover Succeeded") && current() == ""
	})
}

// TestCopyGetsNoForeignSecret has the annotations of a network in another namespace, as kubectl get prints them. Its
// operation gets no Secret of that namespace.
func TestCopyGetsNoForeignSecret(t *testing.T) {
	m := newManager(t, apiserver.Start(t))
	s := newStore(t, m, time.Now)
	run(t, m)
	n := bank()
	n.Namespace = apiserver.Namespace(t, s.direct)
	copied := model.Operation{Kind: model.KindBackup, Input: []byte(`{"uri":"s3://bucket?credentials=other%2Fkeys"}`)}
	copied.Begin(time.Now())
	check := func(when string) {
		t.Helper()
		if err := setClaim(n, &copied, ""); err != nil {
			t.Fatal(err)
		}
		op, err := s.running(t.Context(), n)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(op.Input), n.Namespace+"%2Fkeys") {
			t.Errorf("%s: got %s, want the Secret of the network's namespace", when, op.Input)
		}
	}
	check("without a resource")
	bare := copied
	bare.Input, bare.Network = nil, identify(&n.ObjectMeta, n.Name)
	if err := s.makeOperation(t.Context(), n.Namespace, bare); err != nil {
		t.Fatal(err)
	}
	copied.Kind = model.KindRenew
	check("with a resource of another kind, without input")
}

// TestFailedRestoreIsRetried is tried again after a change of the spec: as a restore, which fetches the backup.
func TestFailedRestoreIsRetried(t *testing.T) {
	o := newOperator(t, true, backupstore.Policy{})
	close(o.hold)
	n := bank()
	n.Name, n.Spec.RestoreFrom = "broken", &v1alpha1.RestoreSource{Share: "bank-1"}
	o.create(n)
	o.await("a failure", func() bool { return o.kinds("broken") == "restore Failed" })
	o.patch(n, `{"spec":{"restoreFrom":{"acceptErased":true}}}`)
	o.await("another attempt", func() bool { return strings.Count(o.kinds("broken"), "Failed") == 2 })
	if kinds := o.kinds("broken"); kinds != "restore Failed, restore Failed" {
		t.Fatal(kinds)
	}
	for i, op := range testkit.Must(o.Operations(t.Context(), o.id("broken"), -1)) { // the newest first
		if strings.Contains(string(op.Input), `"acceptErased":true`) != (i == 0) {
			t.Errorf("got the input %s, want the choice only in the second attempt", op.Input)
		}
	}
}

// TestKeysLoseTheirLineEnds are what kubectl create secret --from-file stores.
func TestKeysLoseTheirLineEnds(t *testing.T) {
	o := newOperator(t, false, backupstore.Policy{})
	o.create(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "keys"}, StringData: map[string]string{KeyAccess: "a\n", KeySecret: "b\r\n", KeySessionToken: "c\n"}})
	keys, err := o.Keys(o.namespace + "/keys")
	if keys.Access != "a" || keys.Secret != "b" || keys.SessionToken != "c" || err != nil {
		t.Errorf("got %q, %q, %q, %v, want a, b and c without line ends", keys.Access, keys.Secret, keys.SessionToken, err)
	}
}
