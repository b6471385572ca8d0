package chart

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"synod/internal/lab/testkit"
	"synod/operator/internal/apiserver"
)

func TestMain(m *testing.M) { apiserver.Main(m) }

// server returns a client that refuses unknown fields, in a cluster with some namespaces. Their pods
// must keep the policy "restricted".
func server(t *testing.T, namespaces ...string) client.Client {
	t.Helper()
	c, err := client.New(apiserver.Start(t), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range namespaces {
		ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}}}
		if err := c.Create(t.Context(), ns); err != nil && !apierrors.IsAlreadyExists(err) {
			t.Fatal(err)
		}
	}
	return client.WithFieldValidation(c, metav1.FieldValidationStrict)
}

// apply asks the API server whether it would accept an object.
func apply(t *testing.T, c client.Client, what, text, namespace string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.UnmarshalStrict([]byte(text), &o.Object); err != nil {
		t.Fatalf("%s: %v\n%s", what, err, text)
	}
	if o.GetNamespace() == "" {
		o.SetNamespace(namespace)
	}
	checked := o.DeepCopy()
	if err := c.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(checked), client.DryRunAll, client.ForceOwnership, client.FieldOwner("test")); err != nil {
		t.Errorf("%s: %s %s: %v", what, o.GetKind(), o.GetName(), err)
	}
	return o
}

func TestAPIServerAcceptsTheChart(t *testing.T) {
	c := server(t, "synod", "bank", "shop")
	for name, values := range map[string]map[string]any{"default values": nil, "full values": fullValues(t)} {
		objects, err := read(t).Render("synod", "synod", values)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range objects {
			if strings.Contains(text, "kind: PodMonitor") {
				continue // a resource of the Prometheus Operator
			}
			o := apply(t, c, name, text, "")
			if o.GetKind() != "Deployment" {
				continue
			}
			var d appsv1.Deployment
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &d); err != nil {
				t.Fatal(err)
			}
			pod := &corev1.Pod{ObjectMeta: d.Spec.Template.ObjectMeta, Spec: d.Spec.Template.Spec}
			pod.Name, pod.Namespace, pod.Spec.PriorityClassName = d.Name, d.Namespace, "" // the class needs controllers
			if err := c.Create(t.Context(), pod, client.DryRunAll); err != nil {
				t.Errorf("%s: pod of %s: %v", name, d.Name, err)
			}
		}
	}
}

// TestAPIServerAcceptsTheExamples asks the API server about all examples, and those in the documentation.
func TestAPIServerAcceptsTheExamples(t *testing.T) {
	c := server(t, "default")
	examples := map[string]string{}
	files, err := filepath.Glob("../../examples/*.yaml")
	if err != nil || len(files) < 5 {
		t.Fatalf("%d examples (%v)", len(files), err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		examples[filepath.Base(file)] = string(text)
	}
	for _, name := range []string{"kubernetes.md", "backup.md", "image.md"} {
		page, err := os.ReadFile("../../../docs/operate/" + name)
		if err != nil {
			t.Fatal(err)
		}
		for i, block := range regexp.MustCompile("(?s)```yaml\n(apiVersion.*?)```").FindAllStringSubmatch(string(page), -1) {
			if strings.HasPrefix(block[1], "apiVersion: gateway.networking.k8s.io/") { // this API server lacks the Gateway API
				continue
			}
			examples[fmt.Sprint(name, ", example ", i+1)] = block[1]
		}
	}
	for name, text := range examples {
		for one := range strings.SplitSeq(text, "\n---\n") {
			apply(t, c, name, one, "default")
		}
	}
}

// TestProtectionRefusesDeletion deletes a protected network as kubectl does.
func TestProtectionRefusesDeletion(t *testing.T) {
	c := server(t, "bank")
	createWith(t, c, "kind: ValidatingAdmissionPolicy", "synod", nil)
	n := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(`{apiVersion: managed.synod/v1alpha1, kind: Network, metadata: {name: vault, namespace: bank}, spec: {nodes: 1, deleteProtection: true}}`), &n.Object); err != nil {
		t.Fatal(err)
	}
	if err := c.Create(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	deadline := time.Now().Add(time.Minute)
	for { // the API server learns of a policy some time after its creation
		err := c.Delete(t.Context(), n, client.DryRunAll)
		if apierrors.IsForbidden(err) && strings.Contains(err.Error(), "set spec.deleteProtection to false first") {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("a protected network can be deleted: %v", err)
		}
		<-tick.C
	}
	// The controller of namespaces, and kubectl delete --raw, delete whole collections.
	if err := c.DeleteAllOf(t.Context(), n.DeepCopy(), client.InNamespace("bank"), client.DryRunAll); !apierrors.IsForbidden(err) {
		t.Errorf("as part of a collection: got %v, want a refusal", err)
	}
	leaving := n.DeepCopy()
	leaving.SetNamespace(apiserver.Namespace(t, c))
	leaving.SetResourceVersion("")
	// A namespace with a protected network cannot be deleted, so the protection begins after the deletion.
	testkit.NoError(t, unstructured.SetNestedField(leaving.Object, false, "spec", "deleteProtection"))
	if err := errors.Join(c.Create(t.Context(), leaving), c.Delete(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: leaving.GetNamespace()}})); err != nil {
		t.Fatal(err)
	}
	testkit.NoError(t, unstructured.SetNestedField(leaving.Object, true, "spec", "deleteProtection"))
	testkit.NoError(t, c.Update(t.Context(), leaving))
	for { // the policy reads namespaces from a cache
		err := c.DeleteAllOf(t.Context(), leaving, client.InNamespace(leaving.GetNamespace()))
		if err == nil {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("in a deleted namespace: got %v, want no refusal", err)
		}
		<-tick.C
	}
	if err := unstructured.SetNestedField(n.Object, false, "spec", "deleteProtection"); err != nil {
		t.Fatal(err)
	}
	if err := c.Update(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	if err := c.Delete(t.Context(), n); err != nil {
		t.Error(err)
	}
}
