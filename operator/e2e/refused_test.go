//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/chart"
)

// People make mistakes: each is refused, or the status of the network says what to do. After that, the
// network starts.
func TestMistakesAreExplained(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	even := v1alpha1.NetworkSpec{Nodes: 4}
	if err := s.try("even", even); err == nil || !strings.Contains(err.Error(), "use 1, 3, 5, 7 or 9 nodes") {
		t.Errorf("an even number of nodes: %v", err)
	}

	isDefault := func(value string) {
		if out, err := s.Kubectl(context.Background(), "annotate", "storageclass", "standard", "--overwrite", "storageclass.kubernetes.io/is-default-class="+value); err != nil {
			t.Error(out, err)
		}
	}
	isDefault("false")
	defer isDefault("true")
	s.apply(&v1alpha1.Release{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Release"}, ObjectMeta: metav1.ObjectMeta{Name: "no-image"},
		Spec: v1alpha1.ReleaseSpec{Image: "localhost/nothing:1", HostData: strings.Repeat("0a", 32)},
	})
	defer s.kubectl("delete", "releases.managed.synod", "no-image")
	standard := v1alpha1.StorageSpec{StorageClass: ptr.To("standard")}
	huge := v1alpha1.PodSpec{Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1k")}}}
	mistakes := []struct {
		name       string
		spec       v1alpha1.NetworkSpec
		says       string
		correction string
	}{
		{"denied", v1alpha1.NetworkSpec{Constitution: constitutions.Default(), Storage: standard}, "does not allow the operator", `{"constitution":null}`},
		{"classless", v1alpha1.NetworkSpec{}, "the cluster has no default storage class", ""},
		{"unclassed", v1alpha1.NetworkSpec{Storage: v1alpha1.StorageSpec{StorageClass: ptr.To("slow")}}, `"slow" not found`, `{"storage":{"storageClass":"standard"}}`},
		{"roomless", v1alpha1.NetworkSpec{Pod: huge, Storage: standard}, "no machine has room for it", `{"pod":null}`},
		{"imageless", v1alpha1.NetworkSpec{Release: "no-image", Storage: standard}, "its image cannot be fetched", `{"release":"dev"}`},
		{"unreleased", v1alpha1.NetworkSpec{Release: "missing", Storage: standard}, `the release "missing" does not exist: to list releases, run kubectl get releases.managed.synod`, `{"release":"dev"}`},
	}
	for _, one := range mistakes {
		one.spec.Nodes = 1
		one.spec.AllowOperatorShare = true
		if err := s.try(one.name, one.spec); err != nil {
			t.Fatal(err)
		}
	}
	for _, one := range mistakes {
		s.says(one.name, one.says)
	}
	isDefault("true")
	for _, one := range mistakes {
		if one.correction != "" {
			s.kubectl("patch", "network.managed.synod", one.name, "--type=merge", "--patch", `{"spec":`+one.correction+`}`)
		}
	}
	for _, one := range mistakes {
		s.whole(one.name)
	}
}

// try creates a network.
func (s fixture) try(name string, spec v1alpha1.NetworkSpec) error {
	text, err := json.Marshal(&v1alpha1.Network{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Network"},
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: s.namespace}, Spec: spec,
	})
	if err != nil {
		return err
	}
	return s.Apply(s.t.Context(), string(text))
}

// A second operator for the same networks does not work, and says so. The first one is not disturbed.
func TestSecondOperatorWaits(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.operator()
	c, err := chart.Read(testkit.Repo("operator/chart"))
	if err != nil {
		t.Fatal(err)
	}
	objects, err := c.Release("dev", nil).Render("second", s.namespace, map[string]any{"api": map[string]any{"create": false}, "crds": map[string]any{"create": false}, "operator": map[string]any{"replicas": 1}})
	if err != nil {
		t.Fatal(err)
	}
	s.kubectl("annotate", "namespace", s.namespace, "managed.synod/allow-key-loss=true") // else the test's namespace cannot be deleted
	manifests := strings.Join(objects, "---\n")
	if err := s.Apply(t.Context(), manifests); err != nil {
		t.Fatal(err)
	}
	defer s.kubectl("delete", "clusterrole,clusterrolebinding,validatingadmissionpolicy,validatingadmissionpolicybinding", "--selector=app.kubernetes.io/instance=second")
	s.wait("the second operator says why it does not work", func() error {
		text := s.kubectl("describe", "pods")
		if !strings.Contains(text, "because the one in the namespace synod works on the same networks") {
			return fmt.Errorf("%s", text)
		}
		return nil
	})
	s.kubectl("apply", "-f", "testdata/network.yaml")
	s.whole("bank")
	if events := s.kubectl("get", "events", "--field-selector=reason=NodeStarted", "-o", "name"); len(strings.Fields(events)) != 3 {
		t.Errorf("nodes were started %d times, want 3", len(strings.Fields(events)))
	}
	if ready := s.kubectl("get", "deployment", "second-operator", "-o", "jsonpath={.status.readyReplicas}"); ready != "" {
		t.Error("the second operator counts as ready")
	}
}
