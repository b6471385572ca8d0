package pods

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/volumes"
)

const (
	stays = corev1.PersistentVolumeReclaimRetain
	goes  = corev1.PersistentVolumeReclaimDelete
)

// bind gives a claim a volume with its name, as a storage class with a reclaim policy does.
func (b *bench) bind(name string, policy corev1.PersistentVolumeReclaimPolicy) {
	b.t.Helper()
	b.editClaim(name, func(c *corev1.PersistentVolumeClaim) {
		c.UID = types.UID(name)
		c.Spec.VolumeName = name
	})
	testkit.NoError(b.t, b.Create(b.t.Context(), &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       corev1.PersistentVolumeSpec{PersistentVolumeReclaimPolicy: policy, ClaimRef: &corev1.ObjectReference{Namespace: "money", Name: name, UID: types.UID(name)}},
		Status:     corev1.PersistentVolumeStatus{Phase: corev1.VolumeBound},
	}))
}

func (b *bench) editClaim(name string, change func(*corev1.PersistentVolumeClaim)) {
	b.t.Helper()
	c := &corev1.PersistentVolumeClaim{}
	testkit.NoError(b.t, b.Client.Get(b.t.Context(), inMoney(name), c))
	change(c)
	testkit.NoError(b.t, b.Update(b.t.Context(), c))
}

func (b *bench) volume(name string) *corev1.PersistentVolume {
	b.t.Helper()
	v := &corev1.PersistentVolume{}
	testkit.NoError(b.t, b.Client.Get(b.t.Context(), client.ObjectKey{Name: name}, v))
	return v
}

// wantPolicy runs the controller for a claim, and checks the volume with its name.
func (b *bench) wantPolicy(name string, want corev1.PersistentVolumeReclaimPolicy) {
	b.t.Helper()
	testkit.NoError(b.t, b.reconcileClaim(b.t.Context(), inMoney(name)))
	got := b.volume(name).Spec.PersistentVolumeReclaimPolicy
	if got != want {
		b.t.Errorf("%s: got the reclaim policy %s, want %s", name, got, want)
	}
}

var releasedAt = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

// release deletes a claim, as the deletion of its namespace does.
func (b *bench) release(name string) {
	b.t.Helper()
	testkit.NoError(b.t, b.remove(b.t.Context(), &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "money", Name: name}}))
	v := b.volume(name)
	v.Status.Phase = corev1.VolumeReleased
	v.Status.LastPhaseTransitionTime = new(metav1.NewTime(releasedAt))
	testkit.NoError(b.t, b.Status().Update(b.t.Context(), v))
}

func (b *bench) wantOtherCopies(want bool) {
	b.t.Helper()
	got := testkit.Must(b.HasOtherCopies(b.t.Context(), "money/bank"))
	if got != want {
		b.t.Errorf("got other copies: %t, want %t", got, want)
	}
}

func TestVolumesFollowTheDeletionPolicy(t *testing.T) {
	b := newBench(t, retainedDisk("bank-0", "of an earlier network"))
	b.editClaim("bank-0", func(c *corev1.PersistentVolumeClaim) { c.Labels[v1alpha1.LabelOrdinal] = "0" })
	b.start(spec(driver.KindJoin))
	b.start(spec(driver.KindJoin))
	b.bind("bank-0", goes)
	b.bind("bank-1", goes)
	b.bind("bank-2", stays)
	for _, step := range []struct {
		policy    string
		protected bool
		want      corev1.PersistentVolumeReclaimPolicy
	}{{"Retain", false, stays}, {"DeleteNow", false, goes}, {"DeleteNow", true, stays}, {"DeleteNow", false, goes}, {"Delete", false, stays}} {
		b.editSpec(func(s *v1alpha1.NetworkSpec) { s.DeletionPolicy, s.DeleteProtection = step.policy, step.protected })
		b.wantPolicy("bank-0", stays)
		b.wantPolicy("bank-1", step.want)
		b.wantPolicy("bank-2", stays) // an administrator has chosen that
	}
}

func TestVolumeOfADeletedNetworkIsACopy(t *testing.T) {
	b := newBench(t, retainedDisk("bank-0", "of an earlier network"))
	b.editClaim("bank-0", func(c *corev1.PersistentVolumeClaim) { c.Labels[v1alpha1.LabelOrdinal] = "0" })
	b.bind("bank-0", goes)
	b.wantPolicy("bank-0", stays)
	testkit.NoError(t, b.Delete(t.Context(), testkit.Must(b.resource(t.Context(), key{"money", "bank"}))))
	b.wantOtherCopies(true)
	testkit.NoError(t, b.Delete(t.Context(), b.volume("bank-0")))
	b.wantOtherCopies(false)
}

// wantPolicyAfter runs the controller of expiry some time after the volume bank-0 has lost its claim.
func (b *bench) wantPolicyAfter(age time.Duration, want corev1.PersistentVolumeReclaimPolicy) {
	b.t.Helper()
	b.o.Now = func() time.Time { return releasedAt.Add(age) }
	result := testkit.Must(b.expire(b.t.Context(), reconcile.Request{NamespacedName: client.ObjectKey{Name: "bank-0"}}))
	v := b.volume("bank-0")
	if v.Spec.PersistentVolumeReclaimPolicy != want {
		b.t.Errorf("after %v: got the reclaim policy %s, want %s", age, v.Spec.PersistentVolumeReclaimPolicy, want)
	}
	if volumes.Expiry(v).After(b.o.Now()) && result.RequeueAfter <= 0 {
		b.t.Errorf("after %v: the controller does not look again", age)
	}
}

func TestDeletedNetworkCanBeRestoredForSevenDays(t *testing.T) {
	const week = 7 * 24 * time.Hour
	withNamespace := func(b *bench) { testkit.NoError(b.t, b.reconcileClaim(b.t.Context(), inMoney("bank-0"))) }
	alone := func(b *bench) {
		n := testkit.Must(b.resource(b.t.Context(), key{"money", "bank"}))
		n.Annotations[v1alpha1.AnnotationDeleted] = "true"
		testkit.NoError(b.t, b.Update(b.t.Context(), n))
		b.wantDisks(b.Remove(b.t.Context(), "money/bank"), "")
	}
	for name, tt := range map[string]struct {
		policy        string
		remove        func(*bench)
		claimed       bool
		before, after corev1.PersistentVolumeReclaimPolicy
	}{
		"the network":   {"Delete", alone, false, stays, goes},
		"its namespace": {"Delete", withNamespace, false, stays, goes},
		"claimed again": {"Delete", alone, true, stays, stays},
		"at once":       {"DeleteNow", alone, false, goes, goes},
		"by default":    {"", withNamespace, false, stays, stays},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.start(spec(driver.KindJoin))
			b.bind("bank-0", goes)
			b.editSpec(func(s *v1alpha1.NetworkSpec) { s.DeletionPolicy = tt.policy })
			tt.remove(b)
			b.release("bank-0")
			b.wantPolicyAfter(week-time.Second, tt.before)
			if tt.claimed {
				v := b.volume("bank-0")
				testkit.NoError(t, volumes.Patch(t.Context(), b.Client, v, volumes.NewClaim(v), volumes.Reserve))
			}
			b.wantPolicyAfter(week, tt.after)
		})
	}
}

func TestOnlyTheVolumesOfThisInstallationAndOfTheLastPolicyExpire(t *testing.T) {
	for _, change := range []func(*bench){
		func(b *bench) { b.o.Namespaces = []string{"shop"} },
		func(b *bench) { b.editSpec(func(s *v1alpha1.NetworkSpec) { s.DeletionPolicy = "Retain" }) },
	} {
		b := newBench(t)
		b.start(spec(driver.KindJoin))
		b.bind("bank-0", goes)
		b.editSpec(func(s *v1alpha1.NetworkSpec) { s.DeletionPolicy = "Delete" })
		b.wantPolicy("bank-0", stays)
		change(b)
		b.wantPolicy("bank-0", stays)
		b.release("bank-0")
		b.wantPolicyAfter(1000*time.Hour, stays)
	}
}

func TestAClaimCannotNameAnothersVolume(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	b.bind("bank-0", goes)
	b.editClaim("bank-0", func(c *corev1.PersistentVolumeClaim) { c.UID = "of a tenant" })
	before := b.volume("bank-0").ResourceVersion
	b.wantPolicy("bank-0", goes)
	testkit.NoError(t, b.Stop(t.Context(), "money/bank", 0, false))
	if b.volume("bank-0").ResourceVersion != before {
		t.Error("the operator has changed the volume")
	}
}

func TestVolumeOfAReplacedNodeIsFreed(t *testing.T) {
	b := newBench(t)
	for _, name := range []string{"bank-0", "bank-1"} {
		b.start(spec(driver.KindJoin))
		b.bind(name, map[string]corev1.PersistentVolumeReclaimPolicy{"bank-0": goes, "bank-1": stays}[name])
		b.wantPolicy(name, stays)
	}
	b.wantOtherCopies(false)
	b.editClaim("bank-0", func(c *corev1.PersistentVolumeClaim) {
		c.Finalizers = []string{"kubernetes.io/pvc-protection"}
		c.Annotations[v1alpha1.AnnotationNode] = `{"nodeID":"a"}`
	})
	testkit.NoError(t, b.Stop(t.Context(), "money/bank", 0, false))
	b.wantPolicy("bank-0", goes) // the controller still sees the claim
	testkit.NoError(t, b.Delete(t.Context(), b.volume("bank-0")))
	b.wantOtherCopies(false)

	// The storage class keeps this one. It has nothing that the network lacks, but it has what members may erase.
	testkit.NoError(t, b.Stop(t.Context(), "money/bank", 1, false))
	b.release("bank-1")
	b.wantKept(true, "", "")
	b.wantOtherCopies(true)
}

func TestDiskOfTheNetworkWhoseBackupWasRestoredIsAnotherCopy(t *testing.T) {
	b := newBench(t, retainedDisk("shop-0", ""))
	b.editClaim("shop-0", func(c *corev1.PersistentVolumeClaim) {
		c.Labels[v1alpha1.LabelNetwork] = "shop"
		c.Labels[v1alpha1.LabelOrdinal] = "0"
	})
	b.bind("shop-0", goes)
	b.wantPolicy("shop-0", stays)
	b.wantOtherCopies(false)
	n := testkit.Must(b.resource(t.Context(), key{"money", "bank"}))
	from := testkit.Must(json.Marshal(model.RestoreSource{Share: "shop-20270101-120000"}))
	metav1.SetMetaDataAnnotation(&n.ObjectMeta, v1alpha1.AnnotationRestore, string(from))
	testkit.NoError(t, b.Update(t.Context(), n))
	b.wantOtherCopies(true)
}

func TestVolumeWithoutAClaimIsReported(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	b.bind("bank-0", goes)
	b.wantPolicy("bank-0", stays)
	b.wantKept(false, "", "")
	b.release("bank-0")
	b.wantKept(false, model.ReasonUnclaimed, "The only copy may be on bank-0")
	b.wantOtherCopies(true)
	_, err := b.Retained(t.Context(), "money/bank", "bank")
	if err == nil || !strings.Contains(err.Error(), "kubectl synod disks claim bank -n money") {
		t.Errorf("got %v, want that a restore waits for the claim", err)
	}

	v := b.volume("bank-0")
	v.Spec.ClaimRef.Name = "reused"
	testkit.NoError(t, b.Update(t.Context(), v))
	b.wantKept(false, "", "")
}

func TestDisksOfTheSourceAreOtherCopies(t *testing.T) {
	source := retainedDisk("old-0", "")
	source.SetLabels(map[string]string{v1alpha1.LabelNetwork: "old", v1alpha1.LabelOrdinal: "0", v1alpha1.LabelRetained: "true"})
	b := newBench(t, source)
	b.bind("old-0", goes)
	b.wantPolicy("old-0", stays) // its Network is gone
	b.wantOtherCopies(false)
	b.editSpec(func(s *v1alpha1.NetworkSpec) { s.RestoreFrom = &v1alpha1.RestoreSource{Retained: "old"} })
	b.wantOtherCopies(true)
}

func TestOnlyARetainedDiskIsDeletedOnRequest(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	b.bind("bank-0", goes)
	b.editClaim("bank-0", func(c *corev1.PersistentVolumeClaim) { c.Annotations[v1alpha1.AnnotationDelete] = "true" })
	b.wantPolicy("bank-0", stays)
	b.wantDisks(nil, "bank-0")
	b.editClaim("bank-0", func(c *corev1.PersistentVolumeClaim) { c.Labels[v1alpha1.LabelRetained] = "true" })
	b.wantPolicy("bank-0", goes)
	b.wantDisks(nil, "")
}
