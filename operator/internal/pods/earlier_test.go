package pods

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/volumes"
)

func TestEarlierDisksAreThoseThatMayHaveALedger(t *testing.T) {
	b := newBench(t)
	want := func(when, want string) {
		t.Helper()
		e := testkit.Must(EarlierDisks(t.Context(), b.Client, bank()))
		got := fmt.Sprintf("{%v %v %v}", e.Found, e.Claims, e.Volumes)
		if got != want {
			t.Errorf("%s: got %s, want %s", when, got, want)
		}
	}
	first := spec(driver.KindStart)
	first.Provisional = true
	b.start(first)
	b.bind("bank-0", goes)
	want("no client could reach the node", "{false [] []}")
	testkit.NoError(t, b.Confirm(t.Context(), "money/bank"))
	b.wantPolicy("bank-0", stays)
	want("a node has the disk", "{true [] []}")
	b.editClaim("bank-0", func(c *corev1.PersistentVolumeClaim) { c.Labels[v1alpha1.LabelRetained] = "true" })
	want("its network is deleted", "{false [bank-0] []}")
	b.editClaim("bank-0", func(c *corev1.PersistentVolumeClaim) { c.Annotations[v1alpha1.AnnotationDelete] = "true" })
	want("a person has given it up", "{false [] []}")
	b.release("bank-0")
	want("its namespace is deleted", "{false [] [bank-0]}")
	other := bank()
	other.Namespace = "other"
	if got := testkit.Must(EarlierDisks(t.Context(), b.Client, other)); len(got.Volumes) > 0 {
		t.Errorf("another namespace is told of the volumes %v", got.Volumes)
	}
}

func TestSnapshotIsNotRecoveredBesideTheOriginalVolumes(t *testing.T) {
	b := newBench(t)
	b.start(spec(driver.KindJoin))
	b.bind("bank-0", goes)
	b.wantPolicy("bank-0", stays)
	b.release("bank-0")
	wantRefusal := func(when string) {
		t.Helper()
		_, _, err := b.OpenedService(t.Context(), "money/bank")
		refusal, ok := errors.AsType[*model.Error](err)
		if !ok || !strings.Contains(refusal.Message, "The volumes bank-0 have lost their claims") {
			t.Errorf("%s: got %v, want a refusal that names the volume", when, err)
		}
	}
	wantRefusal("without a claim")
	v := b.volume("bank-0")
	claim := volumes.NewClaim(v)
	testkit.NoError(t, b.Create(t.Context(), claim))
	testkit.NoError(t, volumes.Patch(t.Context(), b.Client, v, claim, volumes.Reserve))
	wantRefusal("after kubectl synod disks claim")
	n := bank()
	testkit.NoError(t, b.Client.Get(t.Context(), inMoney("bank"), n))
	n.Annotations[v1alpha1.AnnotationIgnoreEarlier] = string(n.UID)
	testkit.NoError(t, b.Update(t.Context(), n))
	testkit.NoError(t, b.refuseOlderCopy(t.Context(), "money/bank"))
}
