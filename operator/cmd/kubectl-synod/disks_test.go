package main

import (
	"context"
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"synod/internal/lab/testkit"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/volumes"
)

// diskOf returns a claim of the network bank, and its volume as the operator leaves it.
func diskOf(namespace, ordinal string, phase corev1.PersistentVolumePhase) (*corev1.PersistentVolumeClaim, *corev1.PersistentVolume) {
	name := namespace + "-volume-" + ordinal
	c := &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: "bank-" + ordinal, UID: types.UID(name), Annotations: map[string]string{v1alpha1.AnnotationNode: `{"nodeID":"a"}`},
			Labels: map[string]string{v1alpha1.LabelNetwork: "bank", v1alpha1.LabelOrdinal: ordinal, v1alpha1.LabelLedger: "Private"},
		},
		Spec: corev1.PersistentVolumeClaimSpec{VolumeName: name},
	}
	v := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: corev1.PersistentVolumeStatus{Phase: phase}}
	v.Spec.PersistentVolumeReclaimPolicy = corev1.PersistentVolumeReclaimDelete
	v.Spec.ClaimRef = &corev1.ObjectReference{Namespace: namespace, Name: c.Name, UID: c.UID}
	volumes.Keep(v, c)
	return c, v
}

// withDisks has a disk of a running node (0), a retained one (1), one without a claim (2), and one of another namespace.
func withDisks(t *testing.T) *plugin {
	t.Helper()
	inUse, ofInUse := diskOf("default", "0", corev1.VolumeBound)
	kept, ofKept := diskOf("default", "1", corev1.VolumeBound)
	kept.Labels[v1alpha1.LabelRetained] = "true"
	_, released := diskOf("default", "2", corev1.VolumeReleased)
	_, foreign := diskOf("shop", "0", corev1.VolumeReleased)
	return newPlugin(t, inUse, ofInUse, kept, ofKept, released, foreign)
}

// wantLeft checks which claims exist, and which volumes Kubernetes would keep without them.
func (p *plugin) wantLeft(want string) {
	p.t.Helper()
	var claims corev1.PersistentVolumeClaimList
	var all corev1.PersistentVolumeList
	testkit.NoError(p.t, errors.Join(p.client.List(p.t.Context(), &claims), p.client.List(p.t.Context(), &all)))
	var got []string
	for _, c := range claims.Items {
		got = append(got, c.Name)
	}
	for _, v := range all.Items {
		if v.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimRetain {
			got = append(got, v.Name)
		}
	}
	if strings.Join(got, " ") != want {
		p.t.Errorf("got %v, want %s", got, want)
	}
}

func TestDisksAreListed(t *testing.T) {
	for flag, want := range map[string]string{"--all-namespaces=false": "bank-1 default-volume-2", "-A": "bank-1 default-volume-2 shop-volume-0"} {
		_, out, errs := withDisks(t).run("disks", "list", flag)
		var got []string
		for line := range strings.Lines(out) {
			got = append(got, strings.Fields(line)[2])
		}
		if strings.Join(got, " ") != "DISK "+want {
			t.Errorf("%s: got\n%s%swant %s", flag, out, errs, want)
		}
	}
}

func TestDisksAreClaimedOnce(t *testing.T) {
	p := withDisks(t)
	_, out, errs := p.run("disks", "claim", "bank")
	name := strings.TrimSuffix(strings.TrimPrefix(out, "persistentvolumeclaim/"), " created\n")
	c, v := &corev1.PersistentVolumeClaim{}, &corev1.PersistentVolume{}
	err := errors.Join(p.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, c), p.client.Get(t.Context(), client.ObjectKey{Name: "default-volume-2"}, v))
	if err != nil {
		t.Fatal(err, out, errs)
	}
	if c.Spec.VolumeName != v.Name || v.Spec.ClaimRef.Name != name || v.Spec.ClaimRef.UID != "" {
		t.Errorf("Kubernetes would not bind %+v to %+v", c.Spec, v.Spec.ClaimRef)
	}
	if c.Labels[v1alpha1.LabelRetained] != "true" || c.Labels[v1alpha1.LabelLedger] != "Private" || c.Annotations[v1alpha1.AnnotationNode] != `{"nodeID":"a"}` {
		t.Errorf("got %v and %v, want a retained disk with the earlier record", c.Labels, c.Annotations)
	}
	code, out, errs := p.run("disks", "claim", "bank")
	if code != 0 || out != "" {
		t.Errorf("the second time: got exit code %d\n%s%s", code, out, errs)
	}
}

func TestOnlyKeptDisksAreDeletedAndOnlyOnRequest(t *testing.T) {
	p := withDisks(t)
	for _, refused := range []string{"bank", "bank --yes bank-1 bank-0", "bank --yes shop-volume-0", "other --yes"} {
		code, _, _ := p.run(append([]string{"disks", "delete"}, strings.Fields(refused)...)...)
		if code != exitFailed {
			t.Errorf("%s: got exit code %d, want a refusal", refused, code)
		}
	}
	p.wantLeft("bank-0 bank-1 default-volume-0 default-volume-1 default-volume-2 shop-volume-0")
	p.run("disks", "delete", "bank", "default-volume-2", "--yes")
	p.wantLeft("bank-0 bank-1 default-volume-0 default-volume-1 shop-volume-0")
	p.input = "bank\n"
	p.run("disks", "delete", "bank")
	p.wantLeft("bank-0 default-volume-0 shop-volume-0")
}

func TestTenantAsksTheOperatorToDeleteADisk(t *testing.T) {
	p := withDisks(t)
	p.client = interceptor.NewClient(p.client.(client.WithWatch), interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			if _, ok := list.(*corev1.PersistentVolumeList); ok {
				return apierrors.NewForbidden(corev1.Resource("persistentvolumes"), "", errors.New("no role"))
			}
			return c.List(ctx, list, options...)
		},
	})
	code, _, errs := p.run("disks", "delete", "bank", "--yes")
	c := &corev1.PersistentVolumeClaim{}
	testkit.NoError(t, p.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "bank-1"}, c))
	if code != 0 || c.Annotations[v1alpha1.AnnotationDelete] != "true" || !strings.Contains(errs, "disks without a claim are left out") {
		t.Errorf("got exit code %d, the annotations %v, and\n%s", code, c.Annotations, errs)
	}
}
