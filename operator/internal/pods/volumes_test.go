package pods

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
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

// release deletes a claim, as the deletion of its namespace does.
func (b *bench) release(name string) {
	b.t.Helper()
	testkit.NoError(b.t, b.remove(b.t.Context(), &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "money", Name: name}}))
	v := b.volume(name)
	v.Status.Phase = corev1.VolumeReleased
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
	}{{"Retain", false, stays}, {"Delete", false, goes}, {"Delete", true, stays}, {"Delete", false, goes}} {
		b.editSpec(func(s *v1alpha1.NetworkSpec) { s.DeletionPolicy, s.DeleteProtection = step.policy, step.protected })
		b.wantPolicy("bank-0", stays)
		b.wantPolicy("bank-1", step.want)
		b.wantPolicy("bank-2", stays) // an administrator has chosen that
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
