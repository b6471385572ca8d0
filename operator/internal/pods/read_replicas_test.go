package pods

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// Read replicas have a Service of their own while the network wants some, and the budget leaves them out.
func TestReadReplicasHaveTheirOwnService(t *testing.T) {
	b := newBench(t)
	get := func(name string, o client.Object) error {
		return b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: name}, o)
	}
	want := func(readers int32) {
		n := &v1alpha1.Network{}
		testkit.NoError(t, get("bank", n))
		n.Spec.Readers, n.Generation = readers, n.Generation+1
		testkit.NoError(t, b.Update(t.Context(), n))
		b.nodes()
	}
	b.start(spec(driver.KindStart))
	service := &corev1.Service{}
	if get("bank-readers", service) == nil {
		t.Error("a network without readers has a Service for them")
	}
	want(1)
	s := spec(driver.KindJoin)
	s.Join.Reader = true
	b.start(s)

	budget := &policyv1.PodDisruptionBudget{}
	testkit.NoError(t, get("bank", budget))
	testkit.NoError(t, get("bank-readers", service))
	counted, err := metav1.LabelSelectorAsSelector(budget.Spec.Selector)
	testkit.NoError(t, err)
	for i, name := range []string{"bank-0", "bank-1"} {
		pod, files, reader := &corev1.Pod{}, &corev1.ConfigMap{}, i == 1
		testkit.NoError(t, get(name, pod))
		testkit.NoError(t, get(name, files))
		for what, is := range map[string]bool{
			"the driver":        b.nodes()[i].Reader,
			"the Service":       labels.SelectorFromSet(service.Spec.Selector).Matches(labels.Set(pod.Labels)),
			"the budget":        !counted.Matches(labels.Set(pod.Labels)),
			"its configuration": strings.Contains(files.Data["node.json"], `"reader": true`),
			"its certificate":   strings.Contains(files.Data["node.json"], "dNSName:bank-readers.money.svc"),
		} {
			if is != reader {
				t.Errorf("%s is a reader for %s: %v", name, what, is)
			}
		}
	}
	if stay := budget.Spec.MinAvailable.IntValue(); stay != 2 {
		t.Errorf("%d of three voters must stay", stay)
	}
	want(0)
	if get("bank-readers", service) == nil {
		t.Error("the Service of the readers stays")
	}
}

// The Service of another controller has the name. Voters still start, and the read replicas' address is refused.
func TestVotersStartIfTheReplicaServiceIsTaken(t *testing.T) {
	b := newBench(t, &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "bank-readers", Namespace: "money"}})
	n := &v1alpha1.Network{}
	if err := b.Client.Get(t.Context(), client.ObjectKey{Namespace: "money", Name: "bank"}, n); err != nil {
		t.Fatal(err)
	}
	n.Spec.Readers = 1
	if err := b.Update(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	b.start(spec(driver.KindStart))
	if _, err := b.Endpoints().OpenReaders(t.Context(), "money/bank", "", nil); err == nil || !strings.Contains(err.Error(), "bank-readers exists already") {
		t.Errorf("the address of the readers: %v", err)
	}
}
