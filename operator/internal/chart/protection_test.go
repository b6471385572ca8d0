package chart

import (
	"context"
	"strings"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"synod/internal/lab/testkit"
	"synod/operator/api/v1alpha1"
	"synod/operator/internal/apiserver"
)

// createWith creates the objects of a release that have a text, until the end of the test.
func createWith(t *testing.T, c client.Client, text, release string, values map[string]any) {
	t.Helper()
	for _, one := range testkit.Must(read(t).Render(release, release, values)) {
		if !strings.Contains(one, text) {
			continue
		}
		o := &unstructured.Unstructured{}
		testkit.NoError(t, yaml.UnmarshalStrict([]byte(one), &o.Object))
		testkit.NoError(t, c.Create(t.Context(), o))
		t.Cleanup(func() { testkit.NoError(t, c.Delete(context.Background(), o)) })
	}
}

// becomes waits until a request is refused with a text, or is accepted if that is "". Policies and their inputs are cached.
func becomes(t *testing.T, what, refusal string, request func() error) {
	t.Helper()
	var err error
	holds := func() bool {
		err = request()
		if refusal == "" {
			return err == nil
		}
		return apierrors.IsForbidden(err) && strings.Contains(err.Error(), refusal)
	}
	testkit.Poll(20*time.Second, 50*time.Millisecond, holds)
	if !holds() {
		t.Errorf("%s: got %v, want the refusal %q", what, err, refusal)
	}
}

func merging(ctx context.Context, c client.Client, o client.Object, patch string) func() error {
	return func() error {
		return c.Patch(ctx, o.DeepCopyObject().(client.Object), client.RawPatch(types.MergePatchType, []byte(patch)), client.DryRunAll)
	}
}

func TestOperatorsKeysOutliveOneCommand(t *testing.T) {
	c, ctx := server(t, "keys", "bank"), t.Context()
	createWith(t, c, "kind: ValidatingAdmissionPolicy", "keys", nil)
	secret := func(namespace, name string) *corev1.Secret {
		s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, StringData: map[string]string{"key": "one"}}
		testkit.NoError(t, c.Create(ctx, s))
		return s
	}
	configMap := func(name string, labels map[string]string) *corev1.ConfigMap {
		m := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "keys", Name: name, Labels: labels}}
		testkit.NoError(t, c.Create(ctx, m))
		return m
	}
	record := map[string]string{"managed.synod/share-record": "true"}
	deleting := func(o client.Object) func() error { return func() error { return c.Delete(ctx, o, client.DryRunAll) } }
	keys, home := secret("keys", "synod-operator-member"), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "keys"}}
	losses := map[string]func() error{
		"delete the Secret":    deleting(keys),
		"delete its namespace": deleting(home),
		"delete all Secrets": func() error {
			return c.DeleteAllOf(ctx, &corev1.Secret{}, client.InNamespace("keys"), client.DryRunAll)
		},
		"delete a share's record": deleting(configMap("share-0a", record)),
		"replace the keys":        merging(ctx, c, keys, `{"stringData":{"key":"two"}}`),
		"remove the keys":         merging(ctx, c, keys, `{"data":null}`),
	}
	for what, request := range losses {
		becomes(t, what, "kubectl annotate namespace keys managed.synod/allow-key-loss=true", request)
	}
	becomes(t, "label the Secret", "", merging(ctx, c, keys, `{"metadata":{"labels":{"saved":"yes"}}}`))
	becomes(t, "end a permission to restore", "", deleting(configMap("restore-0a.bank", record)))
	becomes(t, "delete another ConfigMap", "", deleting(configMap("other", nil)))
	becomes(t, "delete another Secret", "", deleting(secret("keys", "other")))
	becomes(t, "delete one in another namespace", "", deleting(secret("bank", keys.Name)))
	becomes(t, "delete another namespace", "", deleting(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: apiserver.Namespace(t, c)}}))
	testkit.NoError(t, c.Patch(ctx, home, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"managed.synod/allow-key-loss":"true"}}}`))))
	for what, request := range losses {
		becomes(t, what+", allowed", "", request)
	}
}

func TestOperatorChangesOnlyTheReclaimPolicyOfVolumes(t *testing.T) {
	c, ctx := server(t), t.Context()
	values := map[string]any{"namespaces": []any{"bank"}}
	createWith(t, c, "name: limited-volume-limits", "limited", values)
	createWith(t, c, "kind: ClusterRole\nmetadata:\n  name: limited-operator", "limited", values)
	config := apiserver.Start(t)
	config.Impersonate.UserName = "system:serviceaccount:limited:limited-operator"
	testkit.NoError(t, c.Create(ctx, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "limited"}, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "limited-operator"},
		Subjects: []rbacv1.Subject{{Kind: "User", Name: config.Impersonate.UserName}},
	}))
	operator := testkit.Must(client.New(config, client.Options{}))
	volume := func(namespace string, phase corev1.PersistentVolumePhase, labels map[string]string) *corev1.PersistentVolume {
		v := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{GenerateName: "volume-", Labels: labels}, Spec: corev1.PersistentVolumeSpec{
			Capacity: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			PersistentVolumeSource: corev1.PersistentVolumeSource{CSI: &corev1.CSIPersistentVolumeSource{Driver: "disk.example.com", VolumeHandle: "1"}},
			ClaimRef:               &corev1.ObjectReference{Namespace: namespace, Name: "bank-0", UID: "1"},
		}}
		testkit.NoError(t, c.Create(ctx, v))
		v.Status.Phase = phase
		testkit.NoError(t, c.Status().Update(ctx, v))
		return v
	}
	const policy = `{"metadata":{"labels":{"managed.synod/network":"bank"}},"spec":{"persistentVolumeReclaimPolicy":"Delete"}}`
	bound := volume("bank", corev1.VolumeBound, nil)
	for _, patch := range []string{`{"spec":{"claimRef":{"name":"mine"}}}`, `{"spec":{"claimRef":null}}`, `{"spec":{"mountOptions":["ro"]}}`} {
		becomes(t, patch, "only the reclaim policy", merging(ctx, operator, bound, patch))
	}
	becomes(t, "a bound volume", "", merging(ctx, operator, bound, policy))
	becomes(t, "a node's released volume", "", merging(ctx, operator, volume("bank", corev1.VolumeReleased, map[string]string{"managed.synod/network": "bank"}), policy))
	becomes(t, "another released volume", "has no claim", merging(ctx, operator, volume("bank", corev1.VolumeReleased, nil), policy))
	becomes(t, "another namespace's", "of its namespaces", merging(ctx, operator, volume("shop", corev1.VolumeBound, nil), policy))
	becomes(t, "an administrator's change", "", merging(ctx, c, bound, `{"spec":{"claimRef":null}}`))
}

// With the first of these changes, the operator deletes a disk and its volume at once.
func TestAChangeOfAClaimDestroysNoMoreThanItsDeletionCould(t *testing.T) {
	c, ctx := server(t, "claims"), t.Context()
	testkit.NoError(t, c.DeleteAllOf(ctx, &admissionv1.ValidatingAdmissionPolicyBinding{})) // they outlive the releases of other tests
	createWith(t, c, "name: claims-record-protection", "claims", nil)
	createWith(t, c, "name: claims-disk-protection", "claims", map[string]any{"namespaces": []any{"claims"}})
	userWith := func(name string, verbs ...string) client.Client {
		meta := metav1.ObjectMeta{Namespace: "claims", Name: name}
		rule := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"persistentvolumeclaims"}, Verbs: verbs}
		testkit.NoError(t, c.Create(ctx, &rbacv1.Role{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{rule}}))
		testkit.NoError(t, c.Create(ctx, &rbacv1.RoleBinding{
			ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: name}, Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: "claims", Name: name}},
		}))
		config := apiserver.Start(t)
		config.Impersonate.UserName = "system:serviceaccount:claims:" + name
		return testkit.Must(client.New(config, client.Options{}))
	}
	resizer, owner, operator := userWith("resizer", "patch"), userWith("owner", "patch", "delete"), userWith("claims-operator", "patch", "delete")
	claim := func(name string, labels map[string]string) *corev1.PersistentVolumeClaim {
		made := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "claims", Name: name, Labels: labels}}
		made.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
		made.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
		testkit.NoError(t, c.Create(ctx, made))
		return made
	}
	disk := func(network string) *corev1.PersistentVolumeClaim {
		return claim(network+"-0", map[string]string{v1alpha1.LabelNetwork: network, v1alpha1.LabelOrdinal: "0"})
	}
	network := &unstructured.Unstructured{}
	testkit.NoError(t, yaml.Unmarshal([]byte(`{apiVersion: managed.synod/v1alpha1, kind: Network, metadata: {namespace: claims, name: safe}, spec: {deleteProtection: true}}`), &network.Object))
	testkit.NoError(t, c.Create(ctx, network))
	plain, protected := disk("plain"), disk("safe")
	const destroy = `{"metadata":{"labels":{"managed.synod/network":"any","managed.synod/retained":"true"},"annotations":{"managed.synod/delete":"true"}}}`
	for _, patch := range []string{
		destroy,
		`{"metadata":{"labels":null}}`,
		`{"metadata":{"labels":{"managed.synod/network":"another"}}}`,
		`{"metadata":{"annotations":{"managed.synod/node":"{\"provisional\":true}"}}}`,
		`{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"gone","uid":"1"}]}}`,
	} {
		becomes(t, patch, "the right to delete the claim", merging(ctx, resizer, plain, patch))
		becomes(t, patch+", protected", "protected from deletion", merging(ctx, owner, protected, patch))
		becomes(t, patch+", by its owner", "", merging(ctx, owner, plain, patch))
		becomes(t, patch+", by the operator", "", merging(ctx, operator, protected, patch))
		if t.Failed() {
			return // each failure waits long
		}
	}
	becomes(t, "another program's claim", "the right to delete the claim", merging(ctx, resizer, claim("database", nil), destroy))
	becomes(t, "other records", "", merging(ctx, resizer, protected, `{"metadata":{"labels":{"team":"a"},"annotations":{"saved":"yes"}}}`))
	becomes(t, "the deletion", "protected from deletion", func() error { return owner.Delete(ctx, protected, client.DryRunAll) })
}

func TestProtectionOutlivesTheChart(t *testing.T) {
	kept, _, err := read(t).Manifests()
	testkit.NoError(t, err)
	for _, name := range []string{"protection", "namespace-protection", "disk-protection", "record-protection", "key-protection"} {
		for _, kind := range []string{"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"} {
			if !strings.Contains(string(kept), "kind: "+kind+"\nmetadata:\n  name: synod-"+name+"\n") {
				t.Errorf("the %s synod-%s goes with the chart", kind, name)
			}
		}
	}
}
