package pods

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

func TestDisksOfReplacedNodesStayAndAreReported(t *testing.T) {
	b := newBench(t, &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "money", Name: "earlier", Labels: map[string]string{
		v1alpha1.LabelNetwork: "bank", v1alpha1.LabelRetained: "true", v1alpha1.LabelReplaced: "of an earlier network",
	}}})
	want := func(err error, disks string) {
		t.Helper()
		var claims corev1.PersistentVolumeClaimList
		err = errors.Join(err, b.List(t.Context(), &claims, client.InNamespace("money")))
		var got []string
		for _, c := range claims.Items {
			got = append(got, c.Name)
		}
		if err != nil || strings.Join(got, " ") != disks {
			t.Errorf("got the disks %v and %v, want %s", got, err, disks)
		}
	}
	b.start(spec(driver.KindStart))
	want(errors.Join(b.SetAside(t.Context(), "money/bank", 0), b.SetAside(t.Context(), "money/bank", 0)), "bank-0 earlier")
	if nodes := b.nodes(); len(nodes) != 0 {
		t.Errorf("got the nodes %+v, want none", nodes)
	}
	b.start(spec(driver.KindJoin))
	want(b.KeepSetAside(t.Context(), "money/bank"), "bank-0 bank-1 earlier")
	b.wantKept(false, model.ReasonReplaced, "The only copy may be on bank-0")
	want(errors.Join(b.SetAside(t.Context(), "money/bank", 1), b.Remove(t.Context(), "money/bank")), "earlier")
}
